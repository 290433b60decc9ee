package clusterfile

import "time"

// Totem is section [totem], with Corosync's names. Times in the file are in milliseconds.
type Totem struct {
	// Token is how long a node may be silent before it counts as lost, as it is in the file. Effective adds the
	// coefficient.
	Token            time.Duration
	TokenCoefficient time.Duration
	// Retransmits is token_retransmits_before_loss_const. A node sends Retransmits+1 heartbeats during one Token.
	Retransmits int
	// Consensus bounds how long survivors may need to agree on one view.
	Consensus time.Duration
	// Join is how long a node waits for other nodes that start at the same time, before it proposes a view.
	Join time.Duration
	// StallGrace is the least grace period of a node that has reported a shortage of CPU time or memory, or whose
	// corosyncd has ended while its machine runs on. File.Grace is that of any node.
	StallGrace time.Duration
	// TokenWarning is how long a silence must be for a warning, in percent of the token; 0 means never.
	TokenWarning int
	// Mode is link_mode. Interfaces contains the links with settings of their own, by number.
	Mode       LinkMode
	Interfaces map[int]Interface
	nodes      int
}

// The minimum is Corosync's, for all timers of totem. A value above the maximum can only be an error.
const (
	minTimer = 30 * time.Millisecond
	maxTimer = time.Hour
	// minInterval is the shortest time between heartbeats that a Go timer can keep on a busy machine.
	minInterval = 5 * time.Millisecond
)

// Effective returns the token timeout that applies. The coefficient is added for each node after the second.
func (t Totem) Effective() time.Duration {
	return t.Token + time.Duration(max(0, t.nodes-2))*t.TokenCoefficient
}

// Interval is the time between two heartbeats of a node.
func (t Totem) Interval() time.Duration { return t.Effective() / time.Duration(t.Retransmits+1) }

// noUse are keys of Corosync that have no meaning here, because every node sends its heartbeats to every other node. Each
// has its reason.
var noUse = map[string]string{
	"version":                         "there is only one file format",
	"cluster_name":                    "the name is [cluster] name",
	"config_version":                  "the cluster replicates the file automatically",
	"transport":                       "the only transport is encrypted UDP",
	"ip_version":                      "links are addresses, not names",
	"ip_dscp":                         "heartbeats carry no DSCP mark",
	"crypto_model":                    "every packet is encrypted with AES-256-GCM",
	"crypto_cipher":                   "every packet is encrypted with AES-256-GCM",
	"crypto_hash":                     "every packet is encrypted with AES-256-GCM",
	"secauth":                         "every packet is encrypted with AES-256-GCM",
	"keyfile":                         "the key is /etc/holdfast/gossip.key",
	"key":                             "the key is /etc/holdfast/gossip.key",
	"netmtu":                          "heartbeats fit into every MTU",
	"nodeid":                          "the id is [[node]] id",
	"clear_node_high_bit":             "ids are never generated",
	"threads":                         "Holdfast has no such threads",
	"token_retransmit":                "Holdfast has no token ring, so no token is retransmitted",
	"hold":                            "Holdfast has no token ring, so no token is held",
	"send_join":                       "joins need no random delay",
	"merge":                           "partitions are detected and merged on every heartbeat",
	"downcheck":                       "links are monitored with heartbeats",
	"fail_recv_const":                 "Holdfast has no token ring",
	"seqno_unchanged_const":           "Holdfast has no token ring",
	"heartbeat_failures_allowed":      "failure detection always uses heartbeats",
	"max_network_delay":               "round-trip times are measured",
	"window_size":                     "Holdfast has no message ring",
	"max_messages":                    "Holdfast has no message ring",
	"miss_count_const":                "Holdfast has no message ring",
	"cancel_token_hold_on_retransmit": "Holdfast has no token ring, so no token is held",
	"block_unlisted_ips":              "packets from unlisted addresses are always dropped",
	"knet_pmtud_interval":             "the path MTU is probed every 30 s",
	"knet_mtu":                        "the path MTU is discovered automatically",
	"knet_compression_model":          "heartbeats are too small to compress",
	"knet_compression_threshold":      "heartbeats are too small to compress",
	"knet_compression_level":          "heartbeats are too small to compress",
}

// NoUse says why a key that Corosync has in [totem] has no meaning here. ok is false when the key has one.
func NoUse(key string) (why string, ok bool) {
	why, ok = noUse[key]
	return why, ok
}

// defaultGrace rides out a pause of 7 s. With the default token, it is as patient as Corosync with three nodes.
const defaultGrace = 7 * time.Second

// readGrace derives the grace period unless the file sets it. A file that sets the token gets Corosync's tolerance,
// token plus consensus. A budget has always had to cover StallGrace, and may have no room for more.
func readGrace(s *Section, f *File) time.Duration {
	grace := defaultGrace
	switch {
	case s.Has("stall_grace"):
		return f.Totem.StallGrace
	case s.Has("token"):
		grace = f.Totem.Consensus
	}
	if f.Fencing.Budget > 0 {
		return min(grace, f.Totem.StallGrace)
	}
	return grace
}

func readTotem(s *Section, nodes []Node) Totem {
	links := 0
	if len(nodes) > 0 {
		links = len(nodes[0].Links)
	}
	t := Totem{
		Token:            s.Millis("token", time.Second, minTimer, maxTimer),
		TokenCoefficient: s.Millis("token_coefficient", 0, 0, maxTimer),
		Retransmits:      s.Int("token_retransmits_before_loss_const", 4, 0, 100),
		Join:             s.Millis("join", 50*time.Millisecond, time.Millisecond, maxTimer),
		StallGrace:       s.Millis("stall_grace", 3*time.Second, 0, time.Minute),
		TokenWarning:     s.Int("token_warning", 75, 0, 100),
		Mode:             linkModes[s.Word("link_mode", "passive", "passive", "active", "rr")],
		Interfaces:       readInterfaces(s, links),
		nodes:            len(nodes),
	}
	if t.Retransmits == 0 { // for Corosync, 0 means the default
		t.Retransmits = 4
	}
	t.Consensus = s.Millis("consensus", t.Effective()*6/5, minTimer, maxTimer)
	if t.Consensus < t.Join {
		s.Problem("consensus", "is %d ms, must not be less than join, which is %d ms", t.Consensus.Milliseconds(), t.Join.Milliseconds())
	}
	if t.Interval() < minInterval {
		s.Problem("token", "%d ms with %d heartbeats gives an interval of %.1f ms; intervals below %d ms are "+
			"unreliable: raise token or lower token_retransmits_before_loss_const",
			t.Effective().Milliseconds(), t.Retransmits+1, float64(t.Interval().Microseconds())/1000, minInterval.Milliseconds())
	}
	t.checkInterfaces(s)
	for _, key := range s.Keys() {
		if why, ok := noUse[key]; ok {
			s.Ignore(key, why)
		}
	}
	s.Done()
	return t
}
