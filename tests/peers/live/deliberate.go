package live

// Deliberate is a kind of difference that stays.
type Deliberate struct {
	Kind string
	// Topic is the first cell of the row in docs/reference/differences.md that describes it.
	Topic string
}

// Accepted are all differences that stay.
var Accepted = []Deliberate{
	{sparedKind, "failed stop of what never ran"},
	{deletedKind, "deleted resource"},
	{begunKind, "parameters of a running resource"},
	{inquorateKind, "write without quorum"},
	{refusedKind, "removal of an unstoppable resource"},
	{forgottenKind, "deleted in maintenance mode"},
	{withheldKind, "renamed resource"},
	{returnedKind, "removed node"},
	{phantomKind, "demoted instance"},
	{sentKind, "migration of a promoted instance"},
	{exchangedKind, "numbers of clone instances"},
	{greetedKind, "alerts of a starting node"},
	{hurriedKind, "placement between quick changes"},
	{toldKind, "interrupted notifications"},
	{aloneKind, "last node left by a fence"},
	{unclearedKind, "failures after a parameter change"},
	{announcedKind, "notifications after cleared failures"},
	{unheededKind, "parameters changed during a demotion"},
	{reloadedKind, "reloaded promoted instance"},
	{probedKind, "resource found by a probe"},
	{vainKind, "start after an immediate failure"},
	{renumberedKind, "returning node"},
	{respreadKind, "new colocation"},
}

// Explained returns why a difference stays, nil when it has to be repaired.
func Explained(d Difference) *Deliberate {
	for i := range Accepted {
		if Accepted[i].Kind == d.Kind {
			return &Accepted[i]
		}
	}
	return nil
}
