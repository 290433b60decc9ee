package adopt

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// A stack that has just started takes a node for cleanly down whose heartbeat it has seen, and never its resource manager. But the services of
// that node ran on through the change, and its silence may be that of the network.

// fenceMissing has such nodes fenced, before the end of maintenance starts their services elsewhere.
func fenceMissing(ctx context.Context, s *session.Session, x stack, part *Part, doc *cibxml.Element) error {
	_, _, missing := formed(doc, part.Nodes, s.Now())
	if len(missing) == 0 || !state.Read(doc, s.Now()).Fencing {
		return nil
	}
	plan, err := x.plan(ctx, survey.Awake(doc))
	if err != nil {
		return err
	}
	for _, node := range overlooked(part, missing, plan) {
		if x.fenced(ctx, node, part.Began) {
			continue
		}
		say(s, "%s was running services and is missing: fencing it", node)
		if err := x.fence(ctx, node); err != nil {
			return session.Fail(api.CodeUnsafe, "%s is in charge, but the cluster stays in maintenance: %s may "+
				"still run services, and cannot be fenced: %v\nPower it off, confirm that with %s, and run the "+
				"command again.",
				x.name(), node, err, confirmation(x, node))
		}
	}
	return nil
}

// overlooked are the missing nodes that ran something, and that a plan does not fence.
func overlooked(part *Part, missing, plan []string) []string {
	return slices.DeleteFunc(slices.Clone(missing), func(node string) bool {
		return fences(plan, node) || maps.Equal(elsewhere(part.Places, []string{node}), part.Places)
	})
}

// fences reports whether a plan has a node fenced.
func fences(plan []string, node string) bool {
	return slices.ContainsFunc(plan, func(line string) bool { return strings.HasPrefix(line, "fence ") && strings.HasSuffix(line, " "+node) })
}

// confirmation is the command by which an administrator says that a node is off.
func confirmation(x stack, node string) string {
	if _, ours := x.(holdfast); ours {
		return "hcs stonith confirm " + node
	}
	return "stonith_admin --confirm " + node
}
