package inspect

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/tools/resource"
)

// Debug returns "resource debug-start" and its siblings.
func Debug(s *session.Session) (commands []*cobra.Command) {
	for _, action := range []string{"start", "stop", "monitor", "promote", "demote"} {
		commands = append(commands, debugCommand(s, action))
	}
	return commands
}

// agentResult is what the debug verbs print with --json.
type agentResult struct {
	ExitCode int    `json:"exit_code"`
	Output   string `json:"output"`
}

func debugCommand(s *session.Session, action string) *cobra.Command {
	var full, force bool
	return verb.New(verb.Verb{
		Use: "debug-" + action + " ID", Min: 1, Max: 1, Complete: complete.First(complete.Resources(s)),
		Short: "Run the " + action + " action of a resource's agent on this node, bypassing the cluster",
		Long: `The agent gets the resource's parameters. Its output is shown, and its exit code is the exit status.
The cluster is not notified: unmanage or disable the resource first, and run hcs resource refresh afterwards.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&full, "full", false, "trace the agent's shell commands")
			f.BoolVar(&force, "force", false, "run it even if the resource is active on another node")
		},
		Run: func(ctx context.Context, args []string) error {
			id, err := checkDebug(ctx, s, args[0], action, force)
			if err != nil {
				return err
			}
			words := []string{"--resource", id, "--force-" + strings.Replace(action, "monitor", "check", 1),
				"--verbose"}
			if full {
				words = append(words, "--verbose")
			}
			var said strings.Builder
			stdout, stderr := s.Out, s.Err
			if s.JSON {
				stdout, stderr = io.Writer(&said), &said
			}
			code := run(ctx, s, resource.Command, stdout, stderr, words...)
			if s.JSON {
				if err := s.PrintJSON(agentResult{code, said.String()}); err != nil {
					return err
				}
			}
			if code != api.CodeOK {
				return session.Fail(code, "%s of %s returned %d", action, id, code)
			}
			return nil
		},
	})
}

// checkDebug returns the primitive that a name stands for. It refuses to start or promote a second copy of a resource,
// which can destroy its data.
func checkDebug(ctx context.Context, s *session.Session, name, action string, force bool) (string, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return "", err
	}
	conf := doc.Child("configuration")
	e, err := edit.Resource(conf, name)
	if err != nil {
		return "", err
	}
	if inner := e.Child("primitive"); inner != nil && (e.Name == "clone" || e.Name == "master") {
		e = inner
	}
	if e.Name != "primitive" {
		return "", session.Fail(api.CodeUsage, "cannot run the agent of %s: it is a %s; name one of its resources",
			name, e.Name)
	}
	if effective.NewUndated(doc).Resource(e.ID()).IsFenceDevice() {
		return "", session.Fail(api.CodeUsage,
			"cannot run the agent of %s: it is a fence device; see hcs stonith test --help", name)
	}
	cloned := false
	for p := edit.Parent(conf, e.ID()); p != nil; p = edit.Parent(conf, p.ID()) {
		cloned = cloned || p.Name == "clone" || p.Name == "master"
	}
	if force || action != "promote" && (action != "start" || cloned) {
		return e.ID(), nil
	}
	self, others := localNode(ctx, s), []string{}
	state.Read(doc, s.Now()).Primitives(func(r *state.Resource) {
		for _, p := range r.Active {
			conflicts := p.Role == "Promoted" || action == "start" && p.Role != "Stopped"
			if r.ID == e.ID() && p.Node != self && conflicts && !slices.Contains(others, p.Node) {
				others = append(others, p.Node)
			}
		}
	})
	if len(others) > 0 {
		return "", session.Fail(api.CodeUnsafe,
			"cannot %s %s here: it is already %s on %s, and a second copy can destroy "+
				"its data. Run hcs resource disable %s first, or add --force",
			action, e.ID(), strings.TrimSuffix(action, "e")+"ed", strings.Join(others, ", "), e.ID())
	}
	return e.ID(), nil
}

// localNode returns this node's name, "" if crmd does not answer.
func localNode(ctx context.Context, s *session.Session) string {
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	_ = crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st) // every active copy then counts as remote
	return st.Node
}
