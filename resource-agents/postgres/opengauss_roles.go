package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// direct says whom a standby may connect to.
func (x openGauss) direct(ctx context.Context, mode, host, port string) error {
	_, err := x.sql(ctx, fmt.Sprintf("select * from pg_catalog.disable_conn(%s, %s, %s)", quote(mode), quote(host), port))
	return err
}

// obstinate is how long a standby may go on to receive after it was told not to. Then it is restarted.
const obstinate = 2 * time.Second

// No replconninfo has this address. A standby that may connect only to it ends its WAL receiver, and starts none.
const (
	noHost = "127.0.0.1"
	noPort = "1"
)

// detach takes two steps, because prohibit_connection is refused while a WAL receiver is connected.
func (x openGauss) detach(ctx context.Context) (facts, error) {
	for since := time.Now(); ; {
		g, err := x.describe(ctx)
		if err != nil {
			return facts{}, err
		}
		switch {
		case g.whole && !g.receiving && g.source == "":
			return x.final(ctx)
		case g.receiving && time.Since(since) > obstinate:
			if err := x.restart(ctx); err != nil {
				return facts{}, err
			}
		case g.source != "" && g.source != noHost+":"+noPort:
			err = x.direct(ctx, toOne, noHost, noPort)
		case g.source != "" && !g.receiving:
			err = x.direct(ctx, toNobody, "", "0") // it refuses as long as it replays
		}
		if late := pause(ctx, 50*time.Millisecond); late != nil {
			return facts{}, fmt.Errorf("the standby has not finished receiving and replaying WAL: %w",
				cmp.Or(err, late))
		}
	}
}

// final are the facts of a standby that receives nothing, when its position moves no more.
func (x openGauss) final(ctx context.Context) (facts, error) {
	for before := uint64(0); ; {
		g, err := x.describe(ctx)
		if err != nil || g.whole && g.position == before {
			return g.facts, err
		}
		before = g.position
		if err := pause(ctx, 100*time.Millisecond); err != nil {
			return facts{}, fmt.Errorf("the standby has not replayed all of its WAL: %w", err)
		}
	}
}

// addressAttribute is where a primary publishes the address and the port by which replconninfo of the others knows it.
func (x openGauss) addressAttribute() string { return arbitration.Property(x.rsc) + ".address" }

func (x openGauss) admit(ctx context.Context, _ []string) error {
	address, err := x.sql(ctx, "select local_host || ':' || local_port from read_disable_conn_file()")
	if err != nil {
		return err
	}
	if err := x.publishCascades(ctx); err != nil { // first, since a standby acts as soon as it has the address
		return err
	}
	return x.stack.publish(ctx, x.node, x.addressAttribute(), address, true)
}

func (x openGauss) receive(ctx context.Context, from string) error {
	list, err := x.stack.attributes(ctx, x.addressAttribute())
	if err != nil {
		return err
	}
	address := ""
	if i := slices.IndexFunc(list, func(a attribute) bool { return a.node == from }); i >= 0 {
		address = list[i].value
	}
	colon := strings.LastIndex(address, ":")
	if _, err := strconv.ParseUint(address[colon+1:], 10, 16); err != nil || colon <= 0 {
		return fmt.Errorf("%s has not published its server's address; check replconninfo1 in its %s", from, gaussConfig)
	}
	if err := x.refuseUnsupported(ctx); err != nil {
		return err
	}
	if err := x.publishFormerSlots(ctx); err != nil {
		return err
	}
	if err := x.direct(ctx, toOne, address[:colon], address[colon+1:]); err != nil {
		return err
	}
	g, err := x.describe(ctx)
	if err != nil || g.role != gaussPending {
		return err
	}
	return x.control(ctx, "notify", "-M", "standby")
}

// fetch cannot, since only a primary sends. So the cluster has to choose again, and none that lacks something.
func (x openGauss) fetch(ctx context.Context, best arbitration.Member) error {
	all, err := x.peers().members(ctx)
	for _, m := range all {
		if err == nil && !m.Dead && arbitration.Newest(best, m) < 0 {
			err = x.scores().prefer(ctx, m.Node, 0)
		}
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("%s is ahead: %w", best.Node, errApart)
}

// apart leaves it to the servers: they compare their logs when a standby connects, and one that does not fit confirms nothing.
func (openGauss) apart(context.Context, facts, uint64, string) (bool, error) { return false, nil }

func (openGauss) strayed(_ context.Context, f facts, _ arbitration.Member, _ string) bool {
	return f.astray
}

// forsaken is part of strayed: the build finds out whether it has to copy.
func (openGauss) forsaken(context.Context, facts, string) bool { return false }

func (openGauss) stalled(context.Context, facts) error { return nil }

func (x openGauss) retire(ctx context.Context) {
	if err := errors.Join(x.refuseWrites(ctx, false), x.dropAbandonedSlots(ctx, false)); err != nil {
		x.call.Logf("cannot remove the settings and slots left from the primary role: %v", err)
	}
}

func (x openGauss) promote(ctx context.Context, term uint64) (facts, error) {
	g, err := x.describe(ctx)
	if err != nil {
		return facts{}, err
	}
	verb, args := "failover", []string{"-T", strconv.FormatUint(term, 10), "-t", strconv.Itoa(max(1, int(x.remaining(ctx).Seconds())))}
	if g.role == gaussPending {
		verb, args = "notify", append(args, "-M", "primary")
	}
	if err := x.control(ctx, verb, args...); err != nil {
		return facts{}, err
	}
	return x.facts(ctx)
}

// prune keeps the slot of a node that is away: max_size_for_xlog_prune bounds that. A failure is only logged, because
// it must not keep the synchronous standbys from being updated.
func (x openGauss) prune(ctx context.Context, _ []string) error {
	if err := x.dropAbandonedSlots(ctx, true); err != nil {
		x.call.Logf("%v", err)
	}
	return nil
}

func (x openGauss) receivers(ctx context.Context) (uint64, []receiver, error) {
	out, err := x.sql(ctx, "select pg_get_flush_lsn()", "select application_name, state, receiver_flush_location from pg_stat_replication order by 1")
	own, list := parseReceivers(out)
	for i, r := range list {
		list[i].node = strings.TrimSuffix(strings.TrimPrefix(r.node, "WalSender to Standby["), "]")
	}
	return own, list, err
}

// heeded waits for a checkpoint. The thread that makes it also makes a new rule count, and reads the configuration first.
func (x openGauss) heeded(ctx context.Context) (bool, error) {
	_, err := x.sql(ctx, "checkpoint")
	return err == nil, err
}

// readOnlyLine is told from an administrator's own by its comment.
const readOnlyLine = "default_transaction_read_only = on # a disk is too full\n"

func (x openGauss) refuseWrites(ctx context.Context, refuse bool) error {
	changed := false
	err := x.editConfig(ctx, func(text string) string {
		if changed = strings.Contains(text, readOnlyLine) != refuse; !changed {
			return text
		}
		if refuse {
			return withSettings(text, nil) + readOnlyLine
		}
		return strings.ReplaceAll(text, readOnlyLine, "")
	})
	if err != nil || !changed {
		return err
	}
	return x.reload(ctx, "default_transaction_read_only", map[bool]string{true: "on", false: "off"}[refuse])
}
