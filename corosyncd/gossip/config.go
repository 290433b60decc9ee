package gossip

import (
	"time"

	"github.com/hashicorp/memberlist"
)

// SetToken makes memberlist's probe and suspicion times follow another token.
func (g *Gossip) SetToken(token time.Duration) {
	if g.token.Swap(int64(token)) != int64(token) {
		g.wake(g.moved)
	}
}

func (g *Gossip) currentToken() time.Duration { return time.Duration(g.token.Load()) }

// probeTimeout lets a direct and an indirect probe finish between the first suspicion, at half the token, and the loss.
func probeTimeout(token time.Duration) time.Duration { return token / 5 }

// sharedTransport outlives a memberlist instance.
type sharedTransport struct{ *transport }

func (sharedTransport) Shutdown() error { return nil }

func (g *Gossip) config(t memberlist.Transport, token time.Duration) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = g.cfg.Self
	c.Label = g.cfg.Cluster
	c.Transport = t
	c.Keyring = g.keys
	c.AdvertisePort, c.BindPort = g.cfg.Port, g.cfg.Port
	c.RequireNodeNames = true
	c.EnableCompression = false
	c.TCPTimeout = streamTimeout
	c.DisableTcpPings = true
	c.UDPBufferSize = g.cfg.MTU
	// Four sends, memberlist's default for small clusters, leave one cluster in five with a node that has not
	// heard of another for seconds.
	c.RetransmitMult = 8
	c.PushPullInterval = 5 * time.Second
	// An idle node should sleep: this is half as often as memberlist would, and as it does in wide area networks.
	c.GossipInterval = 500 * time.Millisecond
	// The suspicion timeout is four probe intervals. So memberlist drops a node only after the heartbeats have lost it.
	c.ProbeInterval, c.ProbeTimeout = 2*token, probeTimeout(token)
	c.SuspicionMaxTimeoutMult = 1
	c.AwarenessMaxMultiplier = 2
	c.DNSConfigPath = "/dev/null" // addresses are given, nothing is looked up
	c.Delegate = (*delegate)(g)
	c.Alive = (*delegate)(g)
	c.Conflict = (*delegate)(g)
	c.Logger = memberlistLog(g.cfg.Log)
	return c
}
