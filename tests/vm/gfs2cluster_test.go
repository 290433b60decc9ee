package vm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/bmc"
	"github.com/holdfast-ha/holdfast/tests/vm/machine"
	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

const (
	gfs2Mount = "/srv/shared"
	// powerOffDelay is how long a BMC takes to cut the power. A journal replay that does not wait for the fence shows
	// in that time.
	powerOffDelay = 5 * time.Second
	// gfs2Limit bounds a step of two emulated machines that run shell agents on a busy host.
	gfs2Limit = 20 * time.Minute
)

var gfs2Nodes = []string{"s1", "s2"}

func peerOf(name string) string { return map[string]string{"s1": "s2", "s2": "s1"}[name] }

// gfs2Cluster is two machines with Debian's DLM, lvmlockd and GFS2 tools, two shared disks, and a BMC each.
type gfs2Cluster struct {
	t     *testing.T
	disks map[string][]string
	links map[string][]machine.Link
	bmcs  []*bmc.Machine
	// writers are all that were started, and current is the last one of each node.
	writers []writer
	current map[string]writer
	// raceLoser is the node that was fenced when both tried to fence each other.
	raceLoser string
	// hasFailedFences is set once the BMCs have been broken on purpose.
	hasFailedFences bool

	mu     sync.Mutex
	nodes  map[string]*machine.Machine
	fences []fence
}

// fence is a power-off by a BMC.
type fence struct {
	target string
	// replays is the number of journal replays that the peer had begun by then, or -1 if it did not answer.
	replays int
}

// writer is a process that creates files, on one boot of a machine.
type writer struct {
	name    string
	machine *machine.Machine
}

// installPackages prepares a node in a chroot on the host, which saves each machine minutes. Its arguments are the
// chroot, the root directory to copy, and the directories with packages.
const installPackages = `cp -ax "$2/." "$1"
mkdir -p "$1/dev"
printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
chmod +x "$1/usr/sbin/policy-rc.d"
cp "$3"/holdfast_*_amd64.deb "$3"/holdfast-commands_*_amd64.deb "$4"/*.deb "$1/root/"
unshare --mount --net --pid --fork --mount-proc="$1/proc" chroot "$1" sh -ec 'dpkg -i /root/*.deb
systemctl disable dlm lvmlockd lvmlocks
sed -i "s/# use_lvmlockd = 0/use_lvmlockd = 1/" /etc/lvm/lvm.conf'
rm "$1/usr/sbin/policy-rc.d"`

func newGFS2Cluster(t *testing.T) *gfs2Cluster {
	t.Helper()
	base, dist, dir := debianRoot(t), filepath.Dir(newPackage(t)), t.TempDir()
	if os.Geteuid() != 0 {
		t.Skip("only root can install packages in a chroot")
	}
	install := exec.Command("sh", "-ec", installPackages, "sh", dir, base, dist, store+"/dlm")
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("cannot install the packages that `tests/deps.sh vm` fetches: %v\n%s", err, out)
	}
	files, err := kit.kernel.ModuleFiles("dlm", "gfs2")
	if err != nil {
		t.Fatal(err)
	}
	shared, cable := []string{diskFile(t, 512<<20), diskFile(t, 64<<20)}, freePort(t)
	c := &gfs2Cluster{t: t, disks: map[string][]string{}, links: map[string][]machine.Link{},
		nodes: map[string]*machine.Machine{}, current: map[string]writer{}}
	for i, name := range gfs2Nodes {
		c.disks[name] = append([]string{debianFrom(t, dir, name, files...)}, shared...)
		c.links[name] = []machine.Link{{Addr: fmt.Sprintf("10.77.0.%d/24", i+1), Backend: machine.Cable(cable)},
			{Addr: "10.0.2.15/24", Backend: machine.Uplink}}
	}
	var booting sync.WaitGroup
	for _, name := range gfs2Nodes {
		booting.Go(func() { c.boot(name); c.run(name, "depmod") })
	}
	if booting.Wait(); t.Failed() {
		t.FailNow()
	}
	return c
}

func (c *gfs2Cluster) node(name string) *machine.Machine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[name]
}

func (c *gfs2Cluster) boot(name string) {
	c.t.Helper()
	m := start(c.t, onDisk, machine.Options{Name: name, MemoryMB: 1024, Processors: 1, Init: "/lib/systemd/systemd",
		Disks: c.disks[name], Links: c.links[name], OrderTimeout: gfs2Limit, Slowdown: 4})
	c.t.Cleanup(func() {
		if c.t.Failed() && m.Running() {
			log, err := shell(m, "dlm_tool status; dlm_tool ls; journalctl -b -o short-monotonic --no-pager -n 300")
			c.t.Logf("journal of %s: %v\n%s", name, err, log)
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[name] = m
}

func shell(m *machine.Machine, line string) (string, error) {
	a, err := m.Do(order.Order{Run: []string{"sh", "-ec", line}})
	if err == nil && a.Code != 0 {
		err = fmt.Errorf("%s: %q exited with status %d: %s", m.Name, line, a.Code, a.Output)
	}
	return string(a.Output), err
}

// run runs lines of shell on a node, one order each. They must succeed. It returns the output of the last one.
func (c *gfs2Cluster) run(name string, lines ...string) (out string) {
	c.t.Helper()
	for _, line := range lines {
		var err error
		if out, err = shell(c.node(name), line); err != nil {
			c.t.Fatal(err)
		}
	}
	return out
}

// await pauses for twice as long as a check takes, so that polling leaves an emulated processor to the cluster.
func (c *gfs2Cluster) await(what string, check func() error) {
	c.t.Helper()
	for deadline := time.Now().Add(gfs2Limit); ; {
		began := time.Now()
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("timed out waiting until %s: %v", what, err)
		}
		time.Sleep(max(time.Second, 2*time.Since(began)))
	}
}

// awaitShell waits until a line of shell succeeds on a node.
func (c *gfs2Cluster) awaitShell(name, line string) {
	c.t.Helper()
	c.await(name+" passes a check", func() error {
		if !c.node(name).Running() {
			c.t.Fatalf("%s is off; fences: %+v", name, c.listFences())
		}
		_, err := shell(c.node(name), line)
		return err
	})
}

// addBMC returns the fence device of a node. The test boots a fenced machine itself.
func (c *gfs2Cluster) addBMC(name string) string {
	board := bmc.NewPowered(func(on bool) {
		if on {
			return
		}
		c.node(name).Kill()
		replays := c.countReplays(peerOf(name))
		c.mu.Lock()
		defer c.mu.Unlock()
		c.fences = append(c.fences, fence{name, replays})
	})
	c.bmcs = append(c.bmcs, board)
	c.setFencing(true)
	return fmt.Sprintf(powerOf, name, bmc.NewIPMI(c.t, board).Addr.Port, name)
}

// setFencing repairs both BMCs, or lets them refuse to switch the power.
func (c *gfs2Cluster) setFencing(works bool) {
	for _, board := range c.bmcs {
		board.Break(bmc.Faults{Late: powerOffDelay, Refuses: !works})
	}
}

func (c *gfs2Cluster) listFences() []fence {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]fence(nil), c.fences...)
}

// countReplays returns how often a node's kernel has tried to recover another node's journal, or -1.
func (c *gfs2Cluster) countReplays(name string) int {
	a, err := c.node(name).Do(order.Order{Run: []string{"dmesg"}})
	if err != nil {
		return -1
	}
	return strings.Count(string(a.Output), "Trying to acquire journal")
}

func (c *gfs2Cluster) startWriter(name string) {
	c.t.Helper()
	w := writer{fmt.Sprintf("%s.%d", name, len(c.writers)), c.node(name)}
	in(c.t, w.machine, order.Order{Run: []string{"/init", "create", gfs2Mount, w.name}, Background: true})
	c.writers, c.current[name] = append(c.writers, w), w
}

// countSynced returns the number of the last file that the writer has reported as synced.
func (w writer) countSynced() (last int) {
	synced := regexp.MustCompile(`synced ` + regexp.QuoteMeta(w.name) + `-(\d+)\.`)
	for _, match := range synced.FindAllStringSubmatch(w.machine.Console(), -1) {
		last, _ = strconv.Atoi(match[1]) // digits
	}
	return last
}

// awaitProgress waits until each writer has synced more files.
func (c *gfs2Cluster) awaitProgress(writers ...writer) {
	c.t.Helper()
	for _, w := range writers {
		goal := w.countSynced() + 5
		c.await(w.name+" syncs files", func() error {
			if !w.machine.Running() {
				c.t.Fatalf("the machine of %s is off; fences: %+v", w.name, c.listFences())
			}
			if n := w.countSynced(); n < goal {
				return fmt.Errorf("it has synced %d of %d", n, goal)
			}
			return nil
		})
	}
}

// verifyFiles reads, on one node, every file that the writers have reported as synced. It returns their number.
func (c *gfs2Cluster) verifyFiles(name string, writers ...writer) (total int) {
	c.t.Helper()
	for _, w := range writers {
		count := w.countSynced()
		c.run(name, fmt.Sprintf("/init verify %s %s %d", gfs2Mount, w.name, count))
		total += count
	}
	return total
}
