package controller

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/remote"
)

// RemoteNode is a remote or guest node as the scheduler has read it.
type RemoteNode struct {
	Name string
	// Address is host:port, "" for a guest.
	Address string
	// Container is the resource in which a guest runs, "" for a machine of its own.
	Container string
	InBundle  bool
	// GuestAddr and GuestPort are the parameters of a guest's connection while its container stays where it is.
	GuestAddr, GuestPort string
	// Disabled says that the connection is not going to be started.
	Disabled bool
	// Maintenance says that the cluster must not react to the loss of the node.
	Maintenance bool
	// Disconnected says that the scheduler does not count on the connection.
	Disconnected bool
}

// RemoteSilent is the report of a connection's host that remote nodes do not answer its heartbeats.
type RemoteSilent struct {
	Host  string
	Nodes []api.RemoteSilence
}

// RemoteProbed answers ProbeRemote. Result is the zero value if Via could not be asked.
type RemoteProbed struct {
	Node, Via string
	Round     int
	Result    api.RemoteProbeResult
}

func (RemoteSilent) input() {}
func (RemoteProbed) input() {}

// EnlistRemote is Enlist for a remote node, through the host of its connection. First, more than half of the Members
// (this node counts) must have stored Connected, so that any later DC knows that the node may be running resources.
type EnlistRemote struct {
	Enlist
	Host      string
	Connected attrs.Entry
	Members   []string
}

// SendRemote is Send for a remote node, through the host of its connection.
type SendRemote struct {
	Send
	Host   string
	Leases *api.RemoteLeases
}

// Orders is the request for the node. A renewal of its leases has no order.
func (s SendRemote) Orders(dc string) api.Orders {
	request := s.Send.Orders(dc)
	if request.Leases = s.Leases; s.Order.Kind == "" {
		request.Orders = nil
	}
	return request
}

// ProbeRemote asks a member whether it reaches a remote node; RemoteProbed answers.
type ProbeRemote struct {
	Via   string
	Round int
	Probe api.RemoteProbe
	// AskPower also has the node's fence devices asked.
	AskPower bool
}

func (EnlistRemote) output() {}
func (SendRemote) output()   {}
func (ProbeRemote) output()  {}

// routeRemote routes the outputs that concern remote nodes.
func (m *Machine) routeRemote(o effect.Output) bool {
	switch o := o.(type) {
	case join.Attach, join.Detach, join.Disconnected:
		tell(m, m.members, o.(join.Input))
	case remote.Run:
		m.dispatch(o.Action, o.Waited)
	case remote.Probe:
		m.emit(ProbeRemote{Via: o.Via, Round: o.Round, Probe: o.RemoteProbe, AskPower: o.AskPower})
	case remote.Refresh:
		tell[ophistory.Input](m, m.histories, ophistory.Refresh(o))
	default:
		return false
	}
	return true
}

func toRemoteConfigs(nodes []RemoteNode) []remote.Config {
	list := make([]remote.Config, len(nodes))
	for i, n := range nodes {
		list[i] = remote.Config(n)
	}
	return list
}
