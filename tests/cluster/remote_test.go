package cluster

import (
	"slices"
	"testing"
	"time"
)

// Each scenario happens to three cluster nodes with a remote machine, a guest and a bundle.
func TestRemoteScenarios(t *testing.T) {
	const far, guest, replica = 1, 2, 4
	const second = time.Second
	for name, events := range map[string][]event{
		"the host of a guest restarts crmd, and then the DC": {
			{kind: "the host's crmd is killed", remote: guest, last: second},
			{at: 5 * second, kind: "the crmds of host and DC are killed", remote: far, last: second}},
		"a bundle's connection is refreshed": {{kind: "a connection is refreshed", remote: replica}},
		"a guest's connection is refreshed":  {{at: 10 * second, kind: "a connection is refreshed", remote: guest}},
		"a guest reboots":                    {{kind: "a remote node reboots", remote: guest, last: second}},
		"the DC restarts while a connection is disabled": {
			{kind: "a connection is disabled for a while", remote: far, last: 12 * second},
			{at: 6 * second, kind: "the crmds of host and DC are killed", remote: far, last: second}},
		"the host is lost during a shutdown": {
			{kind: "a remote node shuts down", remote: far, last: 5 * second},
			{kind: "the host loses power", remote: far}},
		"the target of a move is lost": {{kind: "the target of a move loses power", remote: far, last: 2 * second}},
		"a minority has lost the host": {
			{kind: "the host loses power", remote: far},
			{at: 100 * time.Millisecond, kind: "power cut", node: 1},
			{at: 100 * time.Millisecond, kind: "a stop fails on a remote node", remote: far, last: 5 * second}},
		"a connection is removed before a slow fence": {
			{kind: "the power switch is slow", last: 6 * second},
			{kind: "a remote node loses power", remote: far},
			{kind: "a connection is removed for a while", remote: far, last: 20 * second}},
		"all leave in turn during maintenance": {
			{at: 10 * second, kind: "maintenance for a while", last: 20 * second},
			{at: 11 * second, kind: "all leave in turn"},
			{at: 35 * second, kind: "a write"}},
		"all restart while a guest is unmanaged": {{at: 10 * second, kind: "all restart while a guest is unmanaged"}},
		"two fences fail": {
			{kind: "the power switch is broken", last: 6 * second},
			{at: second, kind: "the host is alone with the remote node", remote: far, last: 5 * second}},
	} {
		t.Run(name, func(t *testing.T) {
			h := history{seed: findFullSite(), events: events}
			for _, b := range h.run(nil).broken {
				t.Error(b)
			}
		})
	}
}

// findFullSite returns the first seed that has three cluster nodes, one remote machine, a guest and a bundle.
func findFullSite() uint64 {
	for h := (history{seed: firstRemoteSeed}); ; h.seed++ {
		s, _ := h.site()
		if s.nodes == 3 && !s.gentle && !s.isolates && len(s.remotes) == 2+bundleReplicas &&
			slices.Contains(s.remotes, remoteSpec{name: "guest", container: "vm"}) {
			return h.seed
		}
	}
}

func TestConcurrentWrites_AreCommittedInAGroup(t *testing.T) {
	h := history{seed: 1, events: []event{{kind: "concurrent writes", with: 6}}}
	if c := h.run(nil); len(c.broken) > 0 || c.groups == 0 || c.configured("client7") == "" {
		t.Errorf("%d groups; %v", c.groups, c.broken)
	}
}
