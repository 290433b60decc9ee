package clusterfile

import (
	"fmt"
	"time"
)

// LinkMode says which links carry the traffic that is not heartbeats. Heartbeats use every link at once, because they also
// show whether a link works.
type LinkMode uint8

const (
	// Passive uses one link: of those that are up, the one with the highest priority. If several have it, the one with the
	// lowest number is used.
	Passive LinkMode = iota
	// Active uses every link that is up, all at the same time.
	Active
	// RoundRobin uses the links that are up in turn.
	RoundRobin
)

func (m LinkMode) String() string { return [...]string{"passive", "active", "rr"}[m] }

// Interface is one link, for all nodes: a section [[totem.interface]].
type Interface struct {
	// Priority is knet_link_priority, never 0.
	Priority int
	// PingTimeout is how long a link may have no heartbeat before it counts as down. 0 means the default, which is the
	// token divided by PongCount.
	PingTimeout time.Duration
	// PongCount is the number of successive heartbeats after which the link is up again.
	PongCount int
}

// defaultInterface has the settings of a link that is not in the file. They are knet's defaults.
var defaultInterface = Interface{Priority: 1, PongCount: 2}

// Timeout is how long a link may have no heartbeat before it counts as down.
func (i Interface) Timeout(token time.Duration) time.Duration {
	if i.PingTimeout > 0 {
		return i.PingTimeout
	}
	return token / time.Duration(i.PongCount)
}

// Interface returns the settings of a link.
func (t Totem) Interface(link int) Interface {
	if i, ok := t.Interfaces[link]; ok {
		return i
	}
	return defaultInterface
}

// noUseOfLink are the keys that Corosync has for a link and that have no meaning here.
var noUseOfLink = map[string]string{
	"knet_ping_interval": "heartbeats serve as pings: token_retransmits_before_loss_const + 1 are sent per token " +
		"timeout",
	"knet_ping_precision": "round-trip times are averaged as in TCP",
	"knet_transport":      "the only transport is encrypted UDP",
	"bindnetaddr":         "the addresses are [[node]] links",
	"broadcast":           "heartbeats are unicast",
	"mcastaddr":           "heartbeats are unicast",
	"mcastport":           "the port is [cluster] port",
	"ttl":                 "heartbeats are unicast",
}

// readInterfaces reads the settings of links. links is how many each node has.
func readInterfaces(s *Section, links int) map[int]Interface {
	all := make(map[int]Interface)
	for _, section := range s.Tables("interface") {
		number := section.Int("linknumber", 0, 0, maxLinks-1)
		i := Interface{
			Priority:    section.Int("knet_link_priority", defaultInterface.Priority, 0, 255),
			PingTimeout: section.Millis("knet_ping_timeout", 0, 0, maxTimer),
			PongCount:   section.Int("knet_pong_count", defaultInterface.PongCount, 1, 100),
		}
		if i.Priority == 0 { // for knet, 0 means the default and not the lowest priority
			i.Priority = defaultInterface.Priority
		}
		if _, twice := all[number]; twice {
			section.Problem("linknumber", "there are two sections for link %d", number)
		}
		if number >= links && links > 0 {
			section.Ignore("linknumber", fmt.Sprintf("there is no link %d; the nodes have %d, numbered from 0",
				number, links))
		}
		for key, why := range noUseOfLink {
			section.Ignore(key, why)
		}
		section.Done()
		all[number] = i
	}
	return all
}

var linkModes = map[string]LinkMode{"passive": Passive, "active": Active, "rr": RoundRobin}

// checkInterfaces reports a link whose timeout is shorter than the time between two heartbeats.
func (t *Totem) checkInterfaces(s *Section) {
	for number, i := range t.Interfaces {
		if i.PingTimeout > 0 && i.PingTimeout < 2*t.Interval() {
			s.Problem("interface",
				"knet_ping_timeout of link %d is %d ms, must be at least %d ms: heartbeats are sent every %d ms",
				number, i.PingTimeout.Milliseconds(), 2*t.Interval().Milliseconds(), t.Interval().Milliseconds())
		}
	}
}
