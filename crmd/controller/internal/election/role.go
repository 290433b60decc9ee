package election

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Leads reports whether this node is the DC.
func (m *Machine) Leads() bool { return m.leads }

// IsActing reports whether this node is the DC without a raft majority.
func (m *Machine) IsActing() bool { return m.acting }

// Since is when this node became the DC.
func (m *Machine) Since() time.Time { return m.since }

// BootDeadline is until when this DC waits for nodes that it has never seen. A wait before its election counts.
func (m *Machine) BootDeadline() time.Time {
	return cmp.Or(m.coldStart, m.since).Add(m.c.BootTimeout())
}

// Generation is the one under which members join this DC, and which its actions carry.
func (m *Machine) Generation() api.Generation { return m.generation }

// IsOutdated reports whether members must not be asked to join until there is a NewGeneration.
func (m *Machine) IsOutdated() bool { return m.outdated }

// IsMirroredDCPresent reports whether the last elected DC that has sent its status is still a member.
func (m *Machine) IsMirroredDCPresent() bool { return m.c.Member(m.campaign.dc) != nil }

// DC returns the node that leads, "" if none is known.
func (m *Machine) DC() string {
	switch leader := m.c.Raft.Leader; {
	case m.leads:
		return m.c.Node
	case leader != m.c.Node && m.c.Member(leader) != nil:
		return leader
	}
	return ""
}

// KnownDC is like DC, but also names an acting DC that this node follows.
func (m *Machine) KnownDC() (name string, isActing bool) {
	if dc := m.DC(); dc != "" {
		return dc, m.acting
	}
	return m.actingDC, m.actingDC != ""
}

// Describe says how this node leads.
func (m *Machine) Describe() string {
	switch {
	case !m.acting:
		return m.c.Node + " is the DC"
	case m.c.HasRaftMajority():
		return m.c.Node + " is the acting DC: raft cannot elect a leader, so the configuration is read-only"
	}
	return m.c.Node + " is the acting DC: raft has no majority in this partition, so the configuration is read-only"
}

// ExplainReadOnly says why the configuration cannot be changed, "" if it can.
func (m *Machine) ExplainReadOnly() string {
	switch c := m.c; {
	case m.DC() == "":
		return "the configuration is read-only: no DC is elected"
	case !m.acting:
		return ""
	case !c.View.Quorum.Quorate:
		return "the configuration is read-only: this partition has no quorum (" + c.View.Quorum.Reason + "). " +
			"If the missing nodes are off, run `hcs node give-up NODE...`"
	case c.IsVolatile(c.Node):
		return "the configuration is read-only until the state disk of " + c.Node + " works again: see `hcs alarms`"
	case m.CanElect(nil) || len(c.VotersOutside(&c.View)) == 0:
		return "the configuration is read-only: raft cannot elect a leader although a majority of voters is online; " +
			"run `hcs doctor` to check for overload, firewalls and full disks"
	case len(m.ListAwaited()) > 0:
		return "the configuration is read-only until one of the missing nodes is back (" +
			strings.Join(m.ListAwaited(), ", ") + "): it may have newer changes. To continue without those, run " +
			"`hcs node give-up " + strings.Join(m.ListAwaited(), " ") + "`"
	case c.Options().Maintenance:
		return "the configuration is read-only until the missing nodes are fenced or back. Maintenance mode " +
			"suspends this fencing: run `hcs stonith fence NODE`"
	}
	return "the configuration is read-only until the missing nodes are fenced or back: raft has no majority in " +
		"this partition. If fencing fails, correct the device with `hcs stonith update`, or make sure that the node " +
		"is off and run `hcs stonith confirm NODE`"
}

// ExpectsMajority reports whether this acting DC needs only an election or a fence to write again.
func (m *Machine) ExpectsMajority() bool {
	c := m.c
	return c.View.Quorum.Quorate && !c.IsVolatile(c.Node) &&
		(m.CanElect(nil) || len(m.ListAwaited()) == 0 && !c.Options().Maintenance)
}

// Admit returns an error if another node asks this one to join while it hears an elected DC. That node may have an old
// configuration.
func (m *Machine) Admit(in api.Enlist) error {
	c, g := m.c, in.Generation
	if c.Raft.Leader == in.DC || c.Member(c.Raft.Leader) == nil || !c.HasRaftMajority() || g.Epoch > c.Raft.Epoch ||
		g.Term > c.Raft.Term {
		return nil
	}
	return fmt.Errorf("%s follows %s, which is the raft leader", c.Node, c.Raft.Leader)
}

// IsOutsider reports whether this node has never had a DC, and is alone without quorum or without a vote.
func (m *Machine) IsOutsider() bool {
	c := m.c
	canLead := c.View.Quorum.Quorate && c.Raft.Started && c.IsVoter(c.Node)
	return !m.everLed && m.DC() == "" && (c.View.Ring.Seq == 0 || len(c.View.Members) == 1 && !canLead)
}
