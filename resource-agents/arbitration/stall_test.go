package arbitration

import "testing"

// newStallSnapshot returns a set whose primary is n1, and whose commits need one replica.
func newStallSnapshot(nodes ...string) Snapshot {
	s := Snapshot{Record: Record{Generation: 1, Primary: "n1", Term: 1, Rule: Rule{2, nodes}}, Fencing: true,
		Health: map[string]Health{}}
	for _, node := range nodes {
		s.Members = append(s.Members, Member{Node: node, Term: 1, Primary: node == "n1"})
	}
	return s
}

func TestWouldFenceHelp(t *testing.T) {
	two, three := []string{"n1", "n2"}, []string{"n1", "n2", "n3"}
	same := func(*Snapshot) {}
	hang := func(node string) func(*Snapshot) {
		return func(s *Snapshot) { s.Health[node] = Health{Disk: DiskHung} }
	}
	for name, c := range map[string]struct {
		nodes  []string
		hung   string
		change func(*Snapshot)
		want   bool
	}{
		"a primary with one replica":        {two, "n1", same, true},
		"a primary with two":                {three, "n1", same, true},
		"a primary whose replica is gone":   {two, "n1", func(s *Snapshot) { s.Members[1].Dead = true }, false},
		"a primary during a pause":          {two, "n1", func(s *Snapshot) { s.Paused = true }, false},
		"a primary without fencing":         {two, "n1", func(s *Snapshot) { s.Fencing = false }, false},
		"a primary whose replica hangs too": {two, "n1", hang("n2"), false},
		"the working replica may lack WAL":  {three, "n1", hang("n2"), false},
		"a replica of two":                  {three, "n2", same, false},
		"a replica for which commits wait":  {two, "n2", same, true},
		"a replica outside the quorum":      {two, "n2", func(s *Snapshot) { s.Record.Rule = Rule{1, two[:1]} }, false},
		"a replica whose primary hangs too": {two, "n2", hang("n1"), false},
		"a replica that a failover needs":   {three, "n2", func(s *Snapshot) { s.Members = s.Members[1:] }, true},
		"a replica that the demoted primary does not need": {three, "n3",
			func(s *Snapshot) { s.Members[0].Primary = false; hang("n2")(s) }, false},
		"the last replica": {two, "n2", func(s *Snapshot) { s.Members = s.Members[1:] }, false},
	} {
		s := newStallSnapshot(c.nodes...)
		if c.change(&s); s.WouldFenceHelp(c.hung) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestIsElectionBlockedBy(t *testing.T) {
	two, three := []string{"n1", "n2"}, []string{"n1", "n2", "n3"}
	hung := Health{Disk: DiskHung}
	demote := func(s *Snapshot) { s.Members[0].Primary = false }
	for name, c := range map[string]struct {
		nodes  []string
		change func(*Snapshot)
		want   bool
	}{
		"a switchover between two":   {two, demote, true},
		"a switchover among three":   {three, demote, true},
		"a primary runs":             {three, func(*Snapshot) {}, false},
		"the other may lack commits": {three, func(s *Snapshot) { s.Members = s.Members[1:] }, false},
		"a shared outage":            {two, func(s *Snapshot) { demote(s); s.Health["n1"] = hung }, false},
		"a second hung disk":         {three, func(s *Snapshot) { demote(s); s.Health["n3"] = hung }, false},
		"no fencing":                 {two, func(s *Snapshot) { demote(s); s.Fencing = false }, false},
		"the first election":         {two, func(s *Snapshot) { demote(s); s.Record = Record{} }, false},
	} {
		s := newStallSnapshot(c.nodes...)
		if c.change(&s); s.IsElectionBlockedBy("n2") != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestIsReplicaAtFault(t *testing.T) {
	for name, c := range map[string]struct {
		wasStalled bool
		flushed    uint64
		n2, n3     ProbeResult
		want       bool
	}{
		"it answers, but confirms nothing": {true, 5, ProbeOK, ProbeNoAnswer, true},
		"only the other replica answers":   {true, 5, ProbeNoAnswer, ProbeOK, true},
		"the primary may be isolated":      {true, 5, ProbeNoAnswer, ProbeSuspect, false},
		"it has continued":                 {true, 6, ProbeOK, ProbeOK, false},
		"the probes may predate the stall": {false, 5, ProbeOK, ProbeOK, false},
	} {
		h := Health{Senders: []Sender{{Node: "n2", Flushed: 5, Stalled: c.wasStalled}, {Node: "n3"}},
			Probes: []Probe{{Node: "n2", Result: c.n2}, {Node: "n3", Result: c.n3}}}
		if h.IsReplicaAtFault("n2", c.flushed) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestLowerRule(t *testing.T) {
	names := []string{"n1", "n2", "n3", "n4", "n5"}
	for _, c := range []struct {
		running, minStandbys int
		want                 Rule
	}{
		{5, 0, Rule{3, names}}, {3, 0, Rule{3, names}}, {2, 0, Rule{2, names}}, {1, 0, Rule{1, names[:1]}},
		{1, 1, Rule{2, names}}, {1, 3, Rule{3, names}},
	} {
		s := Snapshot{Record: Record{Primary: "n1", Rule: Rule{3, names}}}
		for i, name := range names {
			s.Members = append(s.Members, Member{Node: name, Term: 1, Dead: i >= c.running})
		}
		if got := s.LowerRule(c.minStandbys); !got.Equal(c.want) {
			t.Errorf("%d running, min_standbys=%d: got %v, want %v", c.running, c.minStandbys, got, c.want)
		}
	}
}

func TestNeedsLogin_WhileCommitsHang(t *testing.T) {
	for _, c := range []struct {
		report Health
		want   bool
	}{
		{Health{Login: LoginFull}, false},
		{Health{Login: LoginFull, Commits: CommitsUncertain}, false},
		{Health{Login: LoginFull, Commits: CommitsBlocked}, true},
		{Health{Commits: CommitsUncertain}, true},
	} {
		s := Snapshot{Record: Record{Primary: "n1", Rule: Rule{2, []string{"n1", "n2"}}},
			Members: []Member{{Node: "n1", Term: 1, Primary: true}, {Node: "n2", Term: 1}},
			Health:  map[string]Health{"n1": c.report}}
		if s.NeedsLogin("n1") != c.want {
			t.Errorf("login %q, commits %q: want %v", c.report.Login, c.report.Commits, c.want)
		}
	}
}
