package guard

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
)

// fakeHealth is a cluster stack that answers what it is told.
type fakeHealth struct{ members, manager atomic.Pointer[Verdict] }

func newHealth() *fakeHealth {
	h := &fakeHealth{}
	h.members.Store(&Verdict{State: Healthy})
	h.manager.Store(&Verdict{State: Healthy})
	return h
}
func (h *fakeHealth) Members(context.Context) Verdict { return *h.members.Load() }
func (h *fakeHealth) Manager(context.Context) Verdict { return *h.manager.Load() }

func TestDiskless_LivesWithItsCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		members, manager *Verdict
		ends             bool
	}{
		"manager gone":            {nil, &Verdict{State: Unknown, Why: "not running"}, true},
		"membership gone":         {&Verdict{State: Unknown, Why: "not running"}, nil, true},
		"quorum lost, suicide":    {nil, &Verdict{State: Unhealthy, Why: "no quorum"}, true},
		"left in an orderly way":  {&Verdict{State: Unknown, Why: "stopped"}, &Verdict{State: Gone}, false},
		"all as it should be":     {nil, nil, false},
		"manager did not come up": {nil, &Verdict{State: Unknown, Why: "starting"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, 0)
			h := newHealth()
			l.cfg.Health = h
			l.run().guarding()
			time.Sleep(time.Second)
			if c.members != nil {
				h.members.Store(c.members)
			}
			if c.manager != nil {
				h.manager.Store(c.manager)
			}
			if c.ends {
				l.ended(sbdconf.Reboot, 6*time.Second)
				return
			}
			time.Sleep(4 * time.Second)
			before := l.dog.count()
			time.Sleep(1500 * time.Millisecond)
			if len(l.ends) > 0 || l.dog.count() == before {
				t.Error("the node does not live on")
			}
		})
	}
}

func TestDiskless_WaitsForTheClusterUnarmed(t *testing.T) {
	t.Parallel()
	l := newLab(t, 0)
	h := newHealth()
	h.members.Store(&Verdict{State: Unknown, Why: "not running"})
	h.manager.Store(&Verdict{State: Unknown, Why: "not running"})
	l.cfg.Health = h
	l.run()
	time.Sleep(4 * time.Second)
	if l.dog.count() != 0 || len(l.ends) > 0 || len(l.done) > 0 {
		t.Fatal("the watchdog runs without a cluster, or the guard has ended")
	}
	h.members.Store(&Verdict{State: Healthy})
	l.guarding()
}

// stack is a node's corosyncd, crmd and fenced that answer what they are told.
type stack struct {
	corosync api.CorosyncStatus
	crm      api.CRMStatus
	config   string
	fences   []api.FenceEvent
}

func serve(t *testing.T, s *stack) *Stack {
	t.Helper()
	dir, err := os.MkdirTemp("", "guard")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	dirs := paths.Dirs{Run: dir}
	for name, routes := range map[string]map[string]func() any{
		"corosyncd": {"GET " + api.PathCorosyncStatus: func() any { return s.corosync }},
		"crmd": {"GET " + api.PathCRMStatus: func() any { return s.crm },
			"POST " + api.PathCIB: func() any { return api.CIBReply{XML: s.config} }},
		"fenced": {"GET " + api.PathFenceHistory: func() any { return s.fences }},
	} {
		l, err := ipc.Listen(dirs.Socket(name), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		mux := http.NewServeMux()
		for route, answer := range routes {
			mux.HandleFunc(route, func(w http.ResponseWriter, _ *http.Request) { ipc.Reply(w, answer()) })
		}
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() { done <- ipc.Serve(ctx, l, mux, slog.New(slog.DiscardHandler)) }()
		t.Cleanup(func() { cancel(); <-done })
	}
	st := NewStack(dirs)
	t.Cleanup(st.Close)
	return st
}

func view(members ...api.NodeID) api.View {
	v := api.View{Local: 1, Quorum: api.Quorum{Quorate: true}}
	for _, id := range members {
		v.Members = append(v.Members, api.Member{ID: id})
	}
	return v
}

func TestStack_MembersVerdicts(t *testing.T) {
	t.Parallel()
	s := &stack{}
	st := serve(t, s)
	is := func(name string, want State, word string) {
		t.Helper()
		if got := st.Members(t.Context()); got.State != want || !strings.Contains(got.Why, word) {
			t.Errorf("%s: %+v, want %d %q", name, got, want, word)
		}
	}
	is("no view yet", Unknown, "no view")
	s.corosync.View = view(1, 2)
	is("member", Healthy, "")
	s.corosync.View.Stale = true
	is("stalled", Unhealthy, "stalled")
	s.corosync.View = view(1)
	is("alone of three", Healthy, "")
	s.corosync.View.TwoNode = true
	is("alone of two that were together", Unhealthy, "peer of this two-node cluster is gone")
	if got := NewStack(paths.Dirs{Run: t.TempDir()}).Members(t.Context()); got.State != Unknown || !strings.Contains(got.Why, "not running") {
		t.Errorf("no corosyncd: %+v", got)
	}
}

func TestStack_OneOfTwoLivesOnWhenTheOtherIsKnownToBeDown(t *testing.T) {
	t.Parallel()
	fence := func(device, state string, i api.Incarnation) []api.FenceEvent {
		return []api.FenceEvent{{Action: "reboot", State: state, Incarnation: i, Result: api.FenceResult{Device: device}}}
	}
	for name, c := range map[string]struct {
		how    api.Departure
		flag   string
		fences []api.FenceEvent
		want   State
	}{
		"clean shutdown":            {api.DepartureLeft, "WaitForAll", nil, Healthy},
		"without wait_for_all":      {api.DepartureLeft, "", nil, Unhealthy},
		"lost":                      {api.DepartureLost, "WaitForAll", nil, Unhealthy},
		"fenced":                    {api.DepartureLost, "WaitForAll", fence("power", api.FenceDone, 7), Healthy},
		"fence in progress":         {api.DepartureLost, "WaitForAll", fence("power", api.FenceExecuting, 7), Unhealthy},
		"fenced before its restart": {api.DepartureLost, "WaitForAll", fence("power", api.FenceDone, 6), Unhealthy},
		"watchdog assumed":          {api.DepartureLost, "WaitForAll", fence("watchdog", api.FenceDone, 7), Unhealthy},
	} {
		v := view(1)
		v.TwoNode, v.Quorum.Flags = true, []string{c.flag}
		v.Departed = []api.Departed{{ID: 2, Name: "n2", Incarnation: 7, How: c.how}}
		st := serve(t, &stack{corosync: api.CorosyncStatus{View: v}, fences: c.fences})
		st.togetherOnce = true
		if got := st.Members(t.Context()); got.State != c.want {
			t.Errorf("%s: %+v, want %d", name, got, c.want)
		}
	}
}

func TestStack_ManagerVerdicts(t *testing.T) {
	t.Parallel()
	lost := view(1)
	lost.Quorum = api.Quorum{Reason: "1 of 3 votes, 2 needed"}
	good := view(1, 2)
	policy := func(p string) string {
		return `<crm_config><cluster_property_set id="s"><nvpair id="p" name="no-quorum-policy" value="` + p + `"/></cluster_property_set></crm_config>`
	}
	for _, c := range []struct {
		name   string
		disks  bool
		before bool // was quorate once
		view   api.View
		config string
		want   State
		word   string
	}{
		{"quorate", false, false, good, "", Healthy, ""},
		{"no quorum with disks", true, true, lost, "", Unhealthy, "1 of 3 votes"},
		{"never had quorum", false, false, lost, "", Healthy, ""},
		{"quorum lost, stop", false, true, lost, policy("stop"), Unknown, "no quorum"},
		{"quorum lost, default", false, true, lost, "<crm_config/>", Unknown, "no quorum"},
		{"quorum lost, suicide", false, true, lost, policy("suicide"), Unhealthy, "suicide"},
		{"quorum lost, fence", false, true, lost, policy("Fence"), Unhealthy, "fence"},
	} {
		t.Run(c.name, func(t *testing.T) {
			// This crmd names no DC, as during an election, and still has an old view, as when its loop hangs.
			st := serve(t, &stack{corosync: api.CorosyncStatus{View: c.view}, crm: api.CRMStatus{View: good},
				config: c.config})
			st.Disks, st.quorateOnce, st.Watchdog = c.disks, c.before, 5*time.Second
			if got := st.Manager(t.Context()); got.State != c.want || !strings.Contains(got.Why, c.word) {
				t.Errorf("%+v, want %d %q", got, c.want, c.word)
			}
		})
	}
}

func TestStack_WaitsForTheQuorumDeviceWhileThatAnswers(t *testing.T) {
	t.Parallel()
	v := view(1)
	v.Stale, v.Quorum.Undecided = true, true
	st := serve(t, &stack{corosync: api.CorosyncStatus{View: v, QuorumAge: 700}})
	if got := st.Members(t.Context()); got.State != Healthy {
		t.Errorf("membership: %+v", got)
	}
	if got := st.Manager(t.Context()); got.State != Healthy || got.Age != 700*time.Millisecond {
		t.Errorf("quorum: %+v", got)
	}
}

func TestStack_ResumesOnlyOnANodeThatHasJoined(t *testing.T) {
	t.Parallel()
	st := serve(t, &stack{})
	if st.Resume() || st.Manager(t.Context()).State != Healthy {
		t.Error("a node that crmd has not run on needs quorum")
	}
	if err := os.WriteFile(st.joined, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !st.Resume() || st.Manager(t.Context()).State != Unknown {
		t.Error("a node that may run resources does not need quorum")
	}
}

// A member whose disks are lost goes on because its cluster is healthy. When that very cluster has it fenced by a message
// that it cannot read, the others count on its end.
func TestStack_AMemberThatIsBeingFencedIsNotHealthy(t *testing.T) {
	t.Parallel()
	v := view(1, 2)
	v.Members[0].Incarnation = 7
	pending := api.FenceEvent{Target: "n1", Action: "reboot", State: api.FenceExecuting, Incarnation: 7}
	for name, c := range map[string]struct {
		change func(*api.FenceEvent)
		want   State
	}{
		"now":                       {func(*api.FenceEvent) {}, Unhealthy},
		"in an unknown incarnation": {func(e *api.FenceEvent) { e.Incarnation = 0 }, Unhealthy},
		"in an earlier incarnation": {func(e *api.FenceEvent) { e.Incarnation = 6 }, Healthy},
		"and that is over":          {func(e *api.FenceEvent) { e.State = api.FenceFailed }, Healthy},
		"unfenced":                  {func(e *api.FenceEvent) { e.Action = "on" }, Healthy},
	} {
		e := pending
		c.change(&e)
		st := serve(t, &stack{corosync: api.CorosyncStatus{View: v}, crm: api.CRMStatus{Node: "n1", View: v},
			fences: []api.FenceEvent{e}})
		if got := st.Manager(t.Context()); got.State != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestStack_ANodeThatHasLeftInOrderIsNotTakenForFailed(t *testing.T) {
	t.Parallel()
	dirs := paths.Dirs{Run: t.TempDir()}
	st := NewStack(dirs)
	defer st.Close()
	if got := st.Manager(t.Context()); got.State != Unknown {
		t.Errorf("no crmd: %+v", got)
	}
	if err := os.WriteFile(dirs.Left(), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := st.Manager(t.Context()); got.State != Gone {
		t.Errorf("no crmd after it has left: %+v", got)
	}
}
