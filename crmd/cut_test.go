package crmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
)

func (n *testNode) setOption(name, value string) {
	n.c.t.Helper()
	if _, err := n.cib(api.CIBRequest{Op: "modify", Section: "crm_config", AllowCreate: true, Client: "test",
		Input: `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o-` + name + `" name="` + name + `" value="` + value + `"/></cluster_property_set></crm_config>`}); err != nil {
		n.c.t.Fatal(err)
	}
}

// together waits until one node leads all of them again.
func (c *testCluster) together() {
	c.t.Helper()
	c.until("one DC leads every node", func() bool {
		leaders := 0
		for _, n := range c.nodes {
			if n.d.snaps.load().leads {
				leaders++
			}
		}
		dc := c.dc()
		if leaders != 1 {
			return false
		}
		s := dc.status()
		for _, n := range c.nodes {
			if n.d.snaps.load().obeys != dc.name {
				return false
			}
		}
		return s.State == "S_IDLE" && !s.Acting && len(s.Unreachable) == 0
	})
}

// After a short cut of every link each node has obeyed itself. The DC had them fenced because they refused it.
func TestCluster_NodesThatMeetAgainAreNotFenced(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.schedule = planner.Schedule
	c.up()
	if _, err := c.node("n1").cib(api.CIBRequest{Op: "replace", Section: "resources", Client: "test",
		Input: `<resources><primitive id="power" class="stonith" type="fence_dummy"/></resources>`}); err != nil {
		t.Fatal(err)
	}
	c.together()
	for _, n := range c.nodes {
		c.views(n.name)
	}
	time.Sleep(1500 * time.Millisecond) // raft's leader keeps its office, or has to be elected again
	c.views("n1", "n2", "n3")
	c.together()
	for _, n := range c.nodes {
		n.mu.Lock()
		if len(n.fenced) != 0 {
			t.Errorf("%s had %v fenced", n.name, n.fenced)
		}
		n.mu.Unlock()
	}
}

// n3 was alone for a moment that the others have not noticed, and obeys itself since: the DC thought that it still had it.
func TestCluster_NodeThatWasAloneUnnoticedTakesPartAgain(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.schedule = planner.Schedule
	c.up()
	c.together()
	c.views("n3")
	c.until("n3 leads itself", func() bool { return c.node("n3").d.snaps.load().leads })
	c.views("n1", "n2", "n3")
	c.together()
}

// Without fencing a node that was cut off comes back in the same incarnation.
func TestCluster_NodeThatWasCutOffTakesPartAgain(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.schedule = planner.Schedule
	c.up()
	c.node("n1").setOption("stonith-enabled", "false")
	c.together()
	c.views("n1", "n2")
	c.views("n3")
	time.Sleep(1500 * time.Millisecond)
	c.views("n1", "n2", "n3")
	c.together()
}

// connected sets pingd on every node, as their ping agents do. The function that it returns reports whether every node knows all values.
func (c *testCluster) connected() func() bool {
	c.t.Helper()
	for _, n := range c.nodes {
		set := api.AttrUpdate{Op: "update", Name: "pingd", Value: "1000", Dampen: -1}
		if err := n.client.Call(c.t.Context(), "POST", api.PathAttrs, set, nil); err != nil {
			c.t.Fatal(err)
		}
	}
	return func() bool {
		for _, n := range c.nodes {
			var values []api.AttrValue
			err := n.client.Call(c.t.Context(), "GET", api.PathAttrs+"?name=pingd", nil, &values)
			out, queried := n.cib(api.CIBRequest{Op: "query", XPath: "//transient_attributes//nvpair[@name='pingd']"})
			if err != nil || len(values) != len(c.nodes) || queried != nil || strings.Count(out.XML, `value="1000"`) != len(c.nodes) {
				return false
			}
		}
		return true
	}
}

// A switch restarts. The ping agents see no change, so that nobody but the nodes themselves can repeat what they have set.
func TestCluster_AttributesAreThereAfterACut(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.schedule = planner.Schedule
	c.up()
	everywhere := c.connected()
	c.until("every node knows three values", everywhere)
	for _, n := range c.nodes {
		c.views(n.name)
	}
	c.until("everybody leads itself", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *testNode) bool { return !n.d.snaps.load().leads })
	})
	c.views("n1", "n2", "n3")
	c.together()
	c.until("every node knows them again", everywhere)
}

// An upgrade restarts the crmd of all nodes at once. Nobody else knows the promotion scores, and without them a database would
// be demoted.
func TestCluster_AttributesAreThereAfterARestartOfAll(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.schedule = planner.Schedule
	c.up()
	everywhere := c.connected()
	c.until("every node knows two values", everywhere)
	for _, n := range c.nodes {
		n.kill()
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.until("every node knows them again", everywhere)
}

// The crmd of the DC restarts, and its node leads again, because the other one has no majority. It has forgotten everything.
func TestCluster_AttributesAreThereAfterARestartOfTheDC(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.schedule = planner.Schedule
	c.up()
	everywhere := c.connected()
	c.until("every node knows two values", everywhere)
	dc := c.dc()
	dc.kill()
	dc.start()
	c.until("one of them leads again", func() bool {
		dc := c.dc()
		return dc != nil && dc.status().State == "S_IDLE" && !dc.status().Acting && len(dc.status().Unreachable) == 0
	})
	c.until("every node knows them again", everywhere)
}

// booth does not repeat a revocation for which crm_ticket could not read the CIB.
func TestCluster_FirstQueryAfterARestartHasTheCIB(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n := c.node("n1")
	c.until("there is a CIB", func() bool { _, err := n.cib(api.CIBRequest{Op: "query"}); return err == nil })
	for range 20 {
		n.kill()
		n.start()
		if _, err := n.cib(api.CIBRequest{Op: "query"}); err != nil {
			t.Fatal(err)
		}
	}
}
