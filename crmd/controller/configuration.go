package controller

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// ErrNotDC is the answer to a request that came when this node had just ceased to be the DC. Nothing was done.
var ErrNotDC = errors.New("this node is no longer the DC; try again")

// docCache keeps the assembled document until one of its parts changes.
type docCache struct {
	config, status *cibxml.Element
	num            int
	dc             string
	quorate        bool
	doc            *cibxml.Element
}

// Document is the whole CIB as this node sees it: the committed configuration and the status.
func (m *Machine) Document() *cibxml.Element { return m.assemble(&m.doc, m.config) }

func (m *Machine) assemble(c *docCache, config *cibxml.Element) *cibxml.Element {
	if config == nil {
		return nil
	}
	dc := m.DC()
	if c.doc != nil && c.config == config && c.status == m.status && c.num == m.numUpdates && c.dc == dc && c.quorate == m.view.Quorum.Quorate {
		return c.doc
	}
	doc := config.WithAttr("num_updates", strconv.Itoa(m.numUpdates))
	doc.Set("have-quorum", map[bool]string{true: "1", false: "0"}[m.view.Quorum.Quorate])
	if id := m.nodeID(dc); id != 0 {
		doc.Set("dc-uuid", id.String())
	} else {
		doc.Unset("dc-uuid")
	}
	doc.Children = []*cibxml.Element{config.Child("configuration"), m.status}
	*c = docCache{config, m.status, m.numUpdates, dc, m.view.Quorum.Quorate, doc}
	return doc
}

// DC is the name of the node that leads, "" when none is known.
func (m *Machine) DC() string {
	switch {
	case m.role.leads:
		return m.cfg.Node
	case m.raft.Leader != "" && m.memberNamed(m.raft.Leader) != nil && m.raft.Leader != m.cfg.Node:
		return m.raft.Leader
	default:
		return ""
	}
}

// version counts num_updates: the number rises with every change of the status, and starts again with every change of the
// configuration. The other nodes take it from the DC.
func (m *Machine) version() {
	if !m.role.leads || m.config == nil {
		return
	}
	epoch := m.config.Get("admin_epoch") + "." + m.config.Get("epoch")
	switch {
	case epoch != m.epochSeen:
		m.epochSeen, m.numUpdates = epoch, 0
	case m.doc.doc != nil && (m.doc.status != m.status || m.doc.quorate != m.view.Quorum.Quorate || m.doc.dc != m.DC()):
		m.numUpdates++
	}
	m.Document()
}

// configChanged takes over a newly committed configuration.
func (m *Machine) configChanged(doc *cibxml.Element) {
	old := m.config
	m.config = doc
	// head is behind after a moment without a majority, in which the proposals counted as lost.
	if len(m.pending) == 0 || cib.VersionOf(doc).Compare(cib.VersionOf(m.head)) > 0 {
		m.head = doc
	}
	m.takeEffect(doc)
	if !m.role.leads || old == nil {
		return
	}
	if old.Child("configuration") == doc.Child("configuration") {
		return
	}
	words := differences(old, doc)
	if agreements(words) {
		return
	}
	m.recall()
	reason := "Configuration change"
	if what := changed(words, doc); what != "" {
		reason += ": " + what
	}
	m.want(reason)
	if doc.Get("update-client") == "crmd" {
		m.trigger(api.CauseOwnChange, "", reason)
	} else {
		m.trigger(api.CauseAsked, "", reason)
	}
}

// ReadOnly says why the configuration cannot be changed now. It is "" when it can be changed.
func (m *Machine) ReadOnly() string {
	switch {
	case m.role.leads && m.role.acting && m.raftMajority():
		return "the configuration is read-only: raft cannot elect a leader although a majority of voters is online; " +
			"check for overload or full disks"
	case m.role.leads && m.role.acting && m.view.Quorum.Quorate && m.mayLack():
		return "the configuration is read-only until one of the missing nodes is back (" +
			strings.Join(m.votersOutside(m.view), ", ") + "): it may have newer changes"
	case m.role.leads && m.role.acting && m.view.Quorum.Quorate && m.optionBool("maintenance-mode", false):
		return "the configuration is read-only until the missing nodes are fenced or back. Maintenance mode " +
			"suspends this fencing: run `hcs stonith fence NODE`"
	case m.role.leads && m.role.acting && m.view.Quorum.Quorate:
		return "the configuration is read-only until the missing nodes are fenced or back: raft has no majority in this partition"
	case m.role.leads && m.role.acting:
		return "the configuration is read-only: this partition has no quorum (" + m.view.Quorum.Reason + ")"
	case m.DC() == "":
		return "the configuration is read-only: no DC is elected"
	default:
		return ""
	}
}

// option is a cluster option's value, "" when it is not set.
func (m *Machine) option(name string) string { return cib.Option(m.configSection("crm_config"), name) }

func (m *Machine) configSection(name string) *cibxml.Element {
	return m.config.Child("configuration").Child(name)
}

func (m *Machine) optionDuration(name string, fallback time.Duration) time.Duration {
	if s := m.option(name); s != "" {
		if ms, err := value.Duration(s); err == nil {
			return time.Duration(ms) * time.Millisecond
		}
	}
	return fallback
}

func (m *Machine) optionInt(name string, fallback int) int {
	if n, err := strconv.Atoi(m.option(name)); err == nil {
		return n
	}
	return fallback
}

func (m *Machine) optionBool(name string, fallback bool) bool {
	if b, err := value.Bool(m.option(name)); err == nil {
		return b
	}
	return fallback
}

// ThrottleOf returns a node's throttle settings. Cluster options override what the cluster file says for all nodes. What
// the file says for this one node overrides both, as the environment of a node does in Pacemaker.
func (m *Machine) ThrottleOf(node string) throttle.Config {
	all := m.throttles.All
	c, differs := m.throttles.Nodes[node]
	if !differs {
		c = all
	}
	if !c.OwnActionLimit && c.NodeActionLimit == all.NodeActionLimit {
		c.NodeActionLimit = m.optionInt("node-action-limit", c.NodeActionLimit)
	}
	if s := m.option("load-threshold"); s != "" && !c.OwnLoadThreshold && c.LoadThreshold == all.LoadThreshold {
		if n, err := strconv.ParseFloat(trimPercent(s), 64); err == nil {
			c.LoadThreshold = n / 100
		}
	}
	return c
}

func trimPercent(s string) string {
	if n := len(s); n > 0 && s[n-1] == '%' {
		return s[:n-1]
	}
	return s
}
