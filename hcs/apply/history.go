package apply

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// getHistory calls one of the history routes of this node's crmd.
func getHistory(ctx context.Context, s *session.Session, path string, out any) error {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "a CIB file has no history; leave out --cib")
	}
	crm := s.CRM()
	defer crm.Close()
	err := crm.Call(ctx, http.MethodGet, path, nil, out)
	if ipc.IsUnknownRoute(err) {
		return session.Fail(api.CodeError,
			"cannot read the history: this node's crmd is an older version; restart it, or use an upgraded node")
	}
	return err
}

func readHistory(ctx context.Context, s *session.Session, limit int) (h api.History, err error) {
	err = getHistory(ctx, s, api.PathHistory+"?limit="+strconv.Itoa(limit), &h)
	return h, err
}

// readRevision returns the configuration after a revision, or before it.
func readRevision(ctx context.Context, s *session.Session, id string, before bool) (*saved, error) {
	query, name := url.Values{"id": {id}}, "revision "+id
	if before {
		query.Set("before", "1")
		name = "the configuration before " + name
	}
	var c api.Configuration
	if err := getHistory(ctx, s, api.PathRevision+"?"+query.Encode(), &c); err != nil {
		return nil, err
	}
	doc, err := cibxml.Parse(c.XML)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	return &saved{name: name, doc: doc, file: c.File, private: c.Private, redacted: c.Redacted}, nil
}

func historyCommand(s *session.Session) *cobra.Command {
	limit := 20
	return verb.New(verb.Verb{
		Use: "history", Aliases: []string{"list"}, Short: "List configuration changes: when, by whom, where, and what",
		Long: `Every change of the CIB or the cluster file is a revision, whichever tool made it. The newest comes last.
Secrets are hidden. State that agents keep in the CIB is not listed.`,
		Examples: "  hcs config history\n  hcs --json config history --limit 0",
		Flags: func(f *pflag.FlagSet) {
			f.IntVarP(&limit, "limit", "n", limit, "list the newest `number` revisions; 0 lists all")
		},
		Run: func(ctx context.Context, _ []string) error {
			h, err := readHistory(ctx, s, limit)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(h)
			}
			printHistory(s, h)
			return nil
		},
	})
}

func printHistory(s *session.Session, h api.History) {
	if len(h.Revisions) == 0 {
		s.Say("No changes are recorded.")
		return
	}
	missing := painter(s).Paint(render.Attention, "Changes are missing from the history here.")
	if h.More {
		s.Say("Older revisions: hcs config history --limit 0\n")
	}
	for i := len(h.Revisions) - 1; i >= 0; i-- {
		r := h.Revisions[i]
		if r.Gap {
			s.Say("%s\n", missing)
		}
		s.Say("%s", painter(s).Paint(render.Strong, revisionTitle(s, r)))
		if r.Command != "" {
			s.Say("$ %s", r.Command)
		}
		if r.Discarded {
			s.Say("Discarded: the cluster continued with the configuration of another node. See: hcs config diff %s",
				cmp.Or(r.Name, strconv.FormatUint(r.ID, 10)))
		}
		printChanges(s, outlineChanges(r.Changes))
		if r.Omitted > 0 {
			s.Say("%d more objects: hcs config diff %d", r.Omitted, r.ID)
		} else if len(r.Changes) == 0 {
			s.Say("No setting changed.")
		}
		if i > 0 {
			s.Say("")
		}
	}
	if h.Behind {
		s.Say("\n%s", missing)
	}
}

// revisionTitle says when a revision was made, by whom and where.
func revisionTitle(s *session.Session, r api.Revision) string {
	who := cmp.Or(r.User, "unknown user")
	switch {
	case r.Cluster:
		who = "the cluster"
	case r.Agent != "":
		who = "the agent of " + r.Agent
	case r.Login != "":
		who += " (login " + r.Login + ")"
	}
	switch {
	case r.NodeUncertain:
		who += " on or through " + r.Node
	case r.Node != "":
		who += " on " + r.Node
	}
	at := time.UnixMilli(r.Time).In(s.Now().Location()).Format(time.DateTime)
	return fmt.Sprintf("revision %d  %s  %s", r.ID, at, who)
}

// printChanges is Changes, but names the settings also when the last property or default has been removed.
func printChanges(s *session.Session, changes []outline.Change) {
	for i, c := range changes {
		if c.ID == "" {
			changes[i].Op = outline.Changed
		}
	}
	Changes(s, changes)
}

func outlineChanges(list []api.ConfigChange) (changes []outline.Change) {
	for _, c := range list {
		change := outline.Change{Op: outline.Op(c.Op), Kind: c.Kind, ID: c.ID}
		for _, x := range c.Settings {
			change.Settings = append(change.Settings, outline.SettingChange(x))
		}
		changes = append(changes, change)
	}
	return changes
}

// revisionDiff is what config diff prints with --json.
type revisionDiff struct {
	Changes []outline.Change        `json:"changes"`
	File    []outline.SettingChange `json:"file"`
}

func revisionDiffCommand(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "diff REVISION [REVISION]", Short: "Show what a revision changed, or how two revisions differ",
		Min: 1, Max: 2,
		Long: "A revision is a number from hcs config history, or live for the configuration in force. Secrets " +
			"are hidden.",
		Examples: "  hcs config diff 42\n  hcs config diff 42 live",
		Run: func(ctx context.Context, args []string) error {
			single := len(args) == 1
			if single && args[0] == api.LiveRevision {
				return session.Fail(api.CodeUsage,
					"live needs a revision to compare it with: hcs config diff REVISION live")
			}
			from, err := readRevision(ctx, s, args[0], single)
			if err != nil {
				return err
			}
			to, err := readRevision(ctx, s, args[len(args)-1], false)
			if err != nil {
				return err
			}
			old, now := from.configuration(), to.configuration()
			if !single {
				old, now = withoutAgentState(old), withoutAgentState(now)
			}
			secrets := outline.Secrets{Private: slices.Concat(from.private, to.private)}
			secrets = secrets.WithFile(from.file).WithFile(to.file)
			d := revisionDiff{append([]outline.Change{}, secrets.Diff(old, now)...),
				append([]outline.SettingChange{}, outline.FileDiff(from.file, to.file)...)}
			if s.JSON {
				return s.PrintJSON(d)
			}
			printChanges(s, d.Changes)
			if len(d.File) > 0 {
				Changes(s, []outline.Change{{Op: outline.Changed, Kind: "cluster file", Settings: d.File}})
			} else if len(d.Changes) == 0 && to.redacted {
				s.Say("No setting that you may read differs.")
			} else if len(d.Changes) == 0 {
				s.Say("No setting differs.")
			}
			return nil
		},
	})
}

func withoutAgentState(conf *cibxml.Element) *cibxml.Element {
	return cib.AgentStateOf(conf).Strip(conf)
}

func viewCommand(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "view REVISION", Short: "Show the properties, resources and constraints of a revision", Min: 1, Max: 1,
		Long: "The notation is that of the cluster file. Secrets are hidden.",
		Run: func(ctx context.Context, args []string) error {
			at, err := readRevision(ctx, s, args[0], false)
			if err != nil {
				return err
			}
			conf := outline.Secrets{Private: at.private}.WithFile(at.file).Hide(withoutAgentState(at.configuration()))
			text := export.Sections(export.Input{Configuration: conf, Nodes: edit.ClusterNodes(conf), Temporary: true})
			if s.JSON {
				return s.PrintJSON(map[string]string{"text": text})
			}
			_, err = fmt.Fprint(s.Out, cmp.Or(text, "# No properties, resources or constraints.\n"))
			return err
		},
	})
}

// checkpointCommand offers the history under the names that pcs has for it.
func checkpointCommand(s *session.Session) *cobra.Command {
	history, view, diff, restore := historyCommand(s), viewCommand(s), revisionDiffCommand(s), rollbackCommand(s)
	for _, c := range []*cobra.Command{history, view, diff, restore} {
		c.Long, c.Example = c.Short+".\n\nThis is pcs's name for hcs config "+c.Name()+".", ""
	}
	restore.Use = "restore [REVISION]"
	return verb.Default(verb.Noun("checkpoint", "Show the configuration history, with pcs's command names",
		"A checkpoint is a revision.", history, view, diff, restore), "history")
}
