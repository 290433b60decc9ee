package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// Options describe a cluster.
type Options struct {
	Nodes int // n1, n2, ...; 1..199
	Links int // number of networks between them, 1..8; 0 means 1
	// Command is the node's stack, which process 1 of the node starts. Without one, nothing runs on the node.
	Command []string
	// Systemd makes the machine's real systemd process 1 of each node, in place of Command. No unit is enabled at the
	// first boot, which also empties /etc/systemd/system.
	Systemd bool
	Env     []string // more environment of Command and of what Exec runs, NAME=VALUE
	// Software is a directory tree that is laid over the machine's /usr, /etc, /var and so on in each node. Use Layer to
	// make it. The fence agent and the journal agent are added to it.
	Software *Layer
	// State is a directory on a real disk for the nodes' /var/lib/holdfast. With "" it is in memory.
	State string
	// StateSize bounds each node's /var/lib/holdfast, in bytes, so that a test can fill it. 0 means no limit. It cannot be
	// used together with State.
	StateSize int64
	// Volume is one more file system of each node; nil for none.
	Volume *Volume
	// Volatile are file systems of each node that lose their unsynced writes whenever it loses power.
	Volatile []Volume
	Log      *slog.Logger // nil discards the log
}

// Cluster is a set of nodes with their network and their power switch. Its methods are safe for concurrent use.
type Cluster struct {
	Net   *fabric.Fabric
	Power *power.Switch

	index  int
	dir    string
	nodes  []*Node
	log    *slog.Logger
	serve  errgroup.Group
	cancel context.CancelFunc

	release sync.Once
	journal journal.Reader
}

// indexes are the numbers of the clusters that exist in this room.
var indexes struct {
	sync.Mutex
	used [255]bool
}

func takeIndex() (int, error) {
	indexes.Lock()
	defer indexes.Unlock()
	for i, used := range indexes.used {
		if !used {
			indexes.used[i] = true
			return i, nil
		}
	}
	return 0, errors.New("too many clusters in one room")
}

func freeIndex(i int) {
	indexes.Lock()
	defer indexes.Unlock()
	indexes.used[i] = false
}

// New makes a cluster whose nodes are off. The caller has to close it.
func New(o Options) (*Cluster, error) {
	if why := room.Missing(); why != "" {
		return nil, fmt.Errorf("make a lab cluster: %s", why)
	}
	if o.Nodes < 1 || o.Nodes > 199 || o.Links < 0 || o.Links > 8 {
		return nil, fmt.Errorf("make a lab cluster: %d nodes on %d links", o.Nodes, o.Links)
	}
	o.Links = max(o.Links, 1)
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	index, err := takeIndex()
	if err != nil {
		return nil, err
	}
	c := &Cluster{index: index, dir: filepath.Join(room.Dir, fmt.Sprintf("c%d", index)), log: o.Log}
	if err := c.build(o); err != nil {
		return nil, errors.Join(fmt.Errorf("make a lab cluster: %w", err), c.Close())
	}
	return c, nil
}

func (c *Cluster) build(o Options) error {
	// An earlier cluster may have had this number.
	if err := os.RemoveAll(c.dir); err != nil {
		return err
	}
	for _, dir := range []string{c.shared("faults"), filepath.Join(c.dir, "layer")} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	if err := c.installLayer(o.Software); err != nil {
		return err
	}
	// The agents write to it as different users.
	if err := errors.Join(os.WriteFile(c.shared("calls"), nil, 0o666), os.Chmod(c.shared("calls"), 0o666)); err != nil {
		return err
	}
	var err error
	if c.Net, err = fabric.New(c.index, o.Links); err != nil {
		return err
	}
	machines := map[string]power.Machine{}
	for i := 1; i <= o.Nodes; i++ {
		n, err := c.newNode(i, o)
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, n)
		machines[n.Name] = n
	}
	for _, n := range c.nodes {
		if err := os.WriteFile(n.Disk("etc/hosts"), []byte(c.hosts()), 0o644); err != nil {
			return err
		}
	}
	c.Power = power.New(machines)
	l, err := net.Listen("unix", c.shared("power.sock"))
	if err != nil {
		return err
	}
	shell, err := net.Listen("unix", c.shared("shell.sock"))
	if err != nil {
		return errors.Join(err, l.Close())
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	c.serve.Go(func() error { return c.Power.Serve(ctx, l) })
	c.serve.Go(func() error { return c.serveShell(ctx, shell) })
	return nil
}

// hosts is the nodes' /etc/hosts.
func (c *Cluster) hosts() string {
	var b strings.Builder
	b.WriteString("127.0.0.1 localhost\n::1 localhost\n")
	for _, n := range c.nodes {
		fmt.Fprintf(&b, "%s %s\n", n.Addr(0), n.Name)
	}
	return b.String()
}

// shared returns a path in the directory that the nodes see as /run/lab.
func (c *Cluster) shared(name string) string { return filepath.Join(c.dir, "shared", name) }

// SharedDir is the directory that the nodes see as /run/lab.
func (c *Cluster) SharedDir() string { return c.shared("") }

// Close switches all nodes off and removes everything. It may be called more than once.
func (c *Cluster) Close() error {
	var errs []error
	if c.cancel != nil {
		c.cancel()
		errs = append(errs, c.serve.Wait())
		c.cancel = nil
	}
	errs = append(errs, c.each(func(n *Node) error { return errors.Join(n.PowerOff(), n.remove()) }))
	if c.Net != nil {
		errs = append(errs, c.Net.Close())
		c.Net = nil
	}
	// The directory is named after the index, so it belongs to the next cluster once the index is free.
	c.release.Do(func() {
		errs = append(errs, os.RemoveAll(c.dir))
		freeIndex(c.index)
	})
	return errors.Join(errs...)
}

// each calls a function for all nodes at the same time.
func (c *Cluster) each(do func(n *Node) error) error {
	errs := make([]error, len(c.nodes))
	var all sync.WaitGroup
	for i, n := range c.nodes {
		all.Go(func() { errs[i] = do(n) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// Nodes are all nodes in the order of their numbers.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Node returns the node with that name. If there is none, the test has a bug.
func (c *Cluster) Node(name string) *Node {
	for _, n := range c.nodes {
		if n.Name == name {
			return n
		}
	}
	panic("lab: there is no node " + name)
}

// Names are the names of the nodes.
func (c *Cluster) Names() []string {
	names := make([]string, len(c.nodes))
	for i, n := range c.nodes {
		names[i] = n.Name
	}
	return names
}

// Journal reads what the journal agents have written.
func (c *Cluster) Journal() ([]journal.Entry, error) {
	return c.journal.Read(c.shared("journal"))
}

// Calls reads the records of ocf:lab:recorder from an offset on, and returns the next offset.
func (c *Cluster) Calls(from int64) ([]journal.Call, int64, error) {
	f, err := os.Open(c.shared("calls"))
	if err != nil {
		return nil, from, err
	}
	defer f.Close()
	if _, err := f.Seek(from, io.SeekStart); err != nil {
		return nil, from, err
	}
	calls, n, err := journal.ParseCalls(f)
	return calls, from + n, err
}

// Overlaps returns the moments at which a resource of ocf:lab:journal was active in more places than allowed. A journal
// that cannot be read counts as an overlap too, because it proves nothing.
func (c *Cluster) Overlaps() []journal.Overlap {
	entries, err := c.Journal()
	if err != nil {
		return []journal.Overlap{{Intervals: []journal.Interval{{Resource: "unreadable journal: " + err.Error()}}}}
	}
	return journal.Check(entries, c.Outages())
}

// Outages returns when each node was switched off or died, for all nodes.
func (c *Cluster) Outages() []journal.Outage {
	var all []journal.Outage
	for _, n := range c.nodes {
		all = append(all, n.outages()...)
	}
	return all
}

// Fault makes an operation of ocf:lab:journal fail. how is "fail RC", "fail RC garbage" (with control characters in the
// exit reason), "hang" or "delay MS"; "" ends the fault. If node is "", the fault applies to every node.
func (c *Cluster) Fault(resource, op, node, how string) error {
	path := c.shared(filepath.Join("faults", resource+"."+op))
	if node != "" {
		path += "." + node
	}
	if how == "" {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	return os.WriteFile(path, []byte(how), 0o644)
}
