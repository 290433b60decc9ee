package crmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// put replaces the cluster file.
func (n *testNode) put(text string) error {
	n.c.t.Helper()
	var have api.ClusterFile
	n.c.until("there is a cluster file", func() bool {
		return n.client.Call(n.c.t.Context(), "GET", api.PathFile, nil, &have) == nil && have.Text != ""
	})
	return n.client.Call(n.c.t.Context(), "PUT", api.PathFile, api.ClusterFile{Text: have.Text + text, Base: have.Version}, nil)
}

func TestFile_DisksAreProbedAsSoonAsTheFileSaysSo(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n, dir := c.node("n1"), t.TempDir()
	if err := n.put(fmt.Sprintf("\n[vitals]\ndisks = [%q]\ndisk_every = \"1s\"\n", dir)); err != nil {
		t.Fatal(err)
	}
	c.until("the disk is probed", func() bool {
		v := n.d.observer.Last()
		return v != nil && slices.ContainsFunc(v.Disks, func(d api.DiskVitals) bool { return d.Path == dir && d.State == api.DiskOK })
	})
}

// corosyncd refuses a file as long as it has a member that is not in it. Without another try it would keep the old file until the
// next change, and count with other votes than the rest of the cluster.
func TestFile_CorosyncdIsAskedAgainWhenItRefuses(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n := c.node("n1")
	n.mu.Lock()
	n.unready = n.reloads + 2
	n.mu.Unlock()
	if err := n.put("\n# moved\n"); err != nil {
		t.Fatal(err)
	}
	c.until("corosyncd has read the file", func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.reloads > n.unready
	})
}

// Whatever else the loop does meanwhile, it never sees a new file with the throttle of the old one. The administrator may have
// changed the node's own file before he applied it.
func TestFile_ComesIntoEffectWithItsThrottle(t *testing.T) {
	text := func(limit int) string {
		return fmt.Sprintf("[cluster]\nname = \"c\"\n[[node]]\nname = \"n1\"\nid = 1\nlinks = [\"127.0.0.1\"]\nthrottle = { node_action_limit = %d }\n", limit)
	}
	for where, there := range map[string]string{"changed elsewhere": text(3), "changed in its place": text(7)} {
		old, err := readFile("cluster.toml", []byte(text(3)))
		if err != nil {
			t.Fatal(err)
		}
		calls := loop.New(8, errors.New("over"))
		m := controller.New(controller.Config{Node: "n1", Throttle: old.throttles()})
		c := clusterFile{path: filepath.Join(t.TempDir(), "cluster.toml"), node: "n1", log: slog.New(slog.DiscardHandler),
			corosync: ipc.NewClient(filepath.Join(t.TempDir(), "nobody")),
			control:  &control{calls: calls, machine: m, perform: func(time.Time, controller.Output) {}, decided: func(time.Time) {}}}
		if err := os.WriteFile(c.path, []byte(there), 0o600); err != nil {
			t.Fatal(err)
		}
		c.now.Store(old)
		limits := func() [2]int {
			return [2]int{c.load().watch.NodeThrottle["n1"].NodeActionLimit, m.ThrottleOf("n1").NodeActionLimit}
		}
		c.take(t.Context(), content.File{Version: 2, Text: text(7)})
		if got := limits(); got != [2]int{3, 3} {
			t.Errorf("%s: before the loop has taken it, file and throttle say %v", where, got)
		}
		ctx, cancel := context.WithCancel(t.Context())
		calls.Post(func(time.Time) {}) // else Run waits where nothing was taken
		calls.Run(ctx, loop.Owner{After: cancel})
		if got := limits(); got != [2]int{7, 7} {
			t.Errorf("%s: afterwards, file and throttle say %v", where, got)
		}
	}
}

// A token that has become longer while crmd runs: corosyncd's signs of life come as seldom as its heartbeats.
func TestStill_TheTokenInForceCounts(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n := c.node("n1")
	n.mu.Lock()
	n.view.Token, n.view.TokenInterval = time.Hour.Milliseconds(), time.Minute.Milliseconds()
	close(n.news)
	n.news = make(chan struct{})
	n.mu.Unlock()
	c.until("crmd has heard of the longer token", func() bool { return n.status().View.Token == time.Hour.Milliseconds() })
	n.hang(true)
	for end := time.Now().Add(2500 * time.Millisecond); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if n.status().View.Stale {
			t.Fatal("a silence that is shorter than the token made the view stale")
		}
	}
}

func TestFile_RefusesWhatCannotComeIntoEffect(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	n := c.node("n2")
	var have api.ClusterFile
	c.until("there is a cluster file", func() bool {
		return n.client.Call(t.Context(), "GET", api.PathFile, nil, &have) == nil && have.Text != ""
	})
	for _, x := range []struct{ name, old, new, want string }{
		{"the name of a running node", `name = "n2"`, `name = "n9"`, "node n2 is missing from the file but is still a member"},
		{"a port", `[cluster]`, "[cluster]\nport = 9999", "cluster.port: nodes with different ports cannot communicate"},
		{"a section that only crmd reads", `[cluster]`, "[vitals]\ndisks = [\"srv\"]\n[cluster]", "vitals.disks: \"srv\" must be the absolute path"},
		{"the cluster's name", `name = "test"`, `name = "best"`, "cluster.name: the name of cluster test cannot be changed"},
	} {
		text := strings.Replace(have.Text, x.old, x.new, 1)
		if text == have.Text {
			t.Fatalf("%s: nothing to change in\n%s", x.name, text)
		}
		for what, err := range map[string]error{
			"put":   n.client.Call(t.Context(), "PUT", api.PathFile, api.ClusterFile{Text: text, Base: have.Version}, nil),
			"apply": n.client.Call(t.Context(), "POST", api.PathApply, api.ApplyRequest{File: api.ClusterFile{Text: text}}, nil),
		} {
			if err == nil || !strings.Contains(err.Error(), x.want) {
				t.Errorf("%s, %s: %v", what, x.name, err)
			}
		}
	}
	if err := n.put("\n# moved\n"); err != nil {
		t.Errorf("a change that harms nobody: %v", err)
	}
}

// Ports change in the files of nodes that are stopped, and the cluster must not bring the old ones back.
func TestFile_PortsOfStoppedNodesAreTakenOver(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	c.until("there is a cluster file", func() bool { return c.node("n2").d.store.File().Text != "" })
	for _, n := range c.nodes {
		n.kill()
		text, err := os.ReadFile(n.dirs.ClusterFile())
		if err == nil {
			err = os.WriteFile(n.dirs.ClusterFile(), []byte(strings.Replace(string(text), "[cluster]", "[cluster]\nfenced_port = 5999", 1)), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c.up()
	for _, n := range c.nodes {
		c.until("the cluster has the new port", func() bool { return strings.Contains(n.d.store.File().Text, "fenced_port = 5999") })
		text, err := os.ReadFile(n.dirs.ClusterFile())
		if err != nil || !strings.Contains(string(text), "fenced_port = 5999") {
			t.Errorf("the file of %s is %s, %v", n.name, text, err)
		}
	}
}

func TestFile_AnInvalidEditDoesNotPreventARestart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.up()
	n := c.node("n1")
	path := n.d.cfg.Dirs.ClusterFile()
	read := func(suffix string) string {
		text, _ := os.ReadFile(path + suffix)
		return string(text)
	}
	if err := n.put("\n# applied\n"); err != nil {
		t.Fatal(err)
	}
	c.until("there is a copy", func() bool { return strings.HasSuffix(read(paths.LastGoodSuffix), "# applied\n") })
	if text := read(paths.UnappliedSuffix); text != "" {
		t.Errorf("an outdated file was saved as an edit: %s", text)
	}
	good := read("")
	for _, mistake := range []string{"token =\n", "[throttle]\nnode_action_limit = \"many\"\n"} {
		n.kill()
		if err := os.WriteFile(path, []byte(good+mistake), 0o640); err != nil {
			t.Fatal(err)
		}
		n.start()
		c.views("n1")
		c.until("the file is restored", func() bool { return read("") == good })
		if got := read(paths.UnappliedSuffix); got != good+mistake {
			t.Errorf("the edit was lost; got %q", got)
		}
	}
}
