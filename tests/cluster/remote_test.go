package cluster

import (
	"slices"
	"strings"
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

// These seeds need their exact timing.
func TestKnownSeeds(t *testing.T) {
	for name, c := range map[string]struct {
		seed   uint64
		events string
	}{
		"a guest is fenced while a remote node returns":          {1000030064, "4 5 7"},
		"a node in maintenance is unknown to a new DC":           {1000040229, "7 8 9"},
		"a node in maintenance is half probed for a new DC":      {1000000839, "2 3 5 11"},
		"a node in maintenance is fenced from outside":           {1000100552, "0 1 3 4"},
		"the DC loses raft while it adds a voter":                {2443, "0 1 3"},
		"a failed node is refreshed before its fence":            {1000040131, "1 2 6 8 9 10"},
		"results arrive from before a fence that only isolates":  {1000030036, "1 3"},
		"a new DC's mirror predates a restart":                   {4564, "3 4 5 6"},
		"a node leaves before its first probes":                  {2679, "0 1"},
		"a DC leaves right after its election":                   {4564, "0 1 2 3 4 5 6 7"},
		"a guest is refreshed while it shuts down":               {1000004495, "1 2 5"},
		"a connection ends between a refresh and its probes":     {1000004893, "1 3 4"},
		"maintenance begins while an unknown node is fenced":     {1000000920, "1 2 5 6 10 11"},
		"a pending member blocks an unknown node's connection":   {1000002944, "0 2 3 4 5 6 7 9"},
		"the host restarts crmd while its connection is removed": {1000004514, "0 1"},
		"the host restarts crmd after a fence from outside":      {1000001300, "2 5 6 8"},
		"the host's path breaks during a stop":                   {1000001476, "8 9 10 12"},
		"a member joins between two rounds of probes":            {1000000619, "0 1 2"},
		"a start waits for the link to a daemon that restarts":   {1000024524, "0 5 6"},
		"a former DC deletes the mark of a connected node":       {1000022081, "1 4 5"},
		"a guest is stopped with a probe in flight":              {1000022306, "0 1 2 6 7 10 11 12"},
		"a node rejoins while it is being fenced":                {1000001130, "1 3 4 7 8 9 11"},
		"a fence is reported when a partition heals":             {1000006648, "0 1 2"},
		"a start from before a fence arrives on the old link":    {1000008493, "0 1 2"},
		"a guest restarts while its container is being probed":   {1000007742, "2 3 4 5"},
		"an unprobed connection is removed and added again":      {1000006495, "0 1 4 5 8 15"},
		"a promoted instance's probe hangs after a refresh":      {1000206768, "0 3 6"},
		"a stop is pending on a node in maintenance":             {1000207043, "0 2 3 4"},
		"the DC is lost as the target of a move":                 {1000205681, "0 1 2"},
		"a failed fence is ordered after a deferred one":         {1000206109, "4 5 6 8"},
	} {
		h := newHistory(c.seed)
		h.only(strings.Fields(c.events))
		for _, b := range h.run(nil).broken {
			t.Errorf("%s: %s", name, b)
		}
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
