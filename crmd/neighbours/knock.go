package neighbours

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// knockTimeout is how long a crmd may take to answer whether it is there.
const knockTimeout = 250 * time.Millisecond

// presence is the answer to a knock.
type presence struct {
	Up int64 `json:"up"` // ms since crmd started
}

// knock asks a node's crmd whether it is there. silent is how long the node has been silent, in ms. An answer of a crmd that
// started after that does not count: the node has rebooted.
func (n *Neighbours) knock(ctx context.Context, node string, silent int64) (answered bool) {
	ctx, cancel := context.WithTimeout(ctx, knockTimeout)
	defer cancel()
	var here presence
	answered = n.cfg.Client(node).Call(ctx, http.MethodGet, pathHere, nil, &here) == nil && here.Up >= silent
	n.observer.Answered(node, answered)
	return answered
}

// knockAll knocks at nodes at the same time. silent is how long each has been silent, in ms.
func (n *Neighbours) knockAll(ctx context.Context, silent map[string]int64) {
	var all sync.WaitGroup
	for node, ms := range silent {
		all.Go(func() { n.knock(ctx, node, ms) })
	}
	all.Wait()
}

// LossDigests is how many seconds of a lost node's vitals an incident keeps.
const LossDigests = 60

// View takes a new view. The crmds of members that were lost are asked whether they are there, and the vitals of that moment
// are kept. old is nil before the first view.
func (n *Neighbours) View(old, v *api.View) {
	n.listen(v)
	var lost []string
	for _, x := range v.Departed {
		if x.How != api.DepartureLost || old == nil || !old.Has(x.ID) {
			continue
		}
		lost = append(lost, x.Name)
		n.cfg.Spawn(func(ctx context.Context) { n.ask(ctx, x, max(0, v.At-x.LastHeard)) })
	}
	n.observer.Members(n.keepWatched(v.ListMemberNames()), n.keepWatched(lost))
}

// ask finds out whether a node that was lost still answers.
func (n *Neighbours) ask(ctx context.Context, lost api.Departed, silent int64) {
	node, began := lost.Name, time.Now()
	answered := n.knock(ctx, node, silent)
	n.cfg.Heard(incident.Heard{Node: node, Answered: answered, After: time.Since(began), Digests: n.observer.Digests(node, LossDigests)})
	if !n.isWatched(node) {
		return // its neighbours and the DC raise the alarm
	}
	if lost.LastHeard != 0 { // else it was not silent here, and an alarm would count from 1970
		n.observer.Lost(api.LostPeer{Node: node, Silent: silent, Answered: answered})
	}
	n.observer.Poke()
}
