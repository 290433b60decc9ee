package postgres

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A setting can be valid and still lock every client out. So new settings go to one replica first, the canary, and each
// server rolls them back if a login that worked before fails afterwards.

// errAwaitsCanary means that the canary has not reported on the new settings yet.
var errAwaitsCanary = errors.New("the settings are being tried on a replica")

// chooseCanary returns the first replica by name that can try settings, "" if there is none.
func chooseCanary(all []arbitration.Member, reports map[string]arbitration.Health) (canary string) {
	for _, m := range all {
		h := reports[m.Node]
		isAble := !m.Primary && !m.Dead && m.Term != 0 && h.Config.Digest != "" && h.Login == "" && h.IsLockable()
		if isAble && (canary == "" || m.Node < canary) {
			canary = m.Node
		}
	}
	return canary
}

// checkCanary returns nil if a node may apply the settings with a digest.
func checkCanary(node, canary, digest string, report arbitration.Config) error {
	switch {
	case canary == "" || canary == node:
		return nil
	case report.Digest != digest:
		return errAwaitsCanary
	case report.Rejected != "":
		return fmt.Errorf("they failed on %s: %s", canary, report.Rejected)
	}
	return nil
}

// rollOutSettings applies changed settings to the running server.
func (x managedConfig) rollOutSettings(ctx context.Context, canary string) error {
	_, changed, err := x.pendingSettings(ctx)
	if err != nil {
		return err
	}
	var working []func(context.Context) error
	if changed {
		_, digest := x.clusterSettings()
		if err := checkCanary(x.node, canary, digest, x.reports[canary].Config); err != nil {
			return err
		}
		for _, check := range []func(context.Context) error{x.checkSession, x.checkNetworkLogin} {
			if check(ctx) == nil {
				working = append(working, check)
			}
		}
	}
	previous, _ := x.dir().readUserFile(x.managedFile())
	if changed, err = x.installSettings(ctx); err != nil || !changed {
		return err
	}
	if err := x.reloadAndWait(ctx); err != nil && classifyRefusal(err) != arbitration.LoginRefused {
		x.call.Logf("cannot confirm the reload: %v", err)
	}
	for _, check := range working {
		if err := check(ctx); err != nil {
			return x.rollBackSettings(ctx, string(previous), err)
		}
	}
	return nil
}

// checkSession returns the error with which the server refuses a session that overrides no setting.
func (x managedConfig) checkSession(ctx context.Context) error {
	conn, err := x.pg().connectWith(ctx, map[string]string{})
	if errors.Is(err, errPassword) {
		if _, err = x.pg().psql(ctx, []string{"select"}); err != nil &&
			strings.Contains(err.Error(), "too many clients") {
			return nil
		}
	} else if err == nil {
		hangUp(conn)
	}
	if classifyRefusal(err) != arbitration.LoginRefused {
		return nil
	}
	if _, err := x.pg().queryOverNetwork(ctx); err == nil { // only the unix socket is closed to it
		return nil
	}
	return errors.New(describeRefusal(err))
}

// checkNetworkLogin returns the error with which the server refuses replication on its node's address.
func (x managedConfig) checkNetworkLogin(ctx context.Context) error {
	if result, why := x.prober().probePeer(ctx, x.node, true); result != arbitration.ProbeOK {
		return errors.New(why)
	}
	return nil
}

var listenLine = regexp.MustCompile(`(?m)^listen_addresses = .*`)

// stoppedListening reports whether a change of listen_addresses has closed the node's own address.
func (x managedConfig) stoppedListening(ctx context.Context, previous, current string) bool {
	return listenLine.FindString(previous) != listenLine.FindString(current) &&
		errors.Is(x.prober().dialServer(ctx, x.node), syscall.ECONNREFUSED)
}

// rollBackSettings restores the managed file, and returns the rejection. It reloads by signal, which needs no login.
func (x managedConfig) rollBackSettings(ctx context.Context, previous string, cause error) error {
	_, digest := x.clusterSettings()
	rejection := "logins fail with them: " + cause.Error()
	err := errors.Join(x.dir().writeOwned(x.managedFile(), x.withDelay(previous)),
		x.dir().writeState(x.rejectedFile(), digest+rejection))
	if pid := x.process().postmaster(); pid != 0 && x.reloadAndWait(ctx) != nil {
		err = errors.Join(err, syscall.Kill(pid, syscall.SIGHUP))
	}
	return errors.Join(errors.New(rejection), err)
}

var delayLine = regexp.MustCompile(`(?m)^recovery_min_apply_delay = .*\n`)

// withDelay keeps a delayed replica delayed when it falls back to earlier settings.
func (x managedConfig) withDelay(text string) string {
	if s, _ := x.clusterSettings(); x.kind(x.node) == arbitration.Delayed {
		return text + delayLine.FindString(formatManaged(s))
	}
	return text
}
