package engine

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// The nodes take over a changed cluster file one after the other, and its links may not work. So the links that it
// does not have any more, or has under another number or with other addresses, go on as former links beside the new
// ones until every node that is alive has the same file and hears this one on a link of it.

// relink is how far a change of links has come.
type relink struct {
	since time.Time // everything has been as it should since then
	begun time.Time
	noted bool
}

// maxFormer bounds the former links; of many changes in a row the last ones count.
const maxFormer = 24

// relinkPatience is how long a change of links may take before that is worth a word.
const relinkPatience = 15 * time.Second

// Path is one way out of this node: its address there, and the number of the link for those who receive the packets.
type Path struct {
	Local  netip.Addr
	Number int
}

// Paths are this node's, by the index that outputs call Link.
func (e *Engine) Paths() []Path {
	own := e.cfg.Nodes[e.self].Addrs
	list := make([]Path, len(own))
	for k, a := range own {
		list[k] = Path{Local: a, Number: e.cfg.number(k)}
	}
	return list
}

// Nodes are the configured nodes with their addresses on former links behind the others. An address that is not valid
// means that the node is not reached over that link.
func (e *Engine) Nodes() []Node { return slices.Clone(e.cfg.Nodes) }

// number is the number of a link for the other nodes.
func (c *Config) number(link int) int {
	if at := link - (len(c.Nodes[0].Addrs) - len(c.former)); at >= 0 && at < len(c.former) {
		return c.former[at]
	}
	return link
}

func (c *Config) index(id api.NodeID) int {
	return slices.IndexFunc(c.Nodes, func(n Node) bool { return n.ID == id })
}

// linkTo finds the link with that number between these addresses of this node and another, -1 when there is none.
func (c *Config) linkTo(self, peer, number int, local, remote netip.Addr) int {
	for k, a := range c.Nodes[peer].Addrs {
		if c.number(k) == number && a == remote && c.Nodes[self].Addrs[k] == local {
			return k
		}
	}
	return -1
}

// sameLinks says for each link to a peer which one it was before, -1 for a new one.
func (c *Config) sameLinks(self, peer int, was *Config, wasSelf, wasPeer int) []int {
	same := make([]int, len(c.Nodes[peer].Addrs))
	for k, a := range c.Nodes[peer].Addrs {
		same[k] = was.linkTo(wasSelf, wasPeer, c.number(k), c.Nodes[self].Addrs[k], a)
	}
	return same
}

// rearranged puts what is kept of each link in its new place.
func rearranged(links []link, same []int) []link {
	list := make([]link, len(same))
	for k, from := range same {
		if from >= 0 && from < len(links) {
			list[k] = links[from]
		}
	}
	return list
}

// withFormer adds the links that were in force and are not in cfg, to the nodes that are heard.
func (e *Engine) withFormer(cfg Config) Config {
	was, self := &e.cfg, cfg.index(e.cfg.Self)
	cfg.Nodes = slices.Clone(cfg.Nodes)
	for k, local := range was.Nodes[e.self].Addrs {
		if len(cfg.former) == maxFormer {
			break
		}
		number, used := was.number(k), false
		addrs := make([]netip.Addr, len(cfg.Nodes))
		addrs[self] = local
		for i, n := range cfg.Nodes {
			j := was.index(n.ID)
			if i == self || j < 0 || !e.alive(n.ID) || !was.Nodes[j].Addrs[k].IsValid() || cfg.linkTo(self, i, number, local, was.Nodes[j].Addrs[k]) >= 0 {
				continue
			}
			addrs[i], used = was.Nodes[j].Addrs[k], true
		}
		if !used {
			continue
		}
		for i := range cfg.Nodes {
			cfg.Nodes[i].Addrs = append(slices.Clip(cfg.Nodes[i].Addrs), addrs[i])
		}
		cfg.former = append(slices.Clip(cfg.former), number)
	}
	e.relink = relink{}
	return cfg
}

// alive reports whether a node is heard.
func (e *Engine) alive(id api.NodeID) bool {
	return !e.detector.LastHeard(id).IsZero() && !e.detector.Silent(id)
}

// endFormer gives the former links up as soon as nobody needs them.
func (e *Engine) endFormer(now time.Time) {
	if len(e.cfg.former) == 0 {
		return
	}
	r := &e.relink
	if r.begun.IsZero() {
		r.begun = now
	}
	if why := e.needsFormer(now); why != "" {
		r.since = time.Time{}
		if !r.noted && now.Sub(r.begun) >= relinkPatience {
			r.noted = true
			e.note(true, "the previous links stay in use: "+why)
		}
		return
	}
	if r.since.IsZero() {
		r.since = now
	}
	if now.Sub(r.since) < e.cfg.Timing.Consensus {
		return
	}
	cfg := e.cfg
	cfg.Nodes = slices.Clone(cfg.Nodes)
	for i := range cfg.Nodes {
		n := &cfg.Nodes[i]
		n.Addrs = n.Addrs[:len(n.Addrs)-len(cfg.former)]
	}
	cfg.former = nil
	e.apply(now, cfg)
	e.dirty = true
	e.out = append(e.out, Relinked{})
	e.note(false, "every node now uses the links of the cluster file; closed the old ones")
}

// needsFormer says why the former links cannot be given up, "" when they can.
func (e *Engine) needsFormer(now time.Time) string {
	for i := range e.cfg.Nodes {
		n := &e.cfg.Nodes[i]
		if i == e.self || !e.alive(n.ID) {
			continue
		}
		if e.peers[i].file != e.cfg.FileDigest {
			return n.Name + " has a different cluster file"
		}
		if !e.reached(now, i) {
			return "no link of the cluster file works between this node and " + n.Name
		}
	}
	return ""
}

// reached reports whether a link of the cluster file carries heartbeats to the peer and back.
func (e *Engine) reached(now time.Time, peer int) bool {
	states := e.detector.Links(e.cfg.Nodes[peer].ID)
	for k := range e.peers[peer].links[:len(e.peers[peer].links)-len(e.cfg.former)] {
		back := time.Duration(e.stamp(now)-e.peers[peer].links[k].echoed) * time.Microsecond
		if states[k].Up && e.peers[peer].links[k].echoed != 0 && back <= e.cfg.Timing.Token {
			return true
		}
	}
	return false
}

// linkOf is the index of the link on which a packet has come, -1 when there is none like it.
func (e *Engine) linkOf(peer int, in *Packet) int {
	if !in.From.IsValid() {
		return in.Link
	}
	for k, a := range e.cfg.Nodes[peer].Addrs {
		if a == in.From && e.cfg.number(k) == in.Link && (!in.Local.IsValid() || e.cfg.Nodes[e.self].Addrs[k] == in.Local) {
			return k
		}
	}
	return -1
}

// texts are the node's addresses, each once.
func (n *Node) texts() []string {
	list := make([]string, 0, len(n.Addrs))
	for _, a := range n.Addrs {
		if text := a.String(); a.IsValid() && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}

func (n *Node) addrs() string { return strings.Join(n.texts(), " and ") }
