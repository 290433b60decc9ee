package postgres

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// How long a probe waits for a TCP connection, and for a login.
const (
	dialTimeout  = 1500 * time.Millisecond
	loginTimeout = 3 * time.Second
)

// dialServer opens and closes a TCP connection to the server of a node.
func (x prober) dialServer(ctx context.Context, node string) error {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp",
		net.JoinHostPort(node, x.call.Text("port")))
	if err != nil {
		return err
	}
	return conn.Close()
}

// probePeer connects to a node as a client does and, with login, as a replica does.
func (x prober) probePeer(ctx context.Context, node string, login bool) (arbitration.ProbeResult, string) {
	switch err := x.dialServer(ctx, node); {
	case errors.Is(err, syscall.ECONNREFUSED):
		return arbitration.ProbeRefused, "connection refused: check listen_addresses"
	case err != nil:
		return arbitration.ProbeNoAnswer, "no answer on port " + x.call.Text("port")
	case !login:
		return arbitration.ProbeOK, ""
	}
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	_, err := x.programs().remote(ctx, node, replicationConnection, "IDENTIFY_SYSTEM")
	if err != nil && ctx.Err() == nil {
		return arbitration.ProbeRejected, connectionCause(err)
	}
	return arbitration.ProbeOK, "" // a slow login is no rejection
}

// probePeers tests the other servers. The primary does so at each monitor. A replica only gives a second opinion after
// a sign of trouble, because a failover would wait for a monitor that is probing a lost primary.
func (x prober) probePeers(ctx context.Context, r arbitration.Record, all []arbitration.Member, isPrimary bool,
) (probes []arbitration.Probe) {
	previous := x.reports[x.node]
	hasFailed := func(p arbitration.Probe) bool { return p.Result != arbitration.ProbeOK }
	if i := at(all, r.Primary); !isPrimary && (i < 0 || !all[i].Primary ||
		previous.Stream != arbitration.Disconnected && !slices.ContainsFunc(x.reports[r.Primary].Probes, hasFailed)) {
		return nil
	}
	for _, m := range all {
		if m.Node != x.node && !m.Dead && m.Term != 0 {
			probes = append(probes, arbitration.Probe{Node: m.Node, Generation: r.Generation})
		}
	}
	var group sync.WaitGroup
	for i := range probes {
		group.Go(func() {
			p := &probes[i]
			p.Result, p.Error = x.probePeer(ctx, p.Node, isPrimary)
			last := previous.ProbeOf(p.Node, r.Generation).Result
			isFirst := last == arbitration.ProbeOK ||
				last == "" && isPrimary && (p.Result == arbitration.ProbeNoAnswer || !x.isStreaming(p.Node))
			if hasFailed(*p) && isFirst {
				p.Result = arbitration.ProbeSuspect
			}
		})
	}
	group.Wait()
	return probes
}

// reachesAnyReplica repeats the primary's probes.
func (x prober) reachesAnyReplica(ctx context.Context, r arbitration.Record, all []arbitration.Member) bool {
	return slices.ContainsFunc(x.probePeers(ctx, r, all, true),
		func(p arbitration.Probe) bool { return p.Result == arbitration.ProbeOK })
}

// isStreaming reports whether a node says that it streams from this one, so its server is not just starting.
func (x prober) isStreaming(node string) bool {
	return x.reports[node].Source == x.node && x.reports[node].Stream == arbitration.Streaming
}
