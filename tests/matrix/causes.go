package matrix

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// causeResult says whether hcs explain has named what was injected.
type causeResult int

const (
	nothingToExplain causeResult = iota
	causeNamed
	causeMissed
)

// causes are the causes of hcs explain that are right for an event or a state. The first key that begins its name
// applies. A pause that ends in a fence cannot be told from a crash, so both are node-down.
var causes = []struct{ prefix, names string }{
	{"kill-corosyncd", "corosyncd-down"},
	{"kill-crmd", "crmd-unreachable"},
	{"power", "node-down unclean-boot"},
	{"blackout", "unclean-boot node-down"},
	{"restore", "node-down unclean-boot"},
	{"pause", "node-down heartbeat.stall"},
	{"partition", "heartbeat.network isolated"},
	{"bmc-mutual-fence", "asked"},
	{"mutual-fence", "asked"},
	{"stop-failure", "agent resource-failure fence-required"},
	{"bmc-dns", "node-down"},
	{"link", "agent"},
	{"host-empty-agent", "asked"},
	{"bmc-pause", "node-down heartbeat.stall"},
	{"bmc-partition", "heartbeat.network isolated"},
	{"hang-corosyncd", "heartbeat.stall"},
	{"hang", "crmd-unreachable"},
	{"network-restart", "agent heartbeat.network"},
	{"network-firewall", "crmd-unreachable"},
	{"network", "heartbeat.network isolated"},
	{"host-few-pids-start", "asked agent agents.shortage"},
	{"host-no-pids", "agents.shortage"},
	{"clock", "agent clock.jump"},
	{"cleanup", "agent"},
	{"restart-corosyncd-beside-pause", "heartbeat.stall"},
	{"restart-stack", "asked node-left"},
	{"stop-units", "corosyncd-down crmd-unreachable"},
	{"maintenance-stop", "asked node-left fence-required unclean-boot"},
	{"unmanaged-stop", "asked node-left fence-required unclean-boot"},
	{"database-hang", "agent process.hung"},
	{"database", "agent"},
	{"switchover", "asked"},
	{"standby", "asked"},
	{"refresh", "asked"},
	{"configure", "asked"},
	{"remove", "asked node-left"},
	{"remote-power", "node-down"},
	{"remote-pause", "node-down remote-daemon"},
	{"remote-partition", "heartbeat.network"},
	{"remote-kill", "remote-daemon"},
	{"container", "agent node-down remote-daemon"},
	{"connection-path", "connectivity"},
	{"connection-disable", "asked"},
	{"connection-delete", "asked unclean-boot"},

	{"all-on-dc", "asked"},
	{"stopped", "asked"},
	{"shut-down", "asked"},
	{"pending", "asked crmd-unreachable"},
	{"run-full", "asked"},
	{"slow", "asked"},
	{"unclean-", "node-down heartbeat.stall"},
	{"unclean", "corosyncd-down crmd-unreachable"},
	{"no-quorum", "node-down isolated unclean-boot"},
	{"survivor", "node-down"},
	{"disk", "disk.damaged disk.nearly-full io.stall"},
}

func listCauses(name string) []string {
	for _, c := range causes {
		if strings.HasPrefix(name, c.prefix) {
			return strings.Fields(c.names)
		}
	}
	return nil
}

// judgeCause compares the incidents that hcs explain has led with to what was injected. If the event's node has lost
// its power, only the event's cause is right. Otherwise the state may have caused the outage.
func (r *rig) judgeCause(c cell, target *lab.Node, leads []lead) {
	var injected time.Duration
	var hasOutage, hasNewOutage bool
	r.withEvidence(func(e *judge.Evidence) {
		injected = e.Injected
		hasOutage, hasNewOutage = judge.HasOutageSince(e.Requests, 0), judge.HasOutageSince(e.Requests, injected)
	})
	isTargetLost := slices.ContainsFunc(r.lab.Outages(), func(o journal.Outage) bool {
		return o.Node == target.Name && o.At-r.began >= injected
	})
	event, state := listCauses(c.event.family+c.event.variant), listCauses(c.state.name)
	want := slices.Concat(event, state)
	switch {
	case isTargetLost && len(event) > 0:
		want = event
		leads = slices.DeleteFunc(leads, func(l lead) bool { return l.lastActive < injected })
	case !isTargetLost && !hasOutage && c.state.down == nil:
		return
	case !isTargetLost && !hasNewOutage && len(state) > 0:
		want = state
	}
	r.result.cause = causeNamed
	if !slices.ContainsFunc(leads, func(l lead) bool { return slices.Contains(want, l.cause) }) {
		var got []string
		for _, l := range leads {
			got = append(got, l.subject+": "+l.cause)
		}
		slices.Sort(got)
		r.result.cause = causeMissed
		r.result.addNote(fmt.Sprintf("cause not named: want %q, got %q", want, slices.Compact(got)))
	}
}
