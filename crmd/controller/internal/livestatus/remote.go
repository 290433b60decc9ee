package livestatus

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// IsRemote reports whether the node is a remote or guest node.
func (n *Node) IsRemote() bool { return n != nil && n.source.Get(lrm.AttrRemoteNode) == "true" }

// MarkRemote records whether a remote node is connected. It has no crmd, and is never expected to join.
func (n *Node) MarkRemote(presence Presence, origin string) {
	n.setProperty(lrm.AttrRemoteNode, "true")
	if presence == Present {
		n.setProperty(lrm.AttrFenced, "0")
	}
	if n.state.Presence != presence {
		n.Update(State{Presence: presence, Origin: origin})
	}
}

// SetRecord shows the durable record of a remote node to the scheduler, and reports whether that has changed.
func (n *Node) SetRecord(address string, isInUse, drains bool) bool {
	before := n.source
	n.setProperty(lrm.AttrAddress, address)
	n.setFlag(lrm.AttrInUse, isInUse)
	n.setFlag(lrm.AttrDrain, drains)
	return n.source != before
}

func (n *Node) setFlag(name string, isSet bool) {
	if isSet {
		n.setProperty(name, "true")
	} else {
		n.setProperty(name, "")
	}
}

// SetFenceTime records when a remote node was fenced.
func (n *Node) SetFenceTime(at time.Time) {
	n.setProperty(lrm.AttrFenced, strconv.FormatInt(at.Unix(), 10))
}

// IsInMaintenance reports whether a remote node is in maintenance.
func (n *Node) IsInMaintenance() bool { return n != nil && n.source.Get(lrm.AttrMaintenance) == "1" }

// SetMaintenance records whether a remote node is in maintenance.
func (n *Node) SetMaintenance(on bool) {
	if on {
		n.setProperty(lrm.AttrMaintenance, "1")
	} else if n.source.Get(lrm.AttrMaintenance) != "" {
		n.setProperty(lrm.AttrMaintenance, "0")
	}
}

// UnreachableFrom returns the cluster nodes that cannot reach a remote node.
func (n *Node) UnreachableFrom() []string {
	if n == nil {
		return nil
	}
	return strings.Fields(n.source.Get(lrm.AttrUnreachableFrom))
}

// SetUnreachableFrom replaces that list.
func (n *Node) SetUnreachableFrom(hosts []string) {
	n.setProperty(lrm.AttrUnreachableFrom, strings.Join(hosts, " "))
}

// setProperty sets an attribute of the node_state element that has no field; "" removes it.
func (n *Node) setProperty(name, value string) {
	if n.source.Get(name) == value {
		return
	}
	if n.source = n.source.WithAttr(name, value); value == "" {
		n.source.Unset(name)
	}
	n.markChanged()
}

// IsConnection reports whether the resource connects a remote or guest node.
func (r *Resource) IsConnection() bool {
	e := r.element()
	return lrm.IsConnectionAgent(e.Get("class"), e.Get("provider"), e.Get("type"))
}

// Container returns the resource in which the guest of a connection runs, "" for any other resource.
func (r *Resource) Container() string { return r.element().Get("container") }

// LastResult returns the last operation that does not recur and has ended, the zero value if there is none.
func (r *Resource) LastResult() (last lrm.Op) {
	for _, op := range r.Ops() {
		if op.IntervalMs == 0 && op.Status != lrm.Pending && op.CallID >= last.CallID && op.Task != "asyncmon" {
			last = op
		}
	}
	return last
}
