package inspect

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// dialTimeout is how long a member may take to accept a connection. Its kernel does that, however busy the daemon is.
const dialTimeout = 900 * time.Millisecond

// checkPorts opens new connections. Established ones outlive most firewall changes, so they prove nothing.
func (i *Inspector) checkPorts(ctx context.Context, r Request) func(*api.NodeFacts) {
	var ports []api.ClosedPort
	var links []api.LinkStatus // on which they are
	for _, m := range r.View.Members {
		for link, addr := range m.Addrs {
			if m.Name == i.Node {
				continue
			}
			ports = append(ports,
				api.ClosedPort{Node: m.Name, Daemon: "crmd", Address: mesh.HostPort(addr, r.File.Cluster.CRMPort)},
				api.ClosedPort{Node: m.Name, Daemon: "fenced", Address: mesh.HostPort(addr, r.File.Cluster.FencedPort)})
			links = append(links, api.LinkStatus{Node: m.ID, Link: link}, api.LinkStatus{Node: m.ID, Link: link})
		}
	}
	var all sync.WaitGroup
	for k := range ports {
		all.Go(func() { ports[k].Error = dial(ctx, ports[k].Address) })
	}
	all.Wait()
	return func(f *api.NodeFacts) {
		for k, p := range ports {
			linkDown := slices.ContainsFunc(f.Links, func(l api.LinkStatus) bool {
				return l.Node == links[k].Node && l.Link == links[k].Link && !l.Connected
			})
			if p.Error != "" && !linkDown {
				f.ClosedPorts = append(f.ClosedPorts, p)
			}
		}
	}
}

func dial(ctx context.Context, address string) (problem string) {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
	if err == nil {
		conn.Close()
		return ""
	}
	if errno := syscall.Errno(0); errors.As(err, &errno) {
		return errno.Error()
	}
	return "no answer within " + dialTimeout.String()
}

// checkFencePath finds a fence device that a node of a pair reaches through the interface of its only link.
func (i *Inspector) checkFencePath(ctx context.Context, r Request, need readiness.Need) func(*api.NodeFacts) {
	nodes := r.File.Nodes
	if len(nodes) != 2 || len(nodes[0].Links) != 1 {
		return func(*api.NodeFacts) {}
	}
	peer := nodes[0]
	if peer.Name == i.Node {
		peer = nodes[1]
	}
	ips, err := net.DefaultResolver.LookupIP(ctx, "ip", need.Name)
	if err != nil {
		return func(f *api.NodeFacts) { f.Unchecked = append(f.Unchecked, "the route to "+need.Owner+": "+err.Error()) }
	}
	link := findPort(peer.Links[0].AsSlice())
	isShared := link != 0 && findPort(ips[0]) == link
	return func(f *api.NodeFacts) {
		if isShared {
			f.SharedFenceDevices = append(f.SharedFenceDevices, need.Owner)
		}
	}
}

// findPort returns the index of the interface through which an address is reached, 0 if there is none. A VLAN fails
// with its parent.
func findPort(ip net.IP) int {
	routes, err := netlink.RouteGet(ip)
	if err != nil || len(routes) == 0 {
		return 0
	}
	link, err := netlink.LinkByIndex(routes[0].LinkIndex)
	switch {
	case err != nil || link.Attrs().Flags&net.FlagLoopback != 0:
		return 0
	case link.Type() == "vlan":
		return link.Attrs().ParentIndex
	}
	return link.Attrs().Index
}

func devicesOf(h *api.FenceHealth) (ids []string) {
	if h == nil {
		return nil
	}
	for _, way := range h.Paths {
		if way.Device != devices.Watchdog {
			ids = append(ids, way.Device)
		}
	}
	return ids
}

// testDevice runs a device's monitor, which fences nobody. fenced's own last probe may be minutes old.
func (i *Inspector) testDevice(ctx context.Context, id string) func(*api.NodeFacts) {
	var r api.FenceResult
	test := api.FenceCheck{Device: id, Action: "monitor", Timeout: checkTimeout.Milliseconds()}
	err := i.Fencer.Call(ctx, http.MethodPost, api.PathFenceTest, test, &r)
	status := lrm.Status(r.Status)
	return func(f *api.NodeFacts) {
		if err != nil || f.Fencing == nil || status == lrm.NotSupported || status == lrm.NoFenceDevice ||
			status == lrm.Cancelled {
			return
		}
		miswired := false
		for k, m := range f.Fencing.Mappings {
			if m.Device == id {
				miswired = miswired || m.State == api.MappingWrong
				f.Fencing.Mappings[k].Unreachable = !r.Proven()
			}
		}
		for k := range f.Fencing.Paths {
			switch way := &f.Fencing.Paths[k]; {
			case way.Device != id || miswired:
			case !r.Proven():
				way.OK, way.Problem = false, cmp.Or(r.Reason, "monitor: "+status.String())
			case !fencekind.Classify(way.Agent).IsReservation(): // these also report lost keys here
				way.OK, way.Problem = true, ""
			}
		}
	}
}
