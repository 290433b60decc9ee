package attr

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// values are the transient attributes of a cluster whose node n1 answers.
var values = []api.AttrValue{{Name: "flag", Node: "n1", Value: "1"}, {Name: "flag", Node: "n2", Value: "0"},
	{Name: "fail-count-db#monitor_10000", Node: "n2", Value: "4"}, {Name: "only", Node: "n1", Value: "x"}}

func crmd(t *testing.T, dirs paths.Dirs) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+api.PathCRMStatus, func(w http.ResponseWriter, _ *http.Request) {
		ipc.Reply(w, api.CRMStatus{Node: "n1", View: api.View{Nodes: []api.ConfiguredNode{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}}}})
	})
	mux.HandleFunc("POST "+api.PathCIB, func(w http.ResponseWriter, _ *http.Request) {
		ipc.Reply(w, api.CIBReply{Version: "0.1.0", XML: "<xpath-query/>"})
	})
	mux.HandleFunc("GET "+api.PathAttrs, func(w http.ResponseWriter, r *http.Request) {
		name, node := r.URL.Query().Get("name"), r.URL.Query().Get("node")
		if name != "" && !slices.ContainsFunc(values, func(v api.AttrValue) bool { return v.Name == name }) {
			ipc.Fail(w, ipc.Errorf(api.CodeNoSuchObject, "attribute does not exist"))
			return
		}
		out := []api.AttrValue{}
		for _, v := range values {
			if (name == "" || v.Name == name) && (node == "" || v.Node == node) {
				out = append(out, v)
			}
		}
		ipc.Reply(w, out)
	})
	mux.HandleFunc("POST "+api.PathAttrs, func(w http.ResponseWriter, _ *http.Request) { ipc.Reply(w, nil) })
	l, err := ipc.Listen(dirs.Socket("crmd"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- ipc.Serve(ctx, l, mux, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { stop(); <-done })
}

// run runs a command as the agent on a node does, "" for no agent.
func run(t *testing.T, dirs paths.Dirs, command, agent string) (code int, out, errs string) {
	words := strings.Fields(command)
	var stdout, stderr strings.Builder
	env := &cli.Env{Name: words[0], Args: words[1:], Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Dirs: dirs,
		Getenv: func(name string) string { return map[string]string{"OCF_RESKEY_CRM_meta_on_node": agent}[name] }}
	for _, cmd := range Commands(nil) {
		if cmd.Name == words[0] {
			code = cmd.Run(t.Context(), env)
		}
	}
	return code, strings.TrimSpace(stdout.String()), strings.TrimSpace(stderr.String())
}

// The host name may differ from the node's. An attribute of such a name would count for no node.
func TestCRMAttribute_ATransientAttributeOfNoNodeIsRefused(t *testing.T) {
	dirs := paths.Dirs{Run: t.TempDir()}
	crmd(t, dirs)
	if code, _, errs := run(t, dirs, "crm_attribute -N n9.example.org -l reboot -n flag -v 1", ""); code != api.CodeNoSuchObject || !strings.Contains(errs, "Could not map name=n9.example.org") {
		t.Errorf("status %d: %s", code, errs)
	}
	if code, out, errs := run(t, dirs, "crm_attribute -N N2 -l reboot -n flag -G -q", ""); code != 0 || out != "0" {
		t.Errorf("status %d, %q: %s", code, out, errs)
	}
}

// An agent asks about the node that it works for, and compares the answer with a single value.
func TestCommands_InsideOfAnAgentAnswerForItsNode(t *testing.T) {
	dirs := paths.Dirs{Run: t.TempDir()}
	crmd(t, dirs)
	cases := []struct{ command, agent, want string }{
		{"attrd_updater -Q -n flag", "", `name="flag" host="n1" value="1"` + "\n" + `name="flag" host="n2" value="0"`},
		{"attrd_updater -Q -n flag", "n2", `name="flag" host="n2" value="0"`},
		{"attrd_updater -Q -A -n flag", "n2", `name="flag" host="n1" value="1"` + "\n" + `name="flag" host="n2" value="0"`},
		{"attrd_updater -Q -n flag -N n1", "n2", `name="flag" host="n1" value="1"`},
		{"attrd_updater -Q -n only", "n2", `name="only" host="n2" value=""`},
		{"attrd_updater -S status -Q -n flag", "n2", `name="flag" host="n2" value="0"`},
		{"crm_attribute -N localhost -l reboot -n flag -G -q", "n2", "0"},
		{"crm_attribute -l reboot -n flag -G -q", "n2", "0"},
		{"crm_failcount -r db -G -q", "n2", "4"},
		{"crm_failcount -r db -G -q", "", "0"},
	}
	for _, c := range cases {
		t.Run(c.command+" "+c.agent, func(t *testing.T) {
			code, got, errs := run(t, dirs, c.command, c.agent)
			if code != 0 {
				t.Errorf("status %d: %s", code, errs)
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// A capacity ends with its node's restart only in Pacemaker 3. Nobody is to find out from a plan that his was not counted.
func TestAttrdUpdater_MakesNoCapacity(t *testing.T) {
	dirs := paths.Dirs{Run: t.TempDir()}
	crmd(t, dirs)
	if code, _, errs := run(t, dirs, "attrd_updater -n cpu -U 4 --utilization", ""); code != 3 || !strings.Contains(errs, "crm_attribute --utilization") {
		t.Errorf("status %d: %s", code, errs)
	}
	if code, _, errs := run(t, dirs, "crm_attribute -N n1 -z -l reboot -n cpu -v 4", ""); code != 3 {
		t.Errorf("crm_attribute: status %d: %s", code, errs)
	}
	for _, known := range []string{"attrd_updater -n flag -U 4 -z", "attrd_updater -n flag -Q -z"} {
		if code, _, errs := run(t, dirs, known, ""); code != 0 {
			t.Errorf("%s: status %d: %s", known, code, errs)
		}
	}
}
