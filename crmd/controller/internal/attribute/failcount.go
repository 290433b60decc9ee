package attribute

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

// Failed counts the failure of an operation.
type Failed struct {
	Node string
	Op   lrm.Op
	// Ignored is on-fail=ignore. As in Pacemaker it applies only to the first result: a recurring operation that fails
	// later is counted.
	Ignored bool
	// Fatal makes the resource leave the node.
	Fatal bool
}

// ClearFailures deletes fail counts. An empty field matches everything.
type ClearFailures struct {
	Resources  string // a regular expression
	Node, Task string
	IntervalMs int64
}

func (Failed) input()        {}
func (ClearFailures) input() {}

// Other parts ask for both as outputs.
func (Failed) Effect()        {}
func (ClearFailures) Effect() {}

func (m *Machine) countFailure(now time.Time, in Failed) {
	op, count := in.Op.Recorded(), "value++"
	injected := op.Transition.Transition < 0
	switch {
	case op.Task == "start" && m.c.Options().StartFailureIsFatal, op.Task == "stop", in.Fatal:
		count = "INFINITY"
	case op.Task == "start", op.Task == "promote", op.Task == "demote", op.IntervalMs > 0, injected:
	default:
		return // a probe or a migration: the scheduler needs only the result itself
	}
	resource, _, _, err := lrm.ParseOpKey(op.Key)
	if err != nil {
		resource = op.Key
	}
	set := func(prefix, value string) {
		name := fmt.Sprintf("%s-%s#%s_%d", prefix, resource, op.Task, op.IntervalMs)
		m.set(now, api.AttrUpdate{Op: "update", Name: name, Node: in.Node, Value: value, Dampen: -1})
	}
	if !in.Ignored {
		set("fail-count", count)
	}
	set("last-failure", strconv.FormatInt(now.Unix(), 10))
}

func (m *Machine) clearFailures(now time.Time, in ClearFailures) {
	pattern := "^(fail-count|last-failure)-"
	if in.Resources != "" && in.Task != "" {
		pattern += fmt.Sprintf("(%s)(#%s_%d)?$", in.Resources, regexp.QuoteMeta(in.Task), in.IntervalMs)
	} else if in.Resources != "" {
		pattern += "(" + in.Resources + ")(#.+_[0-9]+)?$"
	}
	if in.Node != "" {
		m.set(now, api.AttrUpdate{Op: "delete", Pattern: pattern, Node: in.Node})
		return
	}
	for _, n := range m.c.Status.Nodes() {
		m.set(now, api.AttrUpdate{Op: "delete", Pattern: pattern, Node: n.Key().Name})
	}
}

// FindFailedStarts returns the resources that could not be started on some node.
func FindFailedStarts(s *livestatus.Section) map[string]bool {
	failed := make(map[string]bool)
	for _, n := range s.Nodes() {
		for name := range n.Attributes() {
			op, isCount := strings.CutPrefix(name, "fail-count-")
			if resource, isStart := strings.CutSuffix(op, "#start_0"); isCount && isStart {
				failed[resource] = true
			}
		}
	}
	return failed
}
