package attribute

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// node is a member that watches n3 come and go.
type node struct {
	*Machine
	cluster *fixture.Cluster
}

func newNode(name string) node {
	c := fixture.New()
	c.Node = name
	return node{New(c.State, c.Incarnations, c.Members), c}
}

func (n node) changeView(change func(*api.View)) {
	old := n.cluster.View
	old.Members = slices.Clone(old.Members)
	change(&n.cluster.View)
	n.Step(fixture.Now, ViewChanged{Old: old})
}

func (n node) takeFirstView() { n.Step(fixture.Now, ViewChanged{}) }
func (n node) loseN3()        { n.changeView(func(*api.View) { n.cluster.LoseLast() }) }

func (n node) admitN3(i api.Incarnation) {
	n.changeView(func(v *api.View) {
		v.Members, v.Departed = append(v.Members[:2], api.Member{ID: 3, Name: "n3", Incarnation: i}), nil
	})
}

// requestShutdown sets the attribute of n3, and returns the broadcast.
func (n node) requestShutdown() []attrs.Entry {
	update := api.AttrUpdate{Op: "update", Name: "shutdown", Node: "n3", Value: "1"}
	return n.Step(fixture.Now, Request{Update: update})[0].(Share).Entries
}

func (n node) receive(entries []attrs.Entry) { n.Step(fixture.Now, Received{entries}) }

func TestLateEntry_AppliesOnlyToItsIncarnation(t *testing.T) {
	for _, c := range []struct {
		name string
		run  func(n1, n2, n3 node)
		kept bool
	}{
		{"while the node is down", func(n1, _, n3 node) {
			n1.loseN3()
			n1.receive(n3.requestShutdown())
			n1.admitN3(2)
		}, false},
		{"from a third node after the restart", func(n1, n2, _ node) {
			n1.loseN3()
			n1.admitN3(2)
			n1.receive(n2.requestShutdown())
		}, false},
		{"before the first view", func(n1, n2, _ node) {
			n1.receive(n2.requestShutdown())
			n1.cluster.LoseLast()
			n1.takeFirstView()
			n1.admitN3(2)
		}, false},
		{"before the view that ends a partition", func(n1, _, n3 node) {
			n1.loseN3()
			n1.receive(n3.requestShutdown())
			n1.admitN3(1)
		}, true},
		{"from the next incarnation before its view", func(n1, _, n3 node) {
			n1.loseN3()
			n3.admitN3(2)
			n1.receive(n3.requestShutdown())
			n1.admitN3(2)
		}, true},
		{"resent by a crmd that has outlasted its corosyncd", func(n1, _, n3 node) {
			n3.requestShutdown()
			n1.loseN3()
			n1.admitN3(2)
			n3.admitN3(2)
			n1.receive(n3.Store.Own())
		}, true},
		{"before a restart of corosyncd", func(n1, _, n3 node) {
			n1.receive(n3.requestShutdown())
			n1.admitN3(2)
		}, true},
		{"before a restart of corosyncd, and then of crmd", func(n1, _, n3 node) {
			n1.receive(n3.requestShutdown())
			n1.admitN3(2)
			n3.admitN3(2)
			n1.Step(fixture.Now, Joined{Node: "n3", Entries: n3.Store.Own()})
		}, true},
		{"before a reset within the token", func(n1, _, n3 node) {
			n1.receive(n3.requestShutdown())
			n1.admitN3(2)
			n1.Step(fixture.Now, Joined{Node: "n3"})
		}, false},
		{"from an older version", func(n1, _, n3 node) {
			n1.takeFirstView()
			request := n3.requestShutdown()
			request[0].Incarnation = 0
			n1.Step(fixture.Now, Joined{Node: "n3", Entries: request})
		}, true},
		{"saved by the crmd before a restart of all daemons", func(n1, _, n3 node) {
			restarted := newNode("n3")
			restarted.receive(n3.requestShutdown())
			restarted.admitN3(2)
			n1.admitN3(2)
			n1.Step(fixture.Now, Joined{Node: "n3", Entries: restarted.Store.Own()})
		}, false},
		{"before a shutdown and start that no view has shown", func(n1, _, n3 node) {
			n1.receive(n3.requestShutdown())
			n1.cluster.EditStatus("n3").Update(livestatus.State{Expected: livestatus.Down})
			n1.admitN3(2)
		}, false},
		{"late from an older version, and then upgraded", func(n1, _, n3 node) {
			request := n3.requestShutdown()
			request[0].Incarnation = 0
			n1.loseN3()
			n1.receive(request)
			n1.admitN3(2)
			initial := attrs.NewInitialEntries(fixture.Now.Add(time.Second), "n3")
			n1.Step(fixture.Now, Joined{Node: "n3", Entries: initial})
		}, false},
		{"by a peer whose clock is behind that of the node's start", func(n1, _, _ node) {
			initial := attrs.NewInitialEntries(fixture.Now.Add(time.Hour), "n3")
			n1.receive(initial)
			n1.requestShutdown()
			n1.Step(fixture.Now, Joined{Node: "n3", Entries: initial})
		}, true},
		{"set for an offline node", func(n1, n2, _ node) {
			n1.loseN3()
			n2.loseN3()
			n1.receive(n2.requestShutdown())
		}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n1, n2, n3 := newNode("n1"), newNode("n2"), newNode("n3")
			n2.takeFirstView()
			n3.takeFirstView()
			c.run(n1, n2, n3)
			if _, kept := n1.Store.Get("shutdown", "n3"); kept != c.kept {
				t.Errorf("n1 has the attribute: %v, want %v", kept, c.kept)
			}
		})
	}
}

func TestRestart_EndsTheAttributesOnlyAfterAReboot(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after uint32
		kept          bool
	}{
		{"a reboot", 7, 8, false},
		{"a restart of corosyncd", 7, 7, true},
		{"an upgrade from a version without boot IDs", 0, 7, true},
		{"a downgrade to one", 7, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n1, n3 := newNode("n1"), newNode("n3")
			n1.cluster.View.Members[2].Boot = c.before
			n1.takeFirstView()
			n1.Step(fixture.Now, Request{Update: api.AttrUpdate{Op: "update", Name: "old", Node: "n3", Value: "1"}})
			n3.admitN3(2)
			update := api.AttrUpdate{Op: "update", Name: "new", Value: "1"}
			n1.receive(n3.Step(fixture.Now, Request{Update: update})[0].(Share).Entries)

			n1.changeView(func(v *api.View) { v.Members[2].Incarnation, v.Members[2].Boot = 2, c.after })
			if _, kept := n1.Store.Get("old", "n3"); kept != c.kept {
				t.Errorf("n1 has the old attribute: %v, want %v", kept, c.kept)
			}
			if _, kept := n1.Store.Get("new", "n3"); !kept {
				t.Error("n1 has deleted an attribute that arrived before the view of its incarnation")
			}
		})
	}
}

func TestNewDC_DropsMirroredAttributesOfAnEarlierIncarnation(t *testing.T) {
	n1 := newNode("n1")
	n1.takeFirstView()
	n1.loseN3()
	n1.admitN3(2)
	n1.Step(fixture.Now, Request{Update: api.AttrUpdate{Op: "update", Name: "pingd", Node: "n3", Value: "1"}})
	for _, name := range []string{"n2", "n3"} { // a mirror from before the restart
		n1.cluster.EditStatus(name).SetAttribute("", "shutdown", "1")
	}
	n1.Step(fixture.Now, Writer{Leads: true})
	for name, want := range map[string]map[string]string{"n2": {"shutdown": "1"}, "n3": {"pingd": "1"}} {
		if got := n1.cluster.StatusOf(name).Attributes(); !maps.Equal(got, want) {
			t.Errorf("%s has the attributes %v, want %v", name, got, want)
		}
	}
}
