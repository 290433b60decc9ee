package export

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
)

// Membership writes the sections about the cluster and its nodes for a CIB of which nothing else is known. The addresses are
// blanks. Notes say what was chosen, as sentences for people.
func Membership(conf *cibxml.Element) (text string, notes []string) {
	name := cib.Option(conf.Child("crm_config"), "cluster-name")
	if !clusterfile.PlainName(name) {
		if name != "" {
			notes = append(notes, fmt.Sprintf("The cluster name %q is invalid: use only letters, digits, dots, "+
				"dashes and underscores. It was replaced with \"cluster\"; change it before you create the cluster.",
				name))
		} else {
			notes = append(notes,
				"The CIB has no cluster name, so \"cluster\" is used; change it before you create the cluster.")
		}
		name = "cluster"
	}
	members := Members(conf)
	old := make([]uint64, len(members))
	for i, n := range members {
		old[i] = NumericID(n.ID())
	}
	var b strings.Builder
	fmt.Fprintf(&b, "[cluster]\nname = %s\n", Quote(name))
	write := func(uname string, id int) {
		fmt.Fprintf(&b, "\n[[node]]\nname = %s\nid = %d\nlinks = [%s]\n", Quote(uname), id, Quote(Blank(id, 0, false)))
	}
	for i, id := range NodeIDs(old) {
		uname := members[i].Get("uname")
		if members[i].ID() != strconv.Itoa(id) {
			notes = append(notes, fmt.Sprintf("The id of node %s changed from %s to %d.", uname, members[i].ID(), id))
		}
		write(uname, id)
	}
	if len(members) == 0 {
		notes = append(notes, "The CIB has no nodes. Two placeholders were added; fill in one [[node]] per node. "+
			"corosync.conf may list them.")
		for id := 1; id <= 2; id++ {
			write(BlankName(id), id)
		}
	}
	return b.String(), notes
}

// Members are the nodes of the cluster in a CIB: without remote nodes and the addresses that Heartbeat pinged. A node that got
// another id is there twice, and its later entry counts.
func Members(conf *cibxml.Element) []*cibxml.Element {
	var list []*cibxml.Element
	for n := range conf.Child("nodes").Tags("node") {
		if t := n.Get("type"); t == "remote" || t == "ping" {
			continue
		}
		list = slices.DeleteFunc(list, func(o *cibxml.Element) bool { return strings.EqualFold(o.Get("uname"), n.Get("uname")) })
		list = append(list, n)
	}
	return list
}

// NumericID is the id of a node as Corosync has it. It is 0 where the id is a name, as it was with Heartbeat and cman.
func NumericID(text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return n
}

// maxNodeID is the highest id that a cluster file can have.
const maxNodeID = 1<<16 - 1

// NodeIDs chooses the ids of nodes from those that they had, 0 for none. What a cluster file can have stays. The others get the
// next free numbers and keep their order, because the lowest id may decide who survives a split.
func NodeIDs(old []uint64) []int {
	ids := make([]int, len(old))
	used := map[int]bool{}
	var without []int
	next := 1
	for i, id := range old {
		if id == 0 || id > maxNodeID {
			without = append(without, i)
			continue
		}
		ids[i], used[int(id)] = int(id), true
		next = max(next, int(id)+1)
	}
	slices.SortStableFunc(without, func(a, b int) int { return cmp.Compare(old[a]-1, old[b]-1) }) // those without an id come last
	for _, i := range without {
		for next > maxNodeID || used[next] {
			next = next%maxNodeID + 1
		}
		ids[i], used[next] = next, true
	}
	return ids
}

// Blank stands for an address that is not known, so that the text can be read before somebody fills it in. It is from a range that
// nobody has. The addresses of a link are of one kind, so it is an IPv4 address (v4) where others are.
func Blank(node, link int, v4 bool) string {
	if v4 {
		return fmt.Sprintf("240.%d.%d.%d", link+1, node>>8, node&0xff)
	}
	return fmt.Sprintf("2001:db8:0:%x::%x", link+1, node)
}

// BlankName stands for the name of a node that is not known.
func BlankName(node int) string { return fmt.Sprintf("fill-in-%d", node) }

var (
	blank     = regexp.MustCompile(`"(2001:db8:0:[1-8]::[0-9a-f]{1,4}|240\.[1-8]\.\d+\.\d+)"`)
	blankName = regexp.MustCompile(`^name = "fill-in-\d+"\n$`)
)

// LeaveBlank replaces the blanks of a finished text by empty strings, which no cluster accepts, with a remark on each line. The
// numbers are those of the nodes that have one.
func LeaveBlank(text string) (out string, addresses, names int) {
	lines := strings.SplitAfter(text, "\n")
	for i, line := range lines {
		switch {
		case strings.HasPrefix(line, "links = [") && blank.MatchString(line):
			addresses++
			lines[i] = blank.ReplaceAllString(strings.TrimSuffix(line, "\n"), `""`) + " # fill in the address\n"
		case blankName.MatchString(line):
			names++
			lines[i] = "name = \"\" # fill in what uname -n prints there\n"
		}
	}
	return strings.Join(lines, ""), addresses, names
}

// Unwritten are the attributes of nodes for which the cluster file has no notation, as sentences for people. Where a file is applied
// to the cluster that has them, they stay.
func Unwritten(conf *cibxml.Element) (notes []string) {
	for _, n := range Members(conf) {
		if v := n.Get("score"); v != "" && v != "0" {
			notes = append(notes, fmt.Sprintf("Node %s has the score %s for every resource, which the cluster file "+
				"cannot express. Write location constraints instead.", n.Get("uname"), v))
		}
		for set := range n.Tags("instance_attributes", "utilization") {
			dated := set.Child("rule") != nil
			for a := range set.Tags("nvpair") {
				if dated {
					notes = append(notes, fmt.Sprintf("Node %s has %s=%q under a rule, which the cluster file "+
						"cannot express. It is omitted.", n.Get("uname"), a.Get("name"), a.Get("value")))
				} else if set.Name == "utilization" && !numeric(a.Get("value")) {
					notes = append(notes, fmt.Sprintf("Node %s has the capacity %s=%q, which is not a number. It is "+
						"omitted from the cluster file.", n.Get("uname"), a.Get("name"), a.Get("value")))
				}
			}
		}
	}
	return notes
}

// WithNodes gives the nodes of a configuration the ids that they have in the cluster file, and leaves out those that the file
// does not have. Their names are in dropped.
func WithNodes(conf *cibxml.Element, f *clusterfile.File) (out *cibxml.Element, dropped []string) {
	section := conf.Child("nodes")
	if section == nil {
		return conf, nil
	}
	ids := map[string]string{}
	members := Members(conf)
	var nodes []*cibxml.Element
	for _, e := range section.Children {
		if e.IsTag("node") && e.Get("type") != "remote" {
			if !slices.Contains(members, e) {
				continue
			}
			at := slices.IndexFunc(f.Nodes, func(n clusterfile.Node) bool { return strings.EqualFold(n.Name, e.Get("uname")) })
			if at < 0 {
				dropped = append(dropped, e.Get("uname"))
				continue
			}
			ids[e.ID()] = f.Nodes[at].ID.String()
			e = e.WithAttr("id", ids[e.ID()])
		}
		nodes = append(nodes, e)
	}
	out = conf.WithChild(section, section.WithChildren(nodes)).Clone()
	out.Walk(func(e *cibxml.Element) bool { // rules may ask for the id
		if id := ids[e.Get("value")]; id != "" && e.IsTag("expression") && e.Get("attribute") == "#id" {
			e.Set("value", id)
		}
		return true
	})
	return out, dropped
}
