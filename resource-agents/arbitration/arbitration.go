// Package arbitration decides which member of a replicated service takes the writes, so that no acknowledged write is lost and
// never two members acknowledge writes. It knows terms and positions, but no database.
//
// # What is agreed
//
// The cluster's replicated configuration holds one Record for each set. It names the primary, numbered by a generation, and a
// Rule: every acknowledged write is on at least Copies of Members. The primary keeps the rule true (see Upkeep), also while
// members come and go.
//
// # What follows
//
// When the primary is gone, every standby that can be reached is locked: cut off from the old primary for good. It keeps what it has,
// and receives nothing more. Once fewer members than Copies are not locked, two things are certain. The locked ones have every acknowledged write
// among them, and the old primary, if it still lives, finds too few members to acknowledge another one. With a rule of one more than
// half, that is the majority of the set, whoever else can be reached. The same is certain when the last primary itself is locked and has its data, as
// its term shows, or its Claim, if it was lost before that term began.
//
// Then the best one is promoted: highest term, then position, among synchronous ones. Positions of different terms do not compare, because
// an old primary may have written far ahead what nobody has acknowledged. The promotion begins with a new generation in the
// configuration. Only a generation that is newer than a lock ends that lock, so nobody who was counted goes back to the old primary.
//
// # What fencing adds
//
// A member that is proven dead counts for the majority, and nobody waits for it. Without that proof, a majority of the set has to be
// locked, and an old primary that does not answer gets the time that it needs to see that it has lost its quorum.
// A member that restarts loses its lock, and follows such a primary until the new generation is recorded. So the
// candidate checks the locks again after it has recorded that (IsPrimaryUnknown, IsComplete).
package arbitration

import (
	"cmp"
	"slices"
	"time"
)

// Record is what the cluster's replicated configuration says of a set.
type Record struct {
	Generation int    // grows with every promotion; 0 means that there was none
	Primary    string // who was promoted last
	Site       string // where that one stands
	Term       uint64 // the newest term that a promotion may have begun, so that none is used twice
	Rule
}

// After is the record of the next generation, in which x is the primary. The first one begins with the data of x alone.
func (r Record) After(x Member) Record {
	next := Record{r.Generation + 1, x.Node, x.Site, max(r.Term, x.Term) + 1, r.Rule}
	if r.Generation == 0 {
		next.Rule = Rule{1, []string{x.Node}}
	}
	return next
}

// Without is the record after somebody has given up what only others have: the set goes on with the data of x. Whoever has more and comes back is
// no member, and must not be promoted.
func (r Record) Without(x Member) Record {
	return Record{r.Generation + 1, x.Node, x.Site, max(r.Term, x.Term), Rule{1, []string{x.Node}}}
}

// Member is what a member of the set reports of itself, or what is known of it.
type Member struct {
	Node     string
	Site     string
	Priority int    // place of its site in the order of sites, the first one is 0
	Term     uint64 // of the newest write that it has; 0 means that it has no data
	Position uint64 // of the newest write that it has
	Primary  bool   // it takes writes
	Source   string // the member that it receives from
	Locked   int    // the generation whose primary it is cut off from for good
	Claim    int    // the newest generation that it was to begin with the data that it has, if it has not written anything in that; else 0
	Dead     bool   // it is proven that nothing runs there
	Renew    bool   // somebody wants its data to be copied anew
	// Restored is where the data of a member ends that may lack commits which it has confirmed. Its Term is 0 then.
	Restored Horizon
	// Stopped is where the WAL of a dead member ends, and in which generation it was locked (AsStopped).
	Stopped Watermark
}

// Input is what an arbiter sees.
type Input struct {
	Record  Record
	Members []Member
	Quorate bool // this side of the cluster may act
	// Choice is the member that somebody else wants promoted, for example the cluster's scheduler. Without one the best is.
	Choice string
	// Unreachable lists the members from which Choice has failed to fetch.
	Unreachable []string
	// Unlockable lists the replicas that report a fault which keeps them from being locked or promoted.
	Unlockable []string
	// Failures is ignored: failed promotions only change the order of the candidates (Snapshot.Score).
	Failures int
}

// IsPrimaryUnknown reports whether the last primary may still be running.
func (in Input) IsPrimaryUnknown() bool {
	old := in.Record.Primary
	return old != "" && !harmless(in, old) &&
		!slices.ContainsFunc(in.Members, func(x Member) bool { return x.Node == old && in.isLocked(x) })
}

// IsComplete reports whether the locked members that are not ahead of a candidate intersect every quorum. It then has
// every acknowledged write.
func (in Input) IsComplete(candidate Member) bool {
	var contained []string
	for _, x := range in.Members {
		if in.isLocked(x) && x.Term != 0 && Newest(x, candidate) >= 0 {
			contained = append(contained, x.Node)
		}
	}
	return in.Record.Covers(contained)
}

func (in Input) isLocked(x Member) bool {
	return !x.Dead && x.Locked == in.Record.Generation && x.Source == ""
}

// Verb is what a member has to do.
type Verb string

// The verbs of an Output.
const (
	Lock    Verb = "lock"    // receive nothing more from anybody
	Fetch   Verb = "fetch"   // take what From has and this one has not, and stay locked for everybody else
	Promote Verb = "promote" // record the next generation, and take writes
	Follow  Verb = "follow"  // unlock, and receive from From
	Demote  Verb = "demote"  // take no writes
	Wait    Verb = "wait"    // nothing can be done yet
	Yield   Verb = "yield"   // this member cannot be promoted now, so another one has to be chosen
	GiveUp  Verb = "give up" // never returned; kept for importers
)

// Output is an order to one member. Wait is about the whole set.
type Output struct {
	Do   Verb
	Node string
	From string
	Why  string
}

// Tries is kept for importers. The number of failed promotions is not limited.
const Tries = 3

// Machine arbitrates one set.
type Machine struct {
	// Patience is how long a primary needs to step down after it has lost its quorum.
	Patience time.Duration

	missed    time.Time // since when this machine misses the primary; zero while there is one
	rivalSeen time.Time // since when another member than Input.Choice is a primary; zero while none is
	rules     rules
}

// rules are the decisions on which safety rests. Tests replace them by wrong ones, and must notice.
type rules struct {
	enough     func(in Input, locked []string) string
	less       func(a, b Member) int
	over       func(lock int, r Record) bool
	isComplete func(in Input, candidate Member) bool
}

// New makes a machine.
func New(quorumTimeout time.Duration) *Machine {
	return &Machine{Patience: quorumTimeout, rules: rules{enough, Newest, over, Input.IsComplete}}
}

// Deadline is when Step has to be called again without news; zero if there is nothing to wait for.
func (m *Machine) Deadline() time.Time {
	if m.missed.IsZero() {
		return m.missed
	}
	return m.missed.Add(m.Patience)
}

// Step says what the members have to do. The same orders come again until the members report that they are carried out.
func (m *Machine) Step(now time.Time, in Input) []Output {
	out, primary := m.primaries(in)
	if out = append(out, m.yieldToRival(now, in)...); len(out) > 0 || !in.Quorate {
		return out
	}
	if primary != nil {
		m.missed = time.Time{}
		return m.follow(in, primary.Node)
	}
	if m.missed.IsZero() {
		m.missed = now
	}
	return m.elect(now, in)
}

// primaries stops every primary that must not be one, and returns the right one.
func (m *Machine) primaries(in Input) (out []Output, right *Member) {
	for i, x := range in.Members {
		switch {
		case !x.Primary || x.Dead:
		case !in.Quorate:
			out = append(out, Output{Do: Demote, Node: x.Node, Why: "its partition has no quorum"})
		case x.Node != in.Record.Primary:
			out = append(out, Output{Do: Demote, Node: x.Node, Why: in.Record.Primary + " was promoted after it"})
		default:
			right = &in.Members[i]
		}
	}
	if right == nil {
		return out, nil
	}
	for _, x := range in.Members {
		if x.Node != right.Node && !m.rules.over(x.Locked, in.Record) {
			return append(out, Output{Do: Demote, Node: right.Node, Why: x.Node + " has stopped replicating for an " +
				"election, so a new primary has to be chosen"}), nil
		}
	}
	return out, right
}

// follow points the standbys to the primary. That unlocks them.
func (m *Machine) follow(in Input, primary string) (out []Output) {
	for _, x := range in.Members {
		if x.Node != primary && !x.Dead && (x.Source != primary || x.Locked != 0) && m.rules.over(x.Locked, in.Record) {
			out = append(out, Output{Do: Follow, Node: x.Node, From: primary})
		}
	}
	return out
}

// over reports whether a lock has ended: somebody was promoted after it.
func over(lock int, r Record) bool { return lock < r.Generation }

// elect locks the standbys, and promotes one when that is safe.
func (m *Machine) elect(now time.Time, in Input) (out []Output) {
	var locked []Member
	var names []string
	for _, x := range in.Members {
		switch {
		case x.Dead:
		case !in.isLocked(x):
			out = append(out, Output{Do: Lock, Node: x.Node})
		case x.Term != 0 || in.Record.Generation == 0 && !x.IsRestored(): // without data it has no copy of anything
			locked, names = append(locked, x), append(names, x.Node)
		}
	}
	if why := m.rules.enough(in, names); why != "" {
		if futility := in.explainFutility(!now.Before(m.Deadline())); futility != "" {
			return append(out, Output{Do: Yield, Node: in.Choice, Why: futility})
		}
		return append(out, Output{Do: Wait, Why: why})
	}
	if in.IsPrimaryUnknown() && now.Before(m.Deadline()) {
		return append(out, Output{Do: Wait,
			Why: in.Record.Primary + " may still accept writes, until it notices that it has lost quorum"})
	}
	return append(out, m.choose(in, locked))
}

// enough says why the locked members are too few, "" if they are not.
func enough(in Input, locked []string) string {
	r := in.Record.Rule
	hasPrimary := slices.Contains(locked, in.Record.Primary) && intact(in)
	if !r.Covers(locked) && !hasPrimary && !in.isHandedOver(locked) {
		return "too few members have stopped replicating to guarantee every acknowledged write: " + list(locked) +
			" of " + list(r.Members)
	}
	certain := 0
	for _, name := range r.Members {
		// Once the last primary is locked itself, a replica that keeps streaming from it confirms nothing.
		if slices.Contains(locked, name) || harmless(in, name) || hasPrimary && slices.Contains(in.Unlockable, name) {
			certain++
		}
	}
	if 2*certain <= len(r.Members) {
		return "no majority of " + list(r.Members) + " has stopped replicating, has no data, or is confirmed down"
	}
	return ""
}

// Awaited are the members of which some have to come back, with their data, before one of those that are there can be promoted. It is nil if nobody has to.
func Awaited(r Record, all []Member) (missing []string) {
	var names []string
	for _, x := range all {
		if !x.Dead && x.Term != 0 {
			names = append(names, x.Node)
		}
	}
	if enough(Input{Record: r, Members: all}, names) == "" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Members), func(name string) bool { return slices.Contains(names, name) })
}

// intact reports whether the last primary has what it wrote, if it has come to write. Then it has every acknowledged write, whoever else has it.
func intact(in Input) bool {
	return slices.ContainsFunc(in.Members, func(x Member) bool {
		return x.Node == in.Record.Primary && (x.Term >= in.Record.Term || x.Claim >= in.Record.Generation)
	})
}

// harmless reports whether a member can neither take writes nor confirm them: it is proven dead, or says that it has no data.
func harmless(in Input, node string) bool {
	return slices.ContainsFunc(in.Members, func(x Member) bool { return x.Node == node && (x.Dead || x.Term == 0 && !x.Primary) })
}

// choose picks the one to be promoted.
func (m *Machine) choose(in Input, locked []Member) Output {
	locked = slices.DeleteFunc(locked, func(x Member) bool { return x.Term == 0 || !slices.Contains(in.Record.Members, x.Node) })
	if len(locked) == 0 {
		return Output{Do: Wait, Why: "no member in the election has data"}
	}
	slices.SortFunc(locked, func(a, b Member) int {
		return cmp.Or(m.rules.less(a, b), -cmp.Compare(Standing(in.Record, a), Standing(in.Record, b)), cmp.Compare(a.Node, b.Node))
	})
	best := locked[0]
	if in.Choice == "" {
		return Output{Do: Promote, Node: best.Node}
	}
	i := slices.IndexFunc(locked, func(x Member) bool { return x.Node == in.Choice })
	if i < 0 {
		return Output{Do: Wait, Why: in.Choice + " is not a synchronous replica that takes part in the election"}
	}
	isBehind := false
	for _, x := range locked {
		switch {
		case m.rules.less(x, locked[i]) >= 0:
		case slices.Contains(in.Unreachable, x.Node):
			isBehind = true
		default:
			return Output{Do: Fetch, Node: in.Choice, From: x.Node, Why: x.Node + " has writes that it lacks"}
		}
	}
	// WAL that only unreachable members have is unacknowledged if the others intersect every quorum. That does not
	// hold for a term which was begun by hand.
	if isBehind && (best.Term > in.Record.Term || !m.rules.isComplete(in, locked[i])) {
		return Output{Do: Yield, Node: in.Choice, Why: "cannot fetch WAL that may be acknowledged from " + best.Node}
	}
	return Output{Do: Promote, Node: in.Choice}
}

// Newest orders members by what they have, the newest first.
func Newest(a, b Member) int {
	return -cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Position, b.Position))
}

// Standing ranks members that have the same writes: the last primary, then those of its site, then the order of sites. It is 0
// for one that must not be promoted, because it is not synchronous.
func Standing(r Record, x Member) int {
	if !slices.Contains(r.Members, x.Node) {
		return 0
	}
	standing := 500 - 10*min(max(x.Priority, 0), 20)
	if x.Site == r.Site {
		standing = 800
	}
	if x.Node == r.Primary {
		standing = 1000
	}
	return standing
}

// Defers reports whether a member leaves the next promotion to others, because it stands at another site than the last primary. For a while that one may
// come back, or another server there. Nobody waits for a primary that was stopped on purpose. lost is for how long it has been lost.
func Defers(r Record, x Member, all []Member, lost, patience time.Duration) bool {
	if r.Generation == 0 || r.Site == "" || x.Site == r.Site {
		return false
	}
	i := slices.IndexFunc(all, func(m Member) bool { return m.Node == r.Primary })
	return i < 0 && lost < patience || i >= 0 && all[i].Primary
}
