package adopt

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// stack is a cluster stack on this node.
type stack interface {
	name() string
	// document is the CIB with the present state.
	document(ctx context.Context) (*cibxml.Element, error)
	// able says why the cluster cannot be changed, if that is so although it has a DC.
	able(ctx context.Context) error
	// attribute sets a transient attribute of this node; "" deletes it.
	attribute(ctx context.Context, name, value string) error
	// option sets a property of the cluster; "" deletes it.
	option(ctx context.Context, name, value string) error
	// tickets gives the cluster the tickets that another stack had.
	tickets(ctx context.Context, list *cibxml.Element) error
	// swap replaces the element that an XPath finds, and does nothing when it finds none.
	swap(ctx context.Context, xpath, element string) error
	// plan is what the stack would do with a CIB.
	plan(ctx context.Context, doc *cibxml.Element) ([]string, error)

	// leave ends the resource manager of this node, and nothing that it has started. quiet says which others still run, "" for none.
	leave(ctx context.Context) error
	quiet(ctx context.Context) (string, error)
	// end ends what is left of the stack.
	end(ctx context.Context) error
	// prepare writes the files with which the stack takes over from another one.
	prepare(ctx context.Context, part *Part, doc *cibxml.Element) error
	start(ctx context.Context) error
	// forget removes what would make this node a member again.
	forget(ctx context.Context) error
	// fence has a node fenced. fenced reports whether that was done, or confirmed, in this change, which began at a time.
	fence(ctx context.Context, node string) error
	fenced(ctx context.Context, node string, since time.Time) bool
	// unblock ends the waiting for a node that does not answer.
	unblock(ctx context.Context) error
	// units are those of systemd that start the stack with the machine.
	units() []string
}

// againLimit is how long a stack may refuse what it is told.
const againLimit = 15 * time.Second

// again repeats what a stack refuses that has just started, or is busy.
func again(ctx context.Context, do func() error) (err error) {
	session.Until(ctx, againLimit, func() bool { err = do(); return err == nil })
	return err
}

// stacks are the old and the new one.
func stacks(s *session.Session, way Way) (from, to stack) {
	if way == Back {
		return holdfast{s}, pacemaker{s}
	}
	return pacemaker{s}, holdfast{s}
}

// inCharge is the stack that looks after the services when a change has ended like that.
func inCharge(s *session.Session, part *Part, st course.State) stack {
	from, to := stacks(s, part.Way)
	if st.Stage == course.Arrived {
		return to
	}
	return from
}

// endable says why a stack must not end: one that is in charge stops its services with itself, unless it is in maintenance mode.
func endable(ctx context.Context, x stack, nodes []string) error {
	doc, err := x.document(ctx)
	if err != nil {
		return nil // it does not run
	}
	on, err := value.Bool(cib.Option(cib.Section(doc, "crm_config"), "maintenance-mode"))
	if _, acts, _ := formed(doc, nodes, time.Now()); !acts || err == nil && on {
		return nil
	}
	return session.Fail(api.CodeUnsafe,
		"%s is in charge and not in maintenance mode: stopping it would stop the services", x.name())
}

// readiness is the attribute by which a node says that it is ready, and later that it has come through the change with its services. It is also the
// property with the nodes' common word.
const readiness = "holdfast-change"

// stayed stands before the id of a change in the attribute of a node that does not take part any more.
const stayed = "stayed-"

// own are attributes that each stack has for itself.
var own = []string{readiness, "shutdown", "terminate", "probe_complete", "#feature-set", "#attrd-protocol"}

// attributes are the transient attributes of a node: promotion scores, fail counts, connectivity.
func attributes(doc *cibxml.Element, node string) map[string]string {
	for n := range doc.Child("status").Tags("node_state") {
		if n.Get("uname") == node {
			values := cib.Values(n.Child("transient_attributes"), "instance_attributes")
			for _, name := range own {
				delete(values, name)
			}
			return values
		}
	}
	return nil
}

// ticketArgs have cibadmin write the state of tickets.
func ticketArgs(list *cibxml.Element) []string {
	return []string{"--modify", "--allow-create", "--scope", "status", "--xml-text", cibxml.New("status").Append(list.Clone()).String()}
}

// unready names the nodes that are not ready yet.
func unready(doc *cibxml.Element, nodes []string, token string) (missing []string) {
	is := map[string]bool{}
	for n := range doc.Child("status").Tags("node_state") {
		is[n.Get("uname")] = cib.Values(n.Child("transient_attributes"), "instance_attributes")[readiness] == token
	}
	for _, n := range nodes {
		if !is[n] {
			missing = append(missing, n)
		}
	}
	return missing
}

// fresh are nodes that are in the cluster and have not come through a change: they have started anew, without services.
func fresh(doc *cibxml.Element, part *Part, missing []string) []string {
	not := unready(doc, part.Nodes, stayed+part.ID)
	return slices.DeleteFunc(unready(doc, part.Nodes, part.ID), func(n string) bool { return !slices.Contains(not, n) || slices.Contains(missing, n) })
}

// formed says what a cluster lacks: "" when every node is in it, and it has a quorum and a DC. acts tells that it has the latter two.
func formed(doc *cibxml.Element, nodes []string, now time.Time) (lacks string, acts bool, missing []string) {
	c := state.Read(doc, now)
	for _, name := range nodes {
		if !slices.ContainsFunc(c.Nodes, func(n state.Node) bool { return n.Name == name && n.Online && n.State != "pending" }) {
			missing = append(missing, name)
		}
	}
	acts = c.Quorate && c.DC != ""
	switch {
	case len(missing) > 0:
		return strings.Join(missing, ", ") + " has not joined", acts, missing
	case !acts:
		return "there is no quorum or no DC", acts, nil
	}
	return "", acts, nil
}

// places is what runs where: the role and the nodes of each resource, without fence devices.
func places(doc *cibxml.Element, now time.Time) map[string]string {
	all := map[string]string{}
	var add func(list []state.Resource)
	add = func(list []state.Resource) {
		for _, r := range list {
			if add(r.Members); r.Kind != "primitive" {
				continue
			}
			var at []string
			for _, p := range r.Active {
				at = append(at, strings.ToLower(p.Role)+" on "+p.Node)
			}
			if slices.Sort(at); len(at) > 0 {
				all[r.ID] = strings.Join(at, ", ")
			}
		}
	}
	add(state.Read(doc, now).Resources)
	return all
}

// elsewhere are the places on other nodes than those.
func elsewhere(places map[string]string, nodes []string) map[string]string {
	if len(nodes) == 0 {
		return places
	}
	all := map[string]string{}
	for id, place := range places {
		rest := slices.DeleteFunc(strings.Split(place, ", "), func(one string) bool {
			return slices.ContainsFunc(nodes, func(n string) bool { return strings.HasSuffix(one, " on "+n) })
		})
		if len(rest) > 0 {
			all[id] = strings.Join(rest, ", ")
		}
	}
	return all
}

// moved says which resources are not as they were.
func moved(was, is map[string]string) []string {
	var list []string
	for id, place := range was {
		if is[id] != place {
			now := is[id]
			if now == "" {
				now = "not found"
			}
			list = append(list, fmt.Sprintf("%s was %s and is %s", id, place, now))
		}
	}
	slices.Sort(list)
	return list
}

// services leaves out of a plan what becomes of fence devices: they run nowhere, they are only watched.
func services(doc *cibxml.Element, plan []string) []string {
	devices := map[string]bool{}
	for _, r := range effective.NewUndated(doc).FenceDevices() {
		devices[r.ID] = true
	}
	return slices.DeleteFunc(slices.Clone(plan), func(line string) bool {
		words := strings.Fields(line)
		return len(words) > 1 && devices[words[1]]
	})
}

// systemctl runs systemd's command.
func systemctl(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	if err != nil {
		return session.Fail(api.CodeError, "systemctl %s: %v %s", strings.Join(args, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}

// underWay names the operations that have no result yet.
func underWay(doc *cibxml.Element) []string {
	var list []string
	doc.Child("status").Walk(func(e *cibxml.Element) bool {
		if e.IsTag("lrm_rsc_op") && e.Get("op-status") == "-1" {
			list = append(list, e.Get("operation_key"))
		}
		return true
	})
	return list
}
