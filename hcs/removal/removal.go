// Package removal removes resources from a cluster. Each resource is stopped first, with its own timeouts and on-fail. It
// is removed from the configuration only after that has succeeded.
package removal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

const (
	// poll is how often the cluster is looked at while resources stop. A stop that the cluster does not go on with for
	// patience will not happen: for a moment after each change nothing is under way.
	poll     = 200 * time.Millisecond
	patience = 5 * time.Second
	// silent is after what time a person is told what is waited for.
	silent = 3 * time.Second
	// undoing is how long putting things back may take.
	undoing = 15 * time.Second
)

// Write writes a configuration to the cluster, after it has stopped the resources that run and are not in it any more.
// doc is the CIB from which the new configuration was made. write gets the version of the CIB that it replaces, and
// returns the new one. When a resource does not stop, when write fails or ctx ends, the resources are in the
// configuration as they were, and the error says why.
func Write(ctx context.Context, s *session.Session, doc, next *cibxml.Element, write func(base string) (string, error)) (string, error) {
	return (&holder{s: s}).remove(ctx, doc, next, write)
}

// Edit is Write for a change that is made anew when somebody else has changed the configuration meanwhile, as agents do all the time.
func Edit(ctx context.Context, s *session.Session, doc, next *cibxml.Element, write func(base string) (string, error)) (string, error) {
	return (&holder{s: s, anew: true}).remove(ctx, doc, next, write)
}

func (h *holder) remove(ctx context.Context, doc, next *cibxml.Element, write func(base string) (string, error)) (string, error) {
	s, version := h.s, cib.VersionOf(doc).String()
	if s.CIBFile != "" {
		return write(version)
	}
	conf := doc.Child("configuration")
	cluster := state.Read(doc, s.Now())
	ids := running(doc, cluster, missing(conf, next))
	if len(ids) == 0 {
		return write(version)
	}
	if cluster.Fencing && !cluster.FenceDevices && !s.Blind(doc) {
		// The cluster touches no resource before it can fence. Nothing that is removed now can have a node fenced.
		s.Warn("the cluster cannot stop %s until it has a fence device", strings.Join(ids, ", "))
		return write(version)
	}
	if err := possible(s, doc, ids); err != nil {
		return "", err
	}
	defer interrupt.Hold(ctx)()
	h.before, h.ids, h.on = conf, ids, nodes(cluster, ids)
	version, err := h.halt(ctx, doc)
	if err != nil {
		return "", err
	}
	if err = h.wait(ctx, version); err == nil {
		version, err = write(version)
	}
	if err != nil {
		return "", h.back(ctx, err)
	}
	return version, nil
}

// possible refuses what the cluster would not stop, before anything is changed.
func possible(s *session.Session, doc *cibxml.Element, ids []string) error {
	conf := doc.Child("configuration")
	stopped := doc.WithChild(conf, halted(conf, ids))
	if why := stuck(s, stopped, ids); why != "" {
		return refusal(why)
	}
	return nil
}

func refusal(why string) error {
	return session.Fail(api.CodeError, "%s\nNothing was removed. hcs resource delete --force removes it anyway, but then its own timeouts and on-fail no longer apply: if it does not stop, its node may be fenced.", why)
}

// holder keeps resources stopped for as long as their removal takes.
type holder struct {
	s      *session.Session
	before *cibxml.Element // the configuration as it was
	ids    []string
	on     []string // the nodes that ran them
	anew   bool     // the configuration may have changed since it was read
}

// halt has the cluster stop the resources.
func (h *holder) halt(ctx context.Context, doc *cibxml.Element) (version string, err error) {
	var e *session.Edited
	if h.anew {
		e, err = h.s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
			h.before = conf
			return halted(conf, h.ids), nil
		})
	} else {
		e, err = h.s.Write(ctx, doc, halted(h.before, h.ids))
	}
	if err != nil && ctx.Err() != nil { // nobody knows whether it got there
		return "", h.back(ctx, err)
	} else if err != nil {
		return "", err
	}
	return e.Version, nil
}

// wait waits until none of the resources runs.
func (h *holder) wait(ctx context.Context, version string) error {
	want, err := cib.ParseVersion(version)
	if err != nil {
		return err
	}
	limit := allowed(h.before, h.ids)
	if h.s.Wait > 0 {
		limit = h.s.Wait
	}
	begin, moved, told := time.Now(), time.Now(), false
	for {
		doc, err := h.s.Document(ctx)
		if err != nil {
			return err
		}
		have := cib.VersionOf(doc)
		left, why := h.ids, ""
		if have.SameConfiguration(want) || have.Compare(want) > 0 { // this node's copy may be behind
			cluster := state.Read(doc, h.s.Now())
			if left = running(doc, cluster, h.ids); len(left) == 0 {
				for _, n := range lost(cluster, h.on) {
					h.s.Warn("node %s was lost while %s had to stop. Why: hcs explain %s", n, strings.Join(h.ids, ", "), n)
				}
				return nil
			}
			if failed := blocked(cluster, left); failed != "" {
				return refusal(failed)
			}
			why = stuck(h.s, doc, left)
		}
		now := time.Now()
		if why == "" {
			moved = now
		}
		switch {
		case now.Sub(moved) > patience:
			return refusal(why)
		case now.Sub(begin) > limit:
			return session.Fail(api.CodeTimeout, "%s did not stop within %s%s. Nothing was removed; it may still be "+
				"running", strings.Join(left, ", "), limit, h.unfenced(ctx))
		case !told && now.Sub(begin) > silent && !h.s.JSON:
			told = true
			fmt.Fprintf(h.s.Err, "Waiting until %s has stopped%s; an interrupt leaves everything as it was.\n", strings.Join(left, ", "), h.unfenced(ctx))
		}
		select {
		case <-time.After(poll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// unfenced names a dead node for whose fence a stop may have to wait, as a part of a message.
func (h *holder) unfenced(ctx context.Context) string {
	crm := h.s.CRM()
	defer crm.Close()
	st, err := session.DCStatus(ctx, crm)
	if err != nil || len(st.Unfenced) == 0 {
		return ""
	}
	return " (" + session.Unfenced(st) + ")"
}

// back puts the resources into the configuration as they were, whether or not ctx has ended.
func (h *holder) back(ctx context.Context, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoing)
	defer cancel()
	_, err := h.s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) { return restored(conf, h.before, h.ids), nil })
	if err != nil {
		return session.Fail(session.Code(why), "%v\nThe resources stay disabled, because the configuration cannot be changed now (%v). Let them run again with: hcs resource enable %s",
			why, err, strings.Join(h.ids, " "))
	}
	return why
}

// running are those of the resources that run somewhere, or may: an operation of which the result is not known yet, even
// a probe, may find or leave them running.
func running(doc *cibxml.Element, c *state.Cluster, ids []string) []string {
	var found []string
	wanted := map[string]bool{} // not found yet
	for _, id := range ids {
		wanted[id] = true
	}
	note := func(id string) {
		if wanted[id] {
			delete(wanted, id)
			found = append(found, id)
		}
	}
	c.Primitives(func(r *state.Resource) {
		if wanted[r.ID] && r.Kind != "fence" &&
			slices.ContainsFunc(r.Active, func(p state.Place) bool { return !neverRan(doc, r.ID, p.Node) }) {
			note(r.ID)
		}
	})
	for _, bundle := range c.Resources {
		for _, part := range bundle.Parts {
			if len(part.Active) > 0 {
				note(part.ID)
				note(bundle.ID)
			}
		}
	}
	for n := range doc.Child("status").Tags("node_state") {
		isOnline := n.Get("crmd") == "online" || n.Get("remote_node") == "true" && n.Get("in_ccm") == "true"
		for r := range n.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
			for op := range r.Tags("lrm_rsc_op") {
				if op.Get("op-status") == pending && r.Get("class") != "stonith" && isOnline {
					id, _, _ := strings.Cut(r.ID(), ":")
					note(id)
				}
			}
		}
	}
	return found
}

// nodes are those on which resources run.
func nodes(c *state.Cluster, ids []string) []string {
	var names []string
	c.Primitives(func(r *state.Resource) {
		for _, p := range r.Active {
			if slices.Contains(ids, r.ID) && !slices.Contains(names, p.Node) {
				names = append(names, p.Node)
			}
		}
	})
	return names
}

// lost are the nodes that are no members now: a failed stop may have had them fenced.
func lost(c *state.Cluster, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		n := c.Node(name)
		return n == nil || n.Online || n.Remote != nil && !n.Unclean // its connection may have been stopped too
	})
}

// neverRan reports whether a node says that it failed to stop what never ran there: the cluster forgets it with the
// resource.
func neverRan(doc *cibxml.Element, id, node string) bool {
	found := false
	for n := range doc.Child("status").Tags("node_state") {
		if !strings.EqualFold(n.Get("uname"), node) {
			continue
		}
		for r := range n.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
			if name, _, _ := strings.Cut(r.ID(), ":"); name != id {
				continue
			}
			for op := range r.Tags("lrm_rsc_op") {
				if op.ID() == r.ID()+"_last_0" {
					if found = op.Get("operation") == "stop" && op.Get("crm-debug-origin") == lrm.OriginNeverRan; !found {
						return false
					}
				}
			}
		}
	}
	return found
}

// pending is the status of an operation that has not ended.
const pending = "-1"
