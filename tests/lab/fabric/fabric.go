// Package fabric is the network between the nodes of a lab cluster. It consists of a bridge for each link and a cable from
// the bridge to each node. It is in the network namespace of the calling process.
//
// If a cable is pulled, its node notices that. If frames from one node to another are lost or late, no node notices the
// cause. This can be set for each direction separately. Both settings stay when a node is switched off and on.
package fabric

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/enter"
)

// Impairment says what happens to the frames in one direction. The zero value is a line without faults.
type Impairment struct {
	Loss   float64       // share of the frames that are lost; 1 means all of them
	Delay  time.Duration // the time by which each frame is delayed
	Jitter time.Duration // the largest additional delay, which is random; frames keep their order
	// OnlyTCP limits the loss to TCP over IPv4, as a firewall does that lets heartbeats through.
	OnlyTCP bool
	// MTU drops larger IP packets without an ICMP message; 0 is no limit. It does not combine with a delay.
	MTU int
}

// direction is the way from one node to another on a link.
type direction struct{ from, to, link int }

type cable struct{ node, link int }

// Fabric is the network of one cluster. Its methods are safe for concurrent use.
type Fabric struct {
	index, links int

	mu      sync.Mutex
	plugged map[int]int // by node: the process whose network namespace it uses
	pulled  map[cable]bool
	rules   map[direction]Impairment
	relays  map[cable]*relay
}

// New makes the bridges. index distinguishes the clusters in one room, 0..254.
func New(index, links int) (*Fabric, error) {
	f := &Fabric{
		index: index, links: links, plugged: map[int]int{}, pulled: map[cable]bool{}, rules: map[direction]Impairment{},
		relays: map[cable]*relay{},
	}
	// A switch has no firewall. The setting is this namespace's, and exists only if the machine has br_netfilter.
	_ = os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("0"), 0)
	for link := range links {
		if err := f.makeBridge(link); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, nil
}

// Links is how many links there are; their numbers begin with 0.
func (f *Fabric) Links() int { return f.links }

func (f *Fabric) makeBridge(link int) error {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = f.bridge(link)
	// With snooping, multicast would not pass until a querier has been heard.
	snooping := false
	bridge := &netlink.Bridge{LinkAttrs: attrs, MulticastSnooping: &snooping}
	if err := netlink.LinkAdd(bridge); err != nil {
		return fmt.Errorf("make bridge %s: %w", attrs.Name, err)
	}
	if err := netlink.LinkSetHardwareAddr(bridge, f.mac(roomHost, link)); err != nil {
		return fmt.Errorf("bridge %s: %w", attrs.Name, err)
	}
	if err := netlink.AddrAdd(bridge, address(f.Room(link))); err != nil {
		return fmt.Errorf("bridge %s: add %s: %w", attrs.Name, f.Room(link), err)
	}
	return netlink.LinkSetUp(bridge)
}

func address(a netip.Addr) *netlink.Addr {
	parsed, err := netlink.ParseAddr(fmt.Sprintf("%s/%d", a, bits))
	if err != nil {
		panic(fmt.Sprintf("fabric: address %v: %v", a, err))
	}
	return parsed
}

// Close removes the network. Nodes that are still plugged in lose their interfaces.
func (f *Fabric) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var errs []error
	for at := range f.relays {
		f.stopRelay(at)
	}
	for node := range f.plugged {
		errs = append(errs, f.unplug(node))
	}
	for link := range f.links {
		errs = append(errs, remove(f.bridge(link)))
	}
	return errors.Join(errs...)
}

func remove(name string) error {
	link, err := netlink.LinkByName(name)
	if err == nil {
		err = netlink.LinkDel(link)
	}
	var gone netlink.LinkNotFoundError
	if errors.As(err, &gone) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("remove interface %s: %w", name, err)
	}
	return nil
}

// Plug connects a node on all links. pid is the node's process 1.
func (f *Fabric) Plug(node, pid int) error {
	if node < 1 || node > maxNode {
		return fmt.Errorf("plug node %d: numbers go from 1 to %d", node, maxNode)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for link := range f.links {
		if err := f.lay(cable{node, link}, pid); err != nil {
			return errors.Join(fmt.Errorf("plug node %d: %w", node, err), f.unplug(node))
		}
	}
	f.plugged[node] = pid
	if len(f.rules) > 0 {
		return f.apply()
	}
	return nil // a port without a filter passes every frame
}

// lay makes one cable.
func (f *Fabric) lay(at cable, pid int) error {
	attrs := netlink.NewLinkAttrs()
	attrs.Name = f.port(at.node, at.link)
	veth := &netlink.Veth{
		LinkAttrs: attrs, PeerName: f.NIC(at.link), PeerHardwareAddr: f.mac(at.node, at.link), PeerNamespace: netlink.NsPid(pid),
	}
	if err := netlink.LinkAdd(veth); err != nil {
		return fmt.Errorf("make %s: %w", attrs.Name, err)
	}
	bridge, err := netlink.LinkByName(f.bridge(at.link))
	if err != nil {
		return err
	}
	if err := netlink.LinkSetMaster(veth, bridge); err != nil {
		return fmt.Errorf("connect %s to %s: %w", attrs.Name, f.bridge(at.link), err)
	}
	if err := f.configureNIC(at, pid); err != nil {
		return err
	}
	if f.pulled[at] {
		return nil
	}
	return netlink.LinkSetUp(veth)
}

// configureNIC sets up the node's end of a cable.
func (f *Fabric) configureNIC(at cable, pid int) error {
	return enter.Do(pid, enter.Net, func() error {
		nic, err := netlink.LinkByName(f.NIC(at.link))
		if err != nil {
			return err
		}
		if err := netlink.AddrAdd(nic, address(f.Addr(at.node, at.link))); err != nil {
			return fmt.Errorf("add %s: %w", f.Addr(at.node, at.link), err)
		}
		return netlink.LinkSetUp(nic)
	})
}

// Silence pulls all cables of a node until it is unplugged. It is faster than Unplug.
func (f *Fabric) Silence(node int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, there := f.plugged[node]; !there {
		return nil
	}
	var errs []error
	for link := range f.links {
		port, err := netlink.LinkByName(f.port(node, link))
		if err == nil {
			err = netlink.LinkSetDown(port)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Unplug removes a node's interfaces.
func (f *Fabric) Unplug(node int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.unplug(node)
}

func (f *Fabric) unplug(node int) error {
	delete(f.plugged, node)
	var errs []error
	for link := range f.links {
		f.stopRelay(cable{node, link})
		errs = append(errs, remove(f.port(node, link)))
	}
	return errors.Join(errs...)
}

// Pull pulls a node's cable (if up is false) or puts it back. The node notices that through the carrier.
func (f *Fabric) Pull(node, link int, out bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pulled[cable{node, link}] = out
	if _, there := f.plugged[node]; !there {
		return nil
	}
	port, err := netlink.LinkByName(f.port(node, link))
	if err != nil {
		return f.unlessDead(node, fmt.Errorf("cable of node %d on link %d: %w", node, link, err))
	}
	if out {
		return f.unlessDead(node, netlink.LinkSetDown(port))
	}
	return f.unlessDead(node, netlink.LinkSetUp(port))
}

// unlessDead drops an error about a node that has lost its power and is not unplugged yet.
func (f *Fabric) unlessDead(node int, err error) error {
	if _, dead := os.Stat(fmt.Sprintf("/proc/%d/ns/net", f.plugged[node])); errors.Is(dead, os.ErrNotExist) {
		return nil
	}
	return err
}

// Impair sets what happens to frames from one node to another on a link, from now on.
func (f *Fabric) Impair(from, to, link int, how Impairment) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	d := direction{from, to, link}
	if how == (Impairment{}) {
		delete(f.rules, d)
	} else {
		f.rules[d] = how
	}
	return f.apply()
}

// Partition allows only nodes of the same group to talk to each other, on all links. A node that is in no group can talk to
// nobody. The room can still reach all nodes. Earlier impairments are replaced.
func (f *Fabric) Partition(nodes int, groups ...[]int) error {
	member := map[int]int{}
	for g, group := range groups {
		for _, node := range group {
			member[node] = g + 1
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.rules)
	for from := 1; from <= nodes; from++ {
		for to := 1; to <= nodes; to++ {
			if from == to || member[from] != 0 && member[from] == member[to] {
				continue
			}
			for link := range f.links {
				f.rules[direction{from, to, link}] = Impairment{Loss: 1}
			}
		}
	}
	return f.apply()
}

// Heal removes all impairments and puts all cables back.
func (f *Fabric) Heal() error {
	f.mu.Lock()
	clear(f.rules)
	err := f.apply()
	var out []cable
	for at, is := range f.pulled {
		if is {
			out = append(out, at)
		}
	}
	f.mu.Unlock()
	for _, at := range out {
		err = errors.Join(err, f.Pull(at.node, at.link, false))
	}
	return err
}
