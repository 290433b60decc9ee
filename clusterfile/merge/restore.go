package merge

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// Restore returns an earlier configuration with the parts of the live one that must not go back in time: the set of
// nodes, the properties that the cluster maintains, and agent state. notes name the nodes that are left out.
func Restore(live, earlier *cibxml.Element) (conf *cibxml.Element, notes []string) {
	conf = cib.AgentStateOf(earlier).Strip(earlier)
	nodes, notes := restoreNodes(live.Child("nodes"), conf.Child("nodes"))
	conf = conf.WithChild(conf.Child("nodes"), nodes)
	conf = conf.WithChild(conf.Child("crm_config"),
		keepOwnProperties(live.Child("crm_config"), conf.Child("crm_config")))
	return cib.WithAgentState(conf, live), notes
}

// restoreNodes gives each live node the attributes that it had. A node that has joined since keeps its own.
func restoreNodes(live, earlier *cibxml.Element) (nodes *cibxml.Element, notes []string) {
	nodes = cibxml.New("nodes")
	named := func(section, node *cibxml.Element) *cibxml.Element {
		for n := range section.Tags("node") {
			if strings.EqualFold(n.Get("uname"), node.Get("uname")) {
				return n
			}
		}
		return nil
	}
	for n := range live.Tags("node") {
		if was := named(earlier, n); was != nil {
			nodes.Append(n.WithChildren(was.Children))
		} else if n.Get("type") != "remote" {
			nodes.Append(n)
		}
	}
	for was := range earlier.Tags("node") {
		switch {
		case named(live, was) != nil:
		case was.Get("type") == "remote":
			nodes.Append(was)
		default:
			notes = append(notes,
				fmt.Sprintf("node %s is not in this cluster: its attributes are not restored", was.Get("uname")))
		}
	}
	return nodes, notes
}

// keepOwnProperties replaces the properties that the cluster maintains with their live values.
func keepOwnProperties(live, earlier *cibxml.Element) *cibxml.Element {
	isOwn := func(nv *cibxml.Element) bool {
		o := option.Cluster.Find(nv.Get("name"))
		return o != nil && o.Own && o.Name != cib.Agreement || nv.Get("name") == "cluster-name"
	}
	out := cmp.Or(earlier, cibxml.New("crm_config"))
	for set := range earlier.Tags(cib.OptionSet) {
		out = out.WithChild(set, set.WithChildren(slices.DeleteFunc(slices.Clone(set.Children), isOwn)))
	}
	for set := range live.Tags(cib.OptionSet) {
		own := slices.DeleteFunc(slices.Clone(set.Children), func(nv *cibxml.Element) bool { return !isOwn(nv) })
		if len(own) > 0 {
			old := out.Find(cib.OptionSet, set.ID())
			next := cmp.Or(old, cibxml.New(cib.OptionSet, "id", set.ID()))
			out = out.WithChild(old, next.WithChildren(slices.Concat(own, next.Children)))
		}
	}
	return out
}

// membership are the sections of a cluster file that RestoreFile never changes. They depend on the machines, their
// addresses and their certificates, which an earlier file cannot bring back.
var membership = []string{"cluster", "node", "quorum"}

// RestoreFile returns an earlier cluster file with the membership of the live one. kept names what is not restored.
func RestoreFile(live, earlier string) (text string, kept []string) {
	kept = []string{}
	now, err := clusterfile.Parse("cluster.toml", []byte(live))
	if err != nil || earlier == "" || earlier == live {
		return live, kept
	}
	was, err := clusterfile.Parse("cluster.toml", []byte(earlier))
	if err != nil {
		return live, append(kept, "the cluster file, because the earlier one is invalid: "+err.Error())
	}
	sameNode := func(a, b clusterfile.Node) bool {
		return a.Name == b.Name && a.ID == b.ID && a.Votes == b.Votes && slices.Equal(a.Links, b.Links)
	}
	if now.Cluster == was.Cluster && reflect.DeepEqual(now.Quorum, was.Quorum) &&
		slices.EqualFunc(now.Nodes, was.Nodes, sameNode) {
		return earlier, kept
	}
	var b strings.Builder
	for i, source := range []string{live, earlier} {
		for _, block := range clusterfile.Blocks(source) {
			restored := slices.Contains(clusterfile.Own, block.Key) && !slices.Contains(membership, block.Key)
			if restored == (i == 1) {
				b.WriteString(strings.TrimSuffix(block.Text, "\n") + "\n")
			}
		}
	}
	if _, err := clusterfile.Parse("cluster.toml", []byte(b.String())); err != nil {
		return live, append(kept,
			"the cluster file, because the earlier one does not fit the present nodes: "+err.Error())
	}
	return b.String(), append(kept, "the present [cluster], [[node]] and [quorum] sections")
}
