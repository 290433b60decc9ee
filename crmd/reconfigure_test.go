package crmd

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// withOption is a configuration with one cluster option more.
func withOption(t *testing.T, n *testNode, name, value string) *api.CIBRequest {
	t.Helper()
	doc := n.d.snaps.doc()
	set := cibxml.New("cluster_property_set", "id", "set-"+name).Append(cibxml.New("nvpair", "id", "nv-"+name, "name", name, "value", value))
	conf := doc.Child("configuration")
	crm := conf.Child("crm_config")
	next := conf.WithChild(crm, crm.WithChildren(append(append([]*cibxml.Element{}, crm.Children...), set)))
	return &api.CIBRequest{Op: "replace", Section: "configuration", Input: next.Compact()}
}

// has says which of the options and whether the text is in force on a node.
func (n *testNode) has(option, text string) (cib, file bool) {
	return strings.Contains(n.d.snaps.doc().Compact(), `"nv-`+option+`"`), strings.Contains(n.d.store.File().Text, text)
}

func (n *testNode) apply(cib *api.CIBRequest, text string, within time.Duration) (reply api.ApplyReply, err error) {
	n.c.t.Helper()
	n.c.until("there is a cluster file", func() bool { return n.d.store.File().Text != "" })
	f := n.d.store.File()
	in := api.ApplyRequest{CIB: cib, File: api.ClusterFile{Text: f.Text + text, Base: f.Version}, ConfirmWithin: within.Milliseconds()}
	err = n.client.Call(n.c.t.Context(), "POST", api.PathApply, in, &reply)
	return reply, err
}

func TestApply_ChangesBothOrNothing(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	n := c.node("n2")
	if _, err := n.apply(withOption(t, n, "one", "1"), "\n# one\n", 0); err != nil {
		t.Fatal(err)
	}
	if cib, file := n.has("one", "# one"); !cib || !file {
		t.Errorf("after a change: CIB %t, file %t", cib, file)
	}
	old := withOption(t, n, "two", "2")
	old.Base = "0.1.0"
	if _, err := n.apply(old, "\n# two\n", 0); err == nil {
		t.Error("a CIB that is out of date was accepted")
	}
	in := api.ApplyRequest{CIB: withOption(t, n, "two", "2"), File: api.ClusterFile{Text: n.d.store.File().Text + "\n# two\n", Base: 1}}
	if err := n.client.Call(t.Context(), "POST", api.PathApply, in, nil); err == nil {
		t.Error("a file that is out of date was accepted")
	}
	if cib, file := n.has("two", "# two"); cib || file {
		t.Errorf("after refused changes: CIB %t, file %t", cib, file)
	}
}

func TestApply_IsTakenBackWhenNobodyConfirms(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.up()
	n := c.node("n2")
	if _, err := n.apply(withOption(t, n, "kept", "1"), "\n# kept\n", time.Hour); err != nil {
		t.Fatal(err)
	}
	c.until("every node says that it waits", func() bool {
		for _, n := range c.nodes {
			if n.status().Unconfirmed == nil {
				return false
			}
		}
		return true
	})
	if _, err := n.apply(nil, "\n# more\n", 0); err == nil || !strings.Contains(err.Error(), "awaits confirmation") {
		t.Errorf("another change meanwhile: %v", err)
	}
	if err := n.client.Call(t.Context(), "PUT", api.PathApply, nil, nil); err != nil {
		t.Fatal(err)
	}
	if err := n.client.Call(t.Context(), "PUT", api.PathApply, nil, nil); err == nil {
		t.Error("it was confirmed twice")
	}
	c.until("nothing waits", func() bool { return n.status().Unconfirmed == nil })

	// The node that leads is lost before the time has come, and somebody else changes something meanwhile.
	reply, err := n.apply(withOption(t, n, "trial", "1"), "\n# trial\n", 6*time.Second)
	if err != nil || reply.Unconfirmed == nil {
		t.Fatal(err, reply)
	}
	if err := n.client.Call(t.Context(), "POST", api.PathCIB, withOption(t, n, "theirs", "1"), nil); err != nil {
		t.Fatal(err)
	}
	dc := c.dc()
	if err := n.client.Call(t.Context(), "POST", api.PathTransfer+"?node="+map[bool]string{true: "n1", false: "n3"}[dc.name == "n3"], nil, nil); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.nodes {
		c.until("rolling it back", func() bool {
			cib, file := n.has("trial", "# trial")
			return n.status().Unconfirmed == nil && !cib && !file
		})
		if cib, file := n.has("kept", "# kept"); !cib || !file {
			t.Errorf("%s: what was confirmed: CIB %t, file %t", n.name, cib, file)
		}
		if cib, _ := n.has("theirs", ""); !cib {
			t.Errorf("%s has lost what somebody else has changed meanwhile", n.name)
		}
	}
	if early := time.Until(time.UnixMilli(reply.Unconfirmed.Until)); early > 0 {
		t.Errorf("it was taken back %s before its time", early)
	}
}

func TestApply_IsTakenBackOnDemand(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n := c.node("n1")
	if _, err := n.apply(withOption(t, n, "trial", "1"), "\n# trial\n", time.Hour); err != nil {
		t.Fatal(err)
	}
	n.kill()
	n.start()
	c.until("it waits after a restart too", func() bool { return n.status().Unconfirmed != nil && c.dc() != nil })
	if err := n.client.Call(t.Context(), "DELETE", api.PathApply, nil, nil); err != nil {
		t.Fatal(err)
	}
	if cib, file := n.has("trial", "# trial"); cib || file {
		t.Errorf("CIB %t, file %t", cib, file)
	}
}

// A node that is down comes back with the version that it had, and could not read the log after a change in one step.
func TestApply_MindsNodesThatMayComeBackWithAnOlderVersion(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.up()
	n := c.node("n1")
	c.until("n1 knows what the others can", func() bool { return n.d.abilities.know("n2") && n.d.abilities.know("n3") })
	n.kill()
	n.start()
	if !n.d.abilities.know("n3") {
		t.Error("n1 has forgotten over a restart what n3 can")
	}
	c.until("n1 leads", func() bool {
		_ = n.client.Call(t.Context(), "POST", api.PathTransfer+"?node=n1", nil, nil)
		dc := c.dc()
		return dc != nil && dc.name == "n1"
	})
	c.node("n3").powerOff()
	c.views("n1", "n2")
	c.until("a trial begins although a node is down that knows of trials", func() bool {
		_, err := n.apply(withOption(t, n, "one", "1"), "\n# one\n", time.Hour)
		if err != nil {
			t.Log(err) // until the others have agreed on who leads
		}
		return err == nil
	})
	if err := n.client.Call(t.Context(), "PUT", api.PathApply, nil, nil); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"n1", "n2"} { // either may be the DC by now
		known := &c.node(name).d.abilities
		known.mu.Lock()
		known.note("n3", protocolFirst) // as if it had been an older one
		known.mu.Unlock()
	}
	if _, err := n.apply(withOption(t, n, "two", "2"), "\n# two\n", time.Hour); err == nil || !strings.Contains(err.Error(), "upgrade or start n3 first") {
		t.Errorf("a trial with an older node down: %v", err)
	}
	before := n.d.store.Content().Index
	if _, err := n.apply(withOption(t, n, "two", "2"), "\n# two\n", 0); err != nil {
		t.Fatal(err)
	}
	if cib, file := n.has("two", "# two"); !cib || !file {
		t.Errorf("CIB %t, file %t", cib, file)
	}
	if made := n.d.store.Content().Index - before; made < 2 {
		t.Errorf("file and configuration were changed by %d entry of the log, which n3 could not read", made)
	}
}
