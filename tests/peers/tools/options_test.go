package tools

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// TestDescriptions_HaveTheOptionsOfPacemakers compares what the daemons' names say of options: the same names,
// types, defaults and words to choose from, in other words.
func TestDescriptions_HaveTheOptionsOfPacemakers(t *testing.T) {
	const daemons = "/usr/lib/pacemaker"
	if _, err := os.Stat(filepath.Join(daemons, "pacemaker-controld")); err != nil {
		t.Skip("Pacemaker's daemons are not installed in " + daemons)
	}
	ours := build(t)
	for _, name := range []string{"pacemaker-based", "pacemaker-controld", "pacemaker-fenced", "pacemaker-schedulerd"} {
		theirs := parameters(t, exec.Command(filepath.Join(daemons, name), "metadata"))
		if !theirs.known {
			t.Skipf("%s is not Pacemaker's", name)
		}
		theirs.addNewer()
		mine := parameters(t, exec.Command(filepath.Join(ours, "holdfast-tools"), name, "metadata"))
		if d := cmp.Diff(theirs.list, mine.list); d != "" {
			t.Errorf("%s (-Pacemaker +Holdfast)\n%s", name, d)
		}
		if d := cmp.Diff(theirs.order, mine.order); d != "" {
			t.Errorf("%s: another order (-Pacemaker +Holdfast)\n%s", name, d)
		}
	}
}

// described are the parameters of an XML description.
type described struct {
	known bool
	list  map[string]string // type, default and words by name
	order []string
}

// addNewer adds what Pacemaker has gained since 2.1.5.
func (d *described) addNewer() {
	if _, ok := d.list["no-quorum-policy"]; ok {
		d.list["no-quorum-policy"] += " fence"
	}
	if at := slices.Index(d.order, "cluster-delay"); at >= 0 {
		d.order = slices.Insert(d.order, at, "node-pending-timeout", "fence-remote-without-quorum")
		d.list["node-pending-timeout"], d.list["fence-remote-without-quorum"] = "time 0", "boolean false"
	}
}

func parameters(t *testing.T, cmd *exec.Cmd) described {
	t.Helper()
	raw, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v", cmd.Args, err)
	}
	doc, err := cibxml.ParseText(string(raw))
	if err != nil {
		t.Fatalf("%v: %v", cmd.Args, err)
	}
	d := described{known: len(raw) > 1000, list: map[string]string{}}
	for p := range doc.Child("parameters").Tags("parameter") {
		d.order = append(d.order, p.Get("name"))
		c := p.Child("content")
		text := c.Get("type") + " " + c.Get("default")
		switch p.Get("name") {
		case "dc-version", "pcmk_host_check", "fence-reaction":
			d.list[p.Get("name")] = "" // ours says more, or does not claim a default that is none
			continue
		}
		for o := range c.Tags("option") {
			text += " " + o.Get("value")
		}
		d.list[p.Get("name")] = text
	}
	return d
}
