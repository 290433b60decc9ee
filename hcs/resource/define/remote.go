package define

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// RemoteNodeCommands are the commands of "node" that add and remove remote and guest nodes. Resources define both.
func RemoteNodeCommands(s *session.Session) []*cobra.Command {
	return []*cobra.Command{addRemote(s), addGuest(s), removeRemote(s), removeGuest(s)}
}

func addNodeFlags(s *session.Session, f *pflag.FlagSet, force *bool) {
	f.BoolVar(force, "force", false, "accept an address that another node has, and unknown meta attributes")
	verb.Accept(f, "skip-offline") // nothing is copied to the node
	verb.Wait(s, f)
}

func addRemote(s *session.Session) *cobra.Command {
	var force, noDefaultOps bool
	return verb.New(verb.Verb{
		Use:   "add-remote NODE [ADDRESS] [NAME=VALUE]... [op ACTION NAME=VALUE...]... [meta NAME=VALUE...]",
		Short: "Add a remote node: a machine that runs resources but has no vote", Min: 1, Max: -1,
		Long: `The command creates the node's connection, a resource ocf:pacemaker:remote with the node's name. ADDRESS
defaults to that name. The options are port and reconnect_interval; op and meta belong to the connection.

The machine needs the package holdfast-remote, and a fence device that covers it. It comes online once it has run
the command that hcs cluster token --remote NODE prints.`,
		Examples: "  hcs node add-remote r1 10.0.0.21",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&noDefaultOps, "no-default-ops", false, "add only a monitor, not the other default operations")
			addNodeFlags(s, f, &force)
		},
		Run: func(ctx context.Context, args []string) error {
			p, err := readConnection(s, args[0], args[1:], force)
			if err != nil {
				return err
			}
			addOps(&p, build.ConnectionOps(), noDefaultOps)
			if both := twice(p.Element()); both != "" {
				return session.Fail(api.CodeUsage, "%s", both)
			}
			return addNode(ctx, s, outline.KindRemote, p.ID, force,
				func(conf *cibxml.Element) (*cibxml.Element, error) {
					return edit.Append(conf, "resources", p.Element()), edit.CheckNewNodeName(conf, p.ID)
				})
		},
	})
}

// readConnection reads the words after the name of a remote node.
func readConnection(s *session.Session, node string, words []string, force bool) (build.Primitive, error) {
	p, address := build.Connection(node), node
	for _, sec := range verb.Cut(words, "op", "meta") {
		var pairs []build.Pair
		var err error
		switch words := sec.Words; sec.Keyword {
		case "":
			if len(words) > 0 && !strings.Contains(words[0], "=") {
				address, words = words[0], words[1:]
			}
			p.Params, err = readConnectionOptions(option.RemoteConnection, "port", words)
		case "op":
			err = readOps(&p, words)
		case "meta":
			if pairs, err = verb.Pairs(words); err == nil {
				p.Meta = append(p.Meta, verb.Given(pairs)...)
				err = checkMeta(s, option.Resource, pairs, force)
			}
		}
		if err != nil {
			return p, err
		}
	}
	if build.Get(p.Meta, "remote-node") != "" {
		return p, session.Fail(api.CodeUsage, "invalid meta attribute remote-node: a connection cannot be a guest node")
	}
	p.Params = append(p.Params, build.Pair{Name: "server", Value: address})
	return p, nil
}

func readConnectionOptions(table option.Table, portOption string, words []string) ([]build.Pair, error) {
	options, err := verb.Pairs(words)
	if err != nil {
		return nil, err
	}
	if port, _ := strconv.Atoi(build.Get(options, portOption)); port > option.MaxPort {
		return nil, session.Fail(api.CodeUsage, "option %s: is %d, must be at most %d",
			portOption, port, option.MaxPort)
	}
	return verb.Given(options), verb.Check("option", table, options)
}

func addGuest(s *session.Session) *cobra.Command {
	force := false
	return verb.New(verb.Verb{
		Use:   "add-guest NODE RESOURCE [NAME=VALUE]...",
		Short: "Make a virtual machine or container resource a guest node", Min: 2, Max: -1,
		Complete: complete.Each(complete.Fixed(), complete.Resources(s)),
		Long: `The options are remote-addr, which defaults to the node's name, remote-port and remote-connect-timeout.
A guest node needs no fence device: the cluster fences it by stopping RESOURCE.

The guest needs the package holdfast-remote. It comes online once it has run the command that hcs cluster token
--remote NODE prints. The cluster restarts a guest to which it cannot connect within remote-connect-timeout.`,
		Examples: "  hcs node add-guest g1 vm1 remote-addr=10.0.0.31",
		Flags:    func(f *pflag.FlagSet) { addNodeFlags(s, f, &force) },
		Run: func(ctx context.Context, args []string) error {
			options, err := readConnectionOptions(option.GuestConnection, "remote-port", args[2:])
			if err != nil {
				return err
			}
			if build.Get(options, "remote-addr") == "" {
				options = append(options, build.Pair{Name: "remote-addr", Value: args[0]})
			}
			return addNode(ctx, s, outline.KindGuest, args[0], force,
				func(conf *cibxml.Element) (*cibxml.Element, error) {
					return edit.MakeGuest(conf, args[0], args[1], options)
				})
		},
	})
}

// addNode makes a change that defines a node, and names the next step.
func addNode(ctx context.Context, s *session.Session, kind outline.NodeKind, name string, force bool,
	define func(*cibxml.Element) (*cibxml.Element, error)) error {
	members := readClusterNodes(s)
	said := "Added " + string(kind) + " node " + name + ". Unless the machine has joined already, " +
		"run there the command that this prints: hcs cluster token --remote " + name
	_, err := s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) {
		next, err := define(conf)
		if err != nil {
			return nil, err
		}
		n, _ := edit.FindRemoteNode(next, name)
		if !outline.IsHost(n.Address) {
			return nil, session.Fail(api.CodeUsage,
				"invalid address %q: use a host name or an IP address, without a port",
				n.Address)
		}
		if owner := findAddressOwner(conf, members, n.Address); owner != "" && !force {
			return nil, session.Fail(api.CodeExists, "cannot add node %s: the address %s belongs to node %s "+
				"(--force adds it anyway, for example on another port)", name, n.Address, owner)
		}
		return next, nil
	})
	return err
}

// readClusterNodes returns the nodes of this machine's cluster file. A CIB file says nothing about their addresses.
func readClusterNodes(s *session.Session) []clusterfile.Node {
	if s.CIBFile != "" {
		return nil
	}
	text, err := os.ReadFile(s.Dirs.ClusterFile())
	if err != nil {
		return nil
	}
	f, err := clusterfile.Parse(s.Dirs.ClusterFile(), text)
	if err != nil {
		return nil
	}
	return f.Nodes
}

// findAddressOwner returns the node that has an address as its own or as its name, "" if there is none.
func findAddressOwner(conf *cibxml.Element, members []clusterfile.Node, address string) string {
	ip, _ := netip.ParseAddr(address)
	for _, n := range members {
		if slices.Contains(n.Links, ip) {
			return n.Name
		}
	}
	for _, n := range outline.ListRemoteNodes(conf) {
		if strings.EqualFold(n.Address, address) || strings.EqualFold(n.Name, address) {
			return n.Name
		}
	}
	if e, err := edit.Node(conf, address); err == nil && e.Get("type") != "remote" {
		return cmp.Or(e.Get("uname"), address)
	}
	return ""
}
