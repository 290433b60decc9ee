package crmd

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// raft connects the store, which replicates the configuration, with the controller, which decides who leads and who votes.
type raft struct {
	node     string
	id       api.NodeID
	store    *store.Store
	control  *control
	tasks    *tasks
	snaps    *snapshots
	view     func() *api.View
	client   func(node string) *ipc.Client
	timeline *timeline
	// keep saves a configuration that is given up, and returns the name of its file.
	keep func(doc *cibxml.Element) string
	// file is told that there may be a new cluster file.
	file func()
	// latest is the last content that was announced.
	latest atomic.Pointer[content.Content]
	// replaced gets each content that was replaced as a whole, without the entries that led to the next one.
	replaced chan *content.Content
	// replacing serializes catchUp: a DC that times out asks again.
	replacing sync.Mutex
	log       *slog.Logger
}

// applied takes committed content from the store.
func (r *raft) applied(a store.Applied) {
	r.changed()
	if a.Content == nil {
		return
	}
	if old := r.latest.Swap(a.Content); a.Change == nil && old != nil {
		select {
		case r.replaced <- old:
		default: // the history hangs with its disk
		}
	}
	// What counts is the content when the loop gets to it, which may be newer.
	r.control.calls.Enqueue(func(now time.Time) {
		if doc := r.store.Document(); doc != nil {
			r.control.step(now, controller.ConfigChanged{Doc: doc})
		}
	})
	r.file()
}

// changed tells the machine of raft's present state. The store calls it from its own goroutines, which must not wait: the
// state is read when the loop gets to it.
func (r *raft) changed() {
	r.control.calls.Enqueue(func(now time.Time) {
		st := r.store.Status()
		state := controller.RaftState{Leader: st.Leader, Term: st.Term, Voters: st.Voters, Epoch: r.store.Epoch(), Last: r.progress(),
			Learners: st.Learners, Volatile: st.Volatile, Started: r.store.Document() != nil && len(st.Voters) > 0}
		if st.Leader == r.node && !st.Ready {
			state.Leader = "" // it leads once it knows everything that was committed before
		} else if st.Leader == r.node {
			state.Committed = controller.Progress{Epoch: r.store.Epoch(), Term: st.Term, Index: r.store.Content().Index}
		}
		r.control.step(now, controller.RaftChanged{State: state})
	})
}

// progress says how much of the log this node has.
func (r *raft) progress() controller.Progress {
	last := r.store.Last()
	return controller.Progress{Epoch: last.Epoch, Term: last.Term, Index: last.Index}
}

// progressReply answers pathProgress.
type progressReply struct {
	controller.Progress
	Volatile bool        `json:"volatile,omitempty"`
	Applied  cib.Version `json:"applied,omitzero"`
}

func (r *raft) serveProgress(w http.ResponseWriter, _ *http.Request) {
	ipc.Reply(w, progressReply{r.progress(), slices.Contains(r.store.Status().Volatile, r.node),
		cib.VersionOf(r.store.Document())})
}

// askProgress asks members how much of the log they have.
func (r *raft) askProgress(nodes []string) {
	for _, node := range nodes {
		r.tasks.spawn(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			var p progressReply
			if err := r.client(node).Call(ctx, "GET", pathProgress, nil, &p); err != nil {
				r.log.Debug("cannot get the raft log position of a member", "node", node, "err", err)
				return
			}
			r.control.report(controller.PeerProgress{Node: node, Progress: p.Progress, Volatile: p.Volatile,
				Applied: p.Applied})
		})
	}
}

// Time limits of changes to raft. The controller asks again when they have not taken effect.
const (
	campaignTimeout = time.Second
	recoverTimeout  = 10 * time.Second
	voterTimeout    = 30 * time.Second
)

// perform carries out decisions about who leads and who votes.
func (r *raft) perform(o controller.Output) {
	switch o := o.(type) {
	case controller.Campaign:
		st := r.store.Status()
		if o.IsOutdated(st.Leader, st.Term) {
			return
		}
		stand := r.store.Campaign
		if o.Ask || st.Term > o.Term { // the candidate of that term may have won
			stand = r.store.Stand
		}
		r.task("start an election", campaignTimeout, stand)
	case controller.Transfer:
		r.task("transfer leadership to "+o.Node,
			callTimeout, func(ctx context.Context) error { return r.store.Transfer(ctx, o.Node) })
	case controller.Recover:
		epoch := content.NextEpoch(r.store.Epoch(), uint16(r.id))
		if o.Forced {
			epoch = content.ForceEpoch(r.store.Epoch(), uint16(r.id))
		}
		r.log.Warn("re-bootstrapping raft with this node as the only voter",
			"epoch", content.EpochText(epoch), "because", o.Reason)
		r.task("re-bootstrap the log",
			recoverTimeout, func(ctx context.Context) error { return r.store.Recover(ctx, epoch) })
	case controller.AddVoter:
		r.task("promote "+o.Node+" to voter", voterTimeout, func(ctx context.Context) error {
			if err := r.store.AddLearner(ctx, o.Node); err != nil {
				return err
			}
			return r.store.Promote(ctx, o.Node)
		})
	case controller.AddLearner:
		r.task("add learner "+o.Node, voterTimeout, func(ctx context.Context) error { return r.store.AddLearner(ctx, o.Node) })
	case controller.DemoteVoter:
		r.task("demote voter "+o.Node,
			voterTimeout, func(ctx context.Context) error { return r.store.Demote(ctx, o.Node) })
	case controller.RemoveVoter:
		r.task("remove "+o.Node,
			voterTimeout, func(ctx context.Context) error { return r.store.Remove(ctx, o.Node) })
	}
}

func (r *raft) task(what string, limit time.Duration, do func(context.Context) error) {
	r.tasks.spawn(func(ctx context.Context) {
		one, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if err := do(one); err != nil && ctx.Err() == nil {
			r.log.Warn("raft: cannot "+what, "err", err)
		}
	})
}

// handOver gives raft's lead to another member before this node leaves, so that the others need not elect a leader.
func (r *raft) handOver(ctx context.Context) {
	st, v := r.store.Status(), r.view()
	if st.Leader != r.node || v == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for _, voter := range st.Voters {
		if voter != r.node && slices.ContainsFunc(v.Members, func(m api.Member) bool { return m.Name == voter }) && r.store.Transfer(ctx, voter) == nil {
			return
		}
	}
}
