package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/crmd/admission"
	"github.com/holdfast-ha/holdfast/hcs/apply"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/textfile"
)

// initOptions are the options of init.
type initOptions struct {
	file, node string
	noAgents   bool
	startOptions
}

// startOptions are the options that init and join share.
type startOptions struct {
	noStart, enable bool
	limit           time.Duration
}

func initCommand(s *session.Session) *cobra.Command {
	var o initOptions
	return verb.New(verb.Verb{
		Use: "init NAME NODE=ADDRESS[,ADDRESS]... | init -f FILE", Short: "Create a cluster with this machine as " +
			"its first node", Min: 0, Max: -1,
		Long: `Give the name of the cluster and its nodes, each with its address on every link, or a cluster file.
The command creates the cluster's own CA and keys, starts the stack on this machine, and applies the resources of
the file. At the end it prints the command with which the other nodes join.

Nodes need IP addresses. Host names are not allowed, because DNS may fail when the cluster needs it.`,
		Examples: `  hcs cluster init shop n1=10.0.0.1
  hcs cluster init shop n1=10.0.0.1,10.1.0.1 n2=10.0.0.2,10.1.0.2
  hcs cluster init -f cluster.toml`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVarP(&o.file, "file", "f", "", "take everything from this cluster `file`")
			f.StringVar(&o.node, "node", "", "this machine's node `name`; the default is its host name")
			apply.AgentFlag(f, &o.noAgents)
			startFlags(f, &o.startOptions)
		},
		Run: func(ctx context.Context, args []string) error {
			if (o.file == "") == (len(args) == 0) {
				return session.Fail(api.CodeUsage,
					"use either hcs cluster init NAME NODE=ADDRESS... or hcs cluster init -f FILE")
			}
			return initialize(ctx, s, args, o)
		},
	})
}

func startFlags(f *pflag.FlagSet, o *startOptions) {
	f.BoolVar(&o.enable, "enable", false, "also start the stack at every boot, as hcs cluster enable does")
	f.BoolVar(&o.noStart, "no-start", false, "only write the files; hcs cluster start starts the stack")
	o.limit = startLimit
	verb.Span(f, &o.limit, "limit", "how long to wait for the stack")
}

// check finds what would keep a new node from starting as the options say, before anything is written.
func (o startOptions) check(s *session.Session, node string, links []netip.Addr) error {
	if o.enable {
		if err := requireSystemd(s); err != nil {
			return err
		}
	}
	return checkOwnAddresses(s, node, links, !o.noStart)
}

func initialize(ctx context.Context, s *session.Session, args []string, o initOptions) error {
	if configured(s) {
		return session.Fail(api.CodeExists, "%s exists: this machine already belongs to a cluster. hcs cluster "+
			"destroy removes it.", s.Dirs.ClusterFile())
	}
	text, path, err := fileText(args, o.file)
	if err != nil {
		return err
	}
	if o.file != "" { // all of it, agents and secrets included, before anything is written
		if err := apply.Check(ctx, s, path, text, o.noAgents); err != nil {
			return err
		}
	}
	self, err := thisNode(path, text, o.node)
	if err != nil {
		return err
	}
	node := self.Name
	if err := o.check(s, node, self.Links); err != nil {
		return err
	}
	m, err := admission.Create(node, text)
	if err != nil {
		return session.Fail(api.CodeConfig, "%v\nNothing was written.", err)
	}
	if err := begin(s, m); err != nil {
		return err
	}
	s.Say("Created the cluster %s with this machine as node %s.", clusterName(text), node)
	made := Made{Node: node, Cluster: clusterName(text), Enabled: configureBoot(ctx, s, o.enable)}
	if o.noStart {
		s.Say("Start it with: hcs cluster start")
		return done(s, made)
	}
	if err := startStack(ctx, s, o.limit); err != nil {
		return err
	}
	if err := awaitNodeUnit(ctx, s); err != nil {
		return err
	}
	if o.file == "" {
		return next(ctx, s, made, text)
	}
	if err := contents(ctx, s, path, text, o); err != nil {
		return session.Fail(session.Code(err), "the cluster is running, but the resources of %s were not applied: "+
			"%v\nTry again with: hcs apply %s", path, err, path)
	}
	return next(ctx, s, made, text)
}

// Made is what init and join print with --json.
type Made struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Started bool   `json:"started"`
	// Enabled tells that the node starts at boot.
	Enabled bool `json:"enabled"`
	// Join is the command with which other machines join, "" when it was not asked for.
	Join string `json:"join,omitempty"`
}

func done(s *session.Session, m Made) error {
	if s.JSON {
		return s.PrintJSON(m)
	}
	return nil
}

// begin writes the first node's files. The order makes an interrupted init harmless: the cluster file, which makes
// this machine a node, comes last.
func begin(s *session.Session, m *admission.Membership) error {
	dir := s.Dirs.State("crmd")
	if _, err := os.Stat(filepath.Join(dir, "raft")); err == nil {
		return session.Fail(api.CodeExists, "%s has the configuration of an earlier cluster; remove it with: hcs cluster destroy", dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("cannot create the cluster: %w", err)
	}
	// crmd begins a new configuration log with the voters in this file, and removes it.
	if err := atomicfile.Write(filepath.Join(dir, "bootstrap"), []byte(m.Node+"\n"), 0o600); err != nil {
		return fmt.Errorf("cannot create the cluster: %w", err)
	}
	if err := m.Write(s.Dirs); err != nil {
		return errors.Join(fmt.Errorf("cannot create the cluster: %w", err), os.Remove(filepath.Join(dir, "bootstrap")))
	}
	return nil
}

// fileText is the text of the cluster file that is to be, and its name in messages.
func fileText(args []string, path string) (text, name string, err error) {
	if path != "" {
		text, err := textfile.Read(path, apply.MaxFile)
		if err != nil {
			return "", "", session.Fail(api.CodeNoInput, "%v", err)
		}
		return text, path, nil
	}
	text, err = written(args[0], args[1:])
	return text, "the new cluster file", err
}

// written writes a cluster file for a name and nodes.
func written(name string, nodes []string) (string, error) {
	if len(nodes) == 0 {
		return "", session.Fail(api.CodeUsage,
			"this machine's addresses are missing; use: hcs cluster init %s NODE=ADDRESS", name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "[cluster]\nname = %s\n", export.Quote(name))
	for i, word := range nodes {
		node, list, ok := strings.Cut(word, "=")
		if !ok {
			return "", session.Fail(api.CodeUsage, "%q is not NODE=ADDRESS", word)
		}
		var links []string
		for _, a := range strings.Split(list, ",") {
			if _, err := netip.ParseAddr(a); err != nil {
				return "", session.Fail(api.CodeUsage, "%q is not an IP address. Host names are not allowed here, because DNS may fail when the cluster needs it", a)
			}
			links = append(links, export.Quote(a))
		}
		fmt.Fprintf(&b, "\n[[node]]\nname = %s\nid = %d\nlinks = [%s]\n", export.Quote(node), i+1, strings.Join(links, ", "))
	}
	return b.String(), nil
}

// thisNode finds out which node of the file this machine is.
func thisNode(path, text, node string) (*clusterfile.Node, error) {
	f, err := clusterfile.Parse(path, []byte(text))
	if err != nil {
		return nil, session.Fail(api.CodeConfig, "%v\nNothing was written.", err)
	}
	names := make([]string, len(f.Nodes))
	for i, n := range f.Nodes {
		names[i] = n.Name
	}
	if node == "" {
		if node, err = hostname(); err != nil {
			return nil, err
		}
		if len(names) == 1 && !slices.Contains(names, node) {
			return f.Node(names[0]), nil // there is no other machine that it could be
		}
	}
	if !slices.Contains(names, node) {
		return nil, session.Fail(api.CodeUsage, "cannot tell which node this machine is: %s is not one of %s; "+
			"choose one with --node NAME", node, strings.Join(names, ", "))
	}
	return f.Node(node), nil
}

func clusterName(text string) string {
	f, err := clusterfile.Parse("", []byte(text))
	if err != nil {
		return ""
	}
	return f.Cluster.Name
}

// contents brings the resources of the file into effect as soon as the configuration can be written.
func contents(ctx context.Context, s *session.Session, path, text string, o initOptions) error {
	var last error
	ok := session.Until(ctx, o.limit, func() bool {
		st, err := crmStatus(ctx, s)
		if err != nil || st.DC == "" || st.ReadOnly != "" {
			last = err
			if err == nil {
				last = fmt.Errorf("no DC can write the configuration yet: %s", st.ReadOnly)
			}
			return false
		}
		last = apply.ApplyText(ctx, s, path, text, o.noAgents)
		return last == nil
	})
	if !ok {
		return last
	}
	return nil
}

// tokenTTL is how long the token is valid that init makes.
const tokenTTL = 2 * time.Hour
