package proposal

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/managed"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// ownWrite is the cluster's last write on its own behalf.
type ownWrite struct {
	last    string    // what it changed, "" if nothing is missing. A refused write is not repeated.
	retryAt time.Time // after a failed commit
	// writtenAt is the time of the last write, and dueAt that of one that waits for more members to join.
	writtenAt, dueAt time.Time
}

func (m *Machine) maintain(now time.Time) {
	c := m.parts.Cluster
	if !m.own.retryAt.After(now) {
		m.own.retryAt = time.Time{}
	}
	m.own.dueAt = time.Time{}
	if m.parts.Role.IsActing() || m.head == nil || !m.parts.Members.IsSettled() || !m.own.retryAt.IsZero() {
		return
	}
	doc := managed.Complete(m.head, m.listMemberNodes(), m.listProperties())
	if doc == m.head {
		m.own.last = ""
		return
	}
	what := configdiff.Shorten(configdiff.List(m.head, doc))
	if what == m.own.last {
		return
	}
	if due := m.own.writtenAt.Add(m.pauseForJoins()); due.After(now) {
		m.own.dueAt = due
		return
	}
	m.own.last, m.own.writtenAt = what, now
	res, err := cib.Apply(m.parts.Documents.With(m.head), cib.Command{Op: cib.OpReplace, Section: "configuration",
		Input: doc.Child("configuration"), Client: "crmd", User: "hacluster", Origin: c.Node, Now: now.Unix()})
	if err != nil {
		m.out.Warnf("configuration", c.Node,
			"cannot write the CIB entries that the cluster maintains (%s): %v", what, err)
		return
	}
	m.propose(res.Doc, Write{})
}

// pauseForJoins is the time between two writes while a large cluster forms. Otherwise each node's entry would be a
// commit of its own, which every node has to apply.
func (m *Machine) pauseForJoins() time.Duration {
	const fewJoins, pausePerJoin = 6, 250 * time.Millisecond
	joining := 0
	for _, name := range m.parts.Members.Names() {
		if x := m.parts.Members.Member(name); !x.HasJoined && !x.IsRemote {
			joining++
		}
	}
	return time.Duration(max(0, joining-fewJoins)) * pausePerJoin
}

func (m *Machine) listProperties() []managed.Property {
	list := []managed.Property{{Name: "have-watchdog", Value: strconv.FormatBool(m.cfg.Watchdog)}}
	if m.cfg.Version != "" {
		list = append(list, managed.Property{Name: "dc-version", Value: m.cfg.Version})
	}
	return append(list, managed.Property{Name: "cluster-infrastructure", Value: "corosync"},
		managed.Property{Name: "cluster-name", Value: m.parts.Cluster.View.Cluster, Default: true})
}

// listMemberNodes returns the members that must have an entry in the configuration. A new one gets it when it has
// joined: before that, a clone would have one instance too many, and stop others for it.
func (m *Machine) listMemberNodes() (list []status.Node) {
	nodes := cib.Section(m.head, "nodes")
	for _, name := range m.parts.Members.Names() {
		x := m.parts.Members.Member(name)
		if key := status.NodeOf(x.ID, name); x.HasJoined || nodes.Find("node", key.ID) != nil {
			list = append(list, key)
		}
	}
	return list
}

// listAbsentNodes returns the other nodes that have an entry, and a status or the need of a fence. Only a deletion
// removes them.
func (m *Machine) listAbsentNodes() (list []status.Node) {
	for e := range cib.Section(m.head, "nodes").Tags("node") {
		key := status.Node{ID: e.ID(), Name: e.Get("uname")}
		if m.parts.Members.Member(key.Name) == nil && e.Get("type") != "remote" &&
			(m.parts.Cluster.Status.Find(key) != nil || m.parts.Cluster.IsUnclean(key.Name)) {
			list = append(list, key)
		}
	}
	return list
}
