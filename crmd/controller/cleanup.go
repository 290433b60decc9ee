package controller

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// cleanup deletes the operation history of resources, so that they are probed again. With Refresh it deletes every history,
// otherwise only those that contain a failure.
func (m *Machine) cleanup(now time.Time, in Cleanup) {
	if !m.role.leads {
		m.emit(Answer{Ticket: in.Ticket, Err: ErrNotDC})
		return
	}
	r := in.Request
	names := namesOf(m.config, r.Resource)
	asked := regexp.MustCompile("^(" + names + ")$")
	m.clearFailures(now, names, r.Node, r.Operation, r.Interval)
	var cleaned []string
	for ns := range m.status.Tags("node_state") {
		node := ns.Get("uname")
		if r.Node != "" && !strings.EqualFold(r.Node, node) {
			continue
		}
		for x := range ns.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
			if r.Resource != "" && !asked.MatchString(x.ID()) {
				continue
			}
			if !r.Refresh && !hasFailure(x.Tags("lrm_rsc_op"), r) {
				continue
			}
			m.forget(node, x.ID())
			m.send(node, api.Order{Kind: api.OrderDelete, Rsc: x.ID()})
			cleaned = append(cleaned, x.ID()+" on "+node)
		}
	}
	if cleaned != nil {
		m.want("Resource history deleted")
		m.trigger(api.CauseAsked, r.Node, "cleanup or refresh of "+shorten(slices.Clone(cleaned)))
	}
	m.emit(Answer{Ticket: in.Ticket, Value: api.CleanupReply{Cleaned: cleaned}})
}

// namesOf returns a pattern that matches the names under which the history knows a resource and everything that belongs to
// it: the members of a group, the instances of a clone, the containers and addresses of a bundle. "" stands for all
// resources.
func namesOf(cib *cibxml.Element, rsc string) string {
	if rsc == "" {
		return ""
	}
	names := []string{regexp.QuoteMeta(rsc)}
	if !instance.MatchString(rsc) {
		names[0] += "(:[0-9]+)?"
	}
	cib.Child("configuration").Child("resources").Walk(func(e *cibxml.Element) bool {
		if e.ID() != rsc {
			return true
		}
		if e.Name == "bundle" {
			names = append(names, regexp.QuoteMeta(rsc)+"-([a-z]+-)?[0-9.:a-f]+")
		}
		e.Walk(func(p *cibxml.Element) bool {
			if p.Name == "primitive" && p != e {
				names = append(names, regexp.QuoteMeta(p.ID())+"(:[0-9]+)?")
			}
			return true
		})
		return false
	})
	return strings.Join(names, "|")
}

func hasFailure(ops func(func(*cibxml.Element) bool), r api.CleanupRequest) bool {
	for e := range ops {
		op := lrm.ParseOp(e)
		if rc := op.RC.Effective(); !op.Failed() || isProbe(op) && (rc == lrm.RCOK || rc == lrm.RCPromoted) { // it was found running
			continue
		}
		if r.Operation == "" || op.Task == r.Operation && op.IntervalMs == r.Interval {
			return true
		}
	}
	return false
}
