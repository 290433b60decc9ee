package store

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	bbolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
)

const tick = 200 * time.Millisecond

var (
	errDiskFailed error = unix.EROFS
	boltOptions         = bbolt.Options{NoSync: true, NoGrowSync: true, NoFreelistSync: true, Timeout: time.Second}
)

// world is the hosts with their membership, fencing and clients.
type world struct {
	*cluster
	hosts  []*host
	config *cibxml.Element // of the controllers
	ring   uint64
	// survivor has quorum alone, because an administrator has lowered the expected votes.
	survivor      *host
	mayLoseWrites bool
	repairs       atomic.Int64
	tasks         sync.WaitGroup
	written       []string

	mu     sync.Mutex
	acked  []string
	events []string
}

func inWorld(t *testing.T, size int, test func(w *world)) {
	inBubble(t, func(t *testing.T, c *cluster) {
		w, nodes := &world{cluster: c}, cibxml.New("nodes")
		for id := api.NodeID(1); int(id) <= size; id++ {
			w.hosts = append(w.hosts, &host{w: w, id: id, name: "n" + id.String()})
			nodes.Append(cibxml.New("node", "id", id.String(), "uname", "n"+id.String()))
		}
		conf := cib.Empty("").Child("configuration")
		w.config = cib.WithConfiguration(cib.Empty(""), conf.WithChild(conf.Child("nodes"), nodes))
		c.cfg = func(cfg *Config) { w.find(cfg.Node).configure(cfg) }
		c.form(size)
		for _, h := range w.hosts {
			h.attach(c.nodes[h.name])
		}
		defer w.tearDown()
		w.pass(time.Second)
		test(w)
	})
}

func (w *world) tearDown() {
	for _, h := range w.hosts {
		if h.daemon != nil {
			w.trace("%s: %+v %+v %v %s", h.name, h.Status(), h.Last(), ids(h.Document()), h.control.ReadOnly())
		}
	}
	for _, h := range w.hosts {
		h.kill()
	}
	if w.tasks.Wait(); w.t.Failed() {
		w.t.Log("\n" + strings.Join(w.events, "\n"))
	}
}

func (w *world) trace(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, time.Now().Format("04:05.0 ")+fmt.Sprintf(format, args...))
}

func (w *world) find(name string) *host {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h.name == name })]
}

func (w *world) spawn(task func(context.Context)) {
	w.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		task(ctx)
	})
}

// pass lets the cluster run.
func (w *world) pass(d time.Duration) {
	w.ring++
	for _, h := range w.hosts {
		for _, o := range w.hosts {
			w.net.set(h.name, o.name, !h.reaches(o))
		}
		if h.daemon != nil {
			w.updateView(h)
		}
	}
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(tick) {
		synctest.Wait()
		for _, h := range w.hosts {
			if h.daemon != nil {
				h.poll()
			}
		}
	}
	synctest.Wait()
}

func (w *world) updateView(h *host) {
	v := api.View{Ring: api.RingID{Seq: w.ring}, Local: h.id}
	for _, o := range w.hosts {
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: o.id, Name: o.name, Votes: 1})
		wasSeen := h.view.Has(o.id) ||
			slices.ContainsFunc(h.view.Departed, func(d api.Departed) bool { return d.ID == o.id })
		if h.reaches(o) {
			v.Members = append(v.Members, api.Member{ID: o.id, Name: o.name, Incarnation: o.incarnation, Votes: 1})
		} else if wasSeen {
			v.Departed = append(v.Departed,
				api.Departed{ID: o.id, Name: o.name, Incarnation: o.incarnation, How: api.DepartureLost})
		}
	}
	hasHadAll := len(v.Members)+len(v.Departed) == len(w.hosts)
	v.Quorum.Quorate = 2*len(v.Members) > len(w.hosts) || len(w.hosts) == 2 && hasHadAll || h == w.survivor
	if fmt.Sprint(v.Members, v.Quorum) != fmt.Sprint(h.view.Members, h.view.Quorum) {
		h.view = v
		h.step(controller.ViewChanged{View: v})
	}
}

// fence lets a DC with quorum power off the nodes that it does not reach.
func (w *world) fence(dc *host) {
	if dc.daemon == nil || !dc.control.Leads() || !dc.view.Quorum.Quorate {
		return
	}
	for _, o := range w.hosts {
		if !dc.reaches(o) {
			o.powerOff()
			dc.step(controller.FenceHappened{
				Event: api.FenceEvent{Target: o.name, State: api.FenceDone, Action: "off"}})
		}
	}
}

// write proposes a change on every leader.
func (w *world) write() { w.writeOn(w.hosts) }

func (w *world) writeOn(hosts []*host) {
	for _, h := range hosts {
		if d := h.daemon; d != nil && d.Status().Ready {
			id := fmt.Sprintf("write%03d", len(w.written))
			w.written = append(w.written, id)
			w.spawn(func(ctx context.Context) {
				if d.Propose(ctx, add(d.Document(), id)) == nil {
					w.trace("%s acknowledged %s", h.name, id)
					w.mu.Lock()
					defer w.mu.Unlock()
					w.acked = append(w.acked, id)
				}
			})
		}
	}
	w.pass(tick)
}

func (w *world) listAcked() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acked)
}

// await lets the cluster run until a condition holds.
func (w *world) await(what string, holds func() bool) {
	w.t.Helper()
	for end := time.Now().Add(3 * auditInterval); ; {
		if w.pass(time.Second); holds() {
			return
		} else if time.Now().After(end) {
			w.t.Fatalf("timeout: %s", what)
		}
	}
}

func (w *world) awaitWrite() {
	w.t.Helper()
	before := len(w.listAcked())
	w.await("a write is acknowledged", func() bool { w.write(); return len(w.listAcked()) > before })
}

func (w *world) hasConverged() bool {
	first := w.hosts[0]
	return !slices.ContainsFunc(w.hosts, func(h *host) bool {
		return !h.isHealthy() || len(h.Status().Voters) != len(w.hosts) || !h.Content().Equal(first.Content()) ||
			h.dc == nil || h.dc.name != first.Leader()
	})
}

// mergeHistories returns the revisions of some nodes, as they have them after an exchange.
func mergeHistories(hosts ...*host) (all []revision.Header) {
	for _, h := range hosts {
		h.mu.Lock()
		all = append(all, h.history...)
		h.mu.Unlock()
	}
	slices.SortStableFunc(all, func(a, b revision.Header) int { return a.Key.Compare(b.Key) })
	return slices.CompactFunc(all, func(a, b revision.Header) bool { return a.Key == b.Key })
}

// judge ends all faults. The cluster must then repair itself, and report each acknowledged write that it has lost.
func (w *world) judge() {
	w.t.Helper()
	w.trace("all faults end")
	for _, h := range w.hosts {
		h.diskError.Store(nil)
		h.side = 0
		h.boot()
	}
	w.await("all nodes vote and agree", w.hasConverged)
	w.awaitWrite()
	w.await("all nodes have the last write", w.hasConverged)
	c := w.hosts[0].Content()
	for _, id := range ids(c.Doc) {
		if !slices.Contains(w.written, id) || strings.Count(describeContent(c), id) > 1 {
			w.t.Errorf("%q was never written, or is applied twice", id)
		}
	}
	history, _ := revision.Link(mergeHistories(w.hosts...),
		revision.Key{Epoch: c.Epoch, Index: c.Index}, describeContent(c))
	for _, id := range w.listAcked() {
		reports := func(h revision.Header) bool { return h.Revision.Discarded && strings.HasSuffix(h.After, id) }
		if !slices.Contains(ids(c.Doc), id) && (!w.mayLoseWrites || !slices.ContainsFunc(history, reports)) {
			w.t.Errorf("%s is lost without a cause or without a report", id)
		}
	}
}
