package constraint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func colocation(s *session.Session) *cobra.Command {
	return of(s, "colocation", verb.Verb{
		Use:   "colocation [ROLE] RESOURCE with [ROLE] OTHER [SCORE] [NAME=VALUE]... | set ID... [NAME=VALUE]... [set ...]... [setoptions NAME=VALUE...]",
		Short: "Run resources on the same node, or apart", Min: 3, Complete: complete.Each(complete.Resources(s)),
		Long: `The cluster chooses a node for OTHER first, and RESOURCE follows it. SCORE is INFINITY (the default) for the same node, -INFINITY for different
nodes, or a number for a preference. Options: score, node-attribute, influence, id.`,
		Examples: `  hcs constraint colocation web with db
  hcs constraint colocation backup with db score=-1000
  hcs constraint colocation vip with Promoted db-clone`,
	}, readColocation, removeColocation(s))
}

func readColocation(args []string) (maker, error) {
	pcs := args[0] == "add"
	if pcs {
		args = args[1:]
	}
	if args[0] == "set" {
		sets, o, err := readSets(args, "score", "id")
		if err != nil {
			return nil, err
		}
		return withSets(sets, o, func(ids *build.IDs) *cibxml.Element {
			return build.Colocation{ID: o["id"], Score: orInfinity(o["score"]), Sets: sets}.Element(ids)
		}), nil
	}
	args, roles := taken(args, "rsc-role", "with-rsc-role")
	with := slices.Index(args, "with")
	if _, _, rest, err := withWord(args, crm.Roles); pcs && with < 0 && err == nil && len(rest) > 0 {
		with = len(args) - len(rest)
		args = slices.Insert(slices.Clone(args), with, "with")
	}
	if with < 1 || with == len(args)-1 {
		return nil, session.Fail(api.CodeUsage, "usage: hcs constraint colocation RESOURCE with OTHER")
	}
	var c build.Colocation
	var rest []string
	var err error
	if c.Role, c.Rsc, rest, err = withWord(args[:with], crm.Roles); err == nil && len(rest) > 0 {
		err = session.Fail(api.CodeUsage, "unexpected %q before the word \"with\"", rest[0])
	}
	if err == nil {
		c.WithRole, c.With, rest, err = withWord(args[with+1:], crm.Roles)
	}
	if err == nil {
		c.Role, err = roleOr(roles["rsc-role"], c.Role)
	}
	if err == nil {
		c.WithRole, err = roleOr(roles["with-rsc-role"], c.WithRole)
	}
	if err != nil {
		return nil, err
	}
	if slices.Contains(rest, "with") {
		return nil, session.Fail(api.CodeUsage,
			"for more than two resources use: hcs constraint colocation set ID ID ID...")
	}
	if len(rest) > 1 && !strings.Contains(rest[0], "=") && !strings.Contains(rest[1], "=") {
		return nil, session.Fail(api.CodeUsage, "invalid role %q: use one of %s", c.With, strings.Join(crm.Roles, ", "))
	}
	if len(rest) > 0 && !strings.Contains(rest[0], "=") { // pcs takes the score without its name
		rest[0] = "score=" + rest[0]
	}
	o, err := options(rest, "score", "node-attribute", "influence", "id")
	if err != nil {
		return nil, err
	}
	c.Score, c.NodeAttribute, c.Influence, c.ID = orInfinity(o["score"]), o["node-attribute"], o["influence"], o["id"]
	if c.Rsc == c.With {
		return nil, session.Fail(api.CodeUsage, "%s cannot be colocated with itself", c.Rsc)
	}
	if c.WithRole != "" || c.Role != "" { // pcs writes the other one out
		c.Role, c.WithRole = cmp.Or(c.Role, "Started"), cmp.Or(c.WithRole, "Started")
	}
	return func(conf *cibxml.Element, ids *build.IDs) ([]*cibxml.Element, error) {
		if err := known(conf, c.Rsc, c.With); err != nil {
			return nil, err
		}
		return []*cibxml.Element{c.Element(ids)}, freeID(conf, c.ID)
	}, nil
}

func orInfinity(score string) string {
	if score == "" {
		return "INFINITY"
	}
	return score
}
