package operate

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Cleanup is "resource cleanup" and "resource refresh".
func Cleanup(s *session.Session, refresh bool) *cobra.Command {
	req := api.CleanupRequest{Refresh: refresh}
	interval := ""
	v := verb.Verb{
		Use: "cleanup [ID]", Short: "Clear failures, so that resources may run again where they failed", Min: 0, Max: 1,
		Complete: complete.First(complete.Resources(s)), Named: []string{"node", "operation", "interval"},
		Long: "Without ID, the failures of all resources are cleared. The cluster probes these resources again, and " +
			"starts those that it had given up on.",
	}
	if refresh {
		v.Use, v.Short = "refresh [ID]", "Clear the recorded state of resources, so that the cluster probes them again"
		v.Named = []string{"node"}
		v.Long = "Unlike cleanup, refresh does this even if nothing failed. Refreshing every resource of a large " +
			"cluster causes many probes."
	}
	v.Flags = func(f *pflag.FlagSet) {
		f.StringVar(&req.Node, "node", "", "only on this `node`")
		if !refresh {
			f.StringVar(&req.Operation, "operation", "", "only failures of this `operation`, such as monitor")
			f.StringVar(&interval, "interval", "", "only failures of the operation with this interval")
		}
		verb.Accept(f, "strict") // nothing but what is named is cleaned up
		verb.Wait(s, f)
	}
	v.Run = func(ctx context.Context, args []string) error {
		if len(args) == 1 {
			req.Resource = args[0]
		}
		if interval != "" {
			ms, err := value.Duration(interval)
			if err != nil || req.Operation == "" {
				return session.Fail(api.CodeUsage, "--interval needs --operation and a duration such as 10s")
			}
			req.Interval = ms
		}
		return cleanup(ctx, s, req)
	}
	return verb.New(v)
}

func cleanup(ctx context.Context, s *session.Session, req api.CleanupRequest) error {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "failures are not part of a CIB file; omit --cib")
	}
	if req.Resource != "" || req.Node != "" {
		doc, err := s.Document(ctx)
		if err != nil {
			return err
		}
		req.Node = edit.NodeName(doc.Child("configuration"), req.Node)
		if err := exist(s, doc.Child("configuration"), state.Read(doc, s.Now()), req.Resource, req.Node); err != nil {
			return err
		}
	}
	crm := s.CRM()
	defer crm.Close()
	reply := api.CleanupReply{}
	if err := crm.Call(ctx, http.MethodPost, api.PathCleanup, req, &reply); err != nil {
		return err
	}
	named := []string{}
	if req.Resource != "" {
		named = append(named, req.Resource)
	}
	if len(reply.Cleaned) == 0 {
		s.Say("There was nothing to clean up.")
	}
	for _, c := range reply.Cleaned {
		s.Say("Cleaned up %s", c)
	}
	if err := s.WaitRun(ctx, named...); err != nil || !s.JSON {
		return err
	}
	if reply.Cleaned == nil {
		reply.Cleaned = []string{}
	}
	return s.PrintJSON(reply)
}

// FailCount is "resource failcount".
func FailCount(s *session.Session) *cobra.Command {
	node := ""
	return verb.New(verb.Verb{
		Use: "failcount [ID]", Short: "Show the fail counts of resources on each node",
		Min: 0, Max: 1, Complete: complete.First(complete.Resources(s)), Named: []string{"node"},
		Long:  "After migration-threshold failures a resource leaves its node. INFINITY means that it may not run there at all. hcs resource cleanup resets the count.",
		Flags: func(f *pflag.FlagSet) { f.StringVar(&node, "node", "", "only on this `node`") },
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			var ids []string
			if len(args) == 1 {
				rsc, err := edit.Resource(doc.Child("configuration"), args[0])
				if err != nil {
					return err
				}
				rsc.Walk(func(e *cibxml.Element) bool { // members have the failures of a group
					ids = append(ids, e.ID())
					return true
				})
			}
			node := edit.NodeName(doc.Child("configuration"), node)
			st := state.Read(doc, s.Now())
			if len(args) == 1 && st.Find(args[0]) != nil {
				for _, part := range st.Find(args[0]).Parts {
					ids = append(ids, part.ID)
				}
			}
			if err := exist(s, doc.Child("configuration"), st, "", node); err != nil {
				return err
			}
			counts := failCounts(st, ids, node)
			if s.JSON {
				return s.PrintJSON(counts)
			}
			if len(counts) == 0 {
				s.Say("There are no fail counts.")
				return nil
			}
			t := render.NewTable(s, "resource", "node", "operation", "failures")
			for _, c := range counts {
				t.Row(render.C(c.Resource), render.C(c.Node), render.C(c.Operation), render.T(render.Bad, c.Count))
			}
			t.Write(s.Out)
			return nil
		},
	})
}

// Count is a fail count as JSON.
type Count struct {
	Resource  string `json:"resource"`
	Node      string `json:"node"`
	Operation string `json:"operation"`
	Count     string `json:"count"`
}

// failCounts reads the attributes fail-count-RESOURCE#OPERATION_INTERVAL of all nodes.
func failCounts(st *state.Cluster, ids []string, node string) []Count {
	list := []Count{}
	for _, n := range st.Nodes {
		if node != "" && n.Name != node {
			continue
		}
		for _, name := range sortedNames(n.Attributes) {
			rest, ok := strings.CutPrefix(name, "fail-count-")
			if !ok {
				continue
			}
			rsc, op, _ := strings.Cut(rest, "#")
			if base, _, _ := strings.Cut(rsc, ":"); len(ids) == 0 || slices.Contains(ids, base) {
				list = append(list, Count{rsc, n.Name, operationName(op), n.Attributes[name]})
			}
		}
	}
	return list
}
