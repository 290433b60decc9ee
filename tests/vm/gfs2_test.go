package vm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

// gfs2Timeouts let emulated machines stall for a long time without being fenced.
const gfs2Timeouts = `
[properties]
dc-deadtime = "180s"
stonith-timeout = "180s"

[op_defaults]
timeout = "400s"
`

// The commands of docs/shared-storage.md. The second volume group is there for ocf:heartbeat:LVM-activate.
var (
	createLocking = []string{
		"hcs property set no-quorum-policy=freeze",
		"hcs resource create dlm ocf:pacemaker:controld --group locking --disabled" + gfs2Operations,
		"hcs resource create lvmlockd ocf:heartbeat:lvmlockd --group locking" + gfs2Operations,
		"hcs resource clone locking interleave=true",
		"hcs resource enable dlm",
	}
	createVolumes = []string{
		"vgcreate --shared shared /dev/vdb",
		"lvcreate --activate sy -l 100%FREE -n data shared",
		"mkfs.gfs2 -O -p lock_dlm -t shop:data -j 2 -J 16 /dev/shared/data",
		"vgcreate --shared spare /dev/vdc",
		"lvcreate --activate sy -l 100%FREE -n raw spare",
	}
	createStorage = []string{
		"hcs resource create vg ocf:holdfast:vg vgname=shared vg_access_mode=lvmlockd --group storage --disabled" +
			gfs2Operations,
		"hcs resource create fs ocf:heartbeat:Filesystem device=/dev/shared/data directory=" + gfs2Mount +
			" fstype=gfs2 options=noatime --group storage" + gfs2Operations,
		"hcs resource create lv ocf:heartbeat:LVM-activate vgname=spare lvname=raw vg_access_mode=lvmlockd " +
			"activation_mode=shared --group storage" + gfs2Operations,
		"hcs resource clone storage interleave=true",
	}
	orderStorage = []string{
		"hcs constraint order start locking-clone then storage-clone",
		"hcs constraint colocation add storage-clone with locking-clone",
		"hcs resource enable vg",
	}
)

// gfs2Operations has rare monitors, because one run of a shell agent takes an emulated machine up to 15 s.
const gfs2Operations = " op monitor interval=10min timeout=400s on-fail=fence start timeout=400s stop timeout=400s"

// form makes the cluster, with DLM and lvmlockd.
func (c *gfs2Cluster) form() {
	c.t.Helper()
	file := strings.Replace(two, "token = 10000", "token = 5000", 1) + gfs2Timeouts + c.addBMC("s1") + c.addBMC("s2")
	in(c.t, c.node("s1"), order.Order{Write: "/root/cluster.toml", Data: []byte(file), Mode: 0o600})
	join := joining.FindStringSubmatch(c.run("s1", "hcs cluster init --enable -f /root/cluster.toml --limit 5m"))
	if join == nil {
		c.t.Fatal("hcs cluster init does not say how another machine joins")
	}
	c.run("s2", join[1]+" --enable --limit 5m")
	c.awaitShell("s1", "crm_mon -1 | grep -F 'Online: [ s1 s2 ]'")
	c.run("s1", createLocking...)
}

// createFileSystem also starts a writer on both nodes.
func (c *gfs2Cluster) createFileSystem() {
	c.t.Helper()
	c.awaitStarted("s1", "locking-clone")
	c.run("s1", createVolumes...)
	c.run("s1", createStorage...)
	if out := c.run("s1", "hcs doctor || true"); !strings.Contains(out, "fs may start before dlm") {
		c.t.Errorf("hcs doctor does not miss the order constraint:\n%s", out)
	}
	c.run("s1", orderStorage...)
	c.awaitStarted("s1", "storage-clone")
	for _, name := range gfs2Nodes {
		c.startWriter(name)
	}
	c.awaitProgress(c.writers...)
}

// awaitStarted waits until a node sees a clone running on both nodes. No action may have failed.
func (c *gfs2Cluster) awaitStarted(name, clone string) {
	c.t.Helper()
	started := regexp.MustCompile(`Clone Set: ` + clone + ` .*\n.*Started: \[ s1 s2 \]`)
	var status string
	c.await(clone+" runs on both nodes", func() (err error) {
		for _, name := range gfs2Nodes {
			if !c.node(name).Running() {
				c.t.Fatalf("%s is off; fences: %+v", name, c.listFences())
			}
		}
		if status, err = shell(c.node(name), "crm_mon -1r"); err == nil && !started.MatchString(status) {
			err = fmt.Errorf("%s says:\n%s", name, status)
		}
		return err
	})
	// A start that is in flight counts as started.
	status = c.run(name, "crm_resource --wait", "crm_mon -1r")
	unexpected := status
	if c.hasFailedFences {
		unexpected, _, _ = strings.Cut(status, "Failed Fencing Actions:")
	} else if c.raceLoser != "" {
		unexpected = removeInterruptedFence(status, c.raceLoser)
	}
	if strings.Contains(unexpected, "Failed") {
		c.t.Errorf("an action has failed:\n%s", status)
	}
}

// removeInterruptedFence removes crm_mon's last section if it lists nothing but the attempt of a fence race's loser.
// That node lost power with its attempt pending, which Pacemaker also reports as a failure.
func removeInterruptedFence(status, loser string) string {
	section := regexp.MustCompile(`Failed Fencing Actions:\n +\* reboot of ` + peerOf(loser) + ` for \S+@` + loser +
		` last failed \(Initiated by earlier fencer process.*\s*$`)
	return section.ReplaceAllString(status, "")
}

var currentDC = regexp.MustCompile(`Current DC: (s\d)`)

func (c *gfs2Cluster) findDC() string {
	c.t.Helper()
	status := c.run("s1", "crm_mon -1")
	match := currentDC.FindStringSubmatch(status)
	if match == nil {
		c.t.Fatalf("there is no DC:\n%s", status)
	}
	return match[1]
}

// expectFence causes a fault, after which one of the candidates must be fenced, once, before its journal is replayed.
// The survivor must write on and have all synced files. The victim then boots and rejoins.
func (c *gfs2Cluster) expectFence(fault func(), candidates ...string) {
	c.t.Helper()
	earlier := len(c.listFences())
	replays := map[string]int{"s1": c.countReplays("s1"), "s2": c.countReplays("s2")}
	began := time.Now()
	fault()
	c.await("a node is fenced", func() error {
		if len(c.listFences()) == earlier {
			return fmt.Errorf("no BMC has cut the power of %v", candidates)
		}
		return nil
	})
	fenced, f := time.Since(began), c.listFences()[earlier]
	victim, survivor := f.target, peerOf(f.target)
	if !slices.Contains(candidates, victim) {
		c.t.Fatalf("%s was fenced, want one of %v", victim, candidates)
	}
	if len(candidates) > 1 {
		c.raceLoser = victim
	}
	if f.replays != replays[survivor] {
		c.t.Errorf("%s had %d journal replays before the fault, and %d at the fence", survivor, replays[survivor],
			f.replays)
	}
	c.awaitProgress(c.current[survivor])
	resumed := time.Since(began)
	if c.countReplays(survivor) <= f.replays {
		c.t.Errorf("%s has not replayed the journal of %s", survivor, victim)
	}
	c.t.Logf("%s was fenced after %.0f s; %s wrote again after %.0f s, and has all %d files of %s", victim,
		fenced.Seconds(), survivor, resumed.Seconds(), c.verifyFiles(survivor, c.current[victim]), victim)
	c.setLink(survivor, true)
	c.boot(victim)
	c.awaitRejoin(victim)
	if fences := c.listFences()[earlier:]; len(fences) != 1 {
		c.t.Fatalf("want one fence, got %+v", fences)
	}
}

// awaitRejoin waits until a node has mounted the file system again and both nodes write.
func (c *gfs2Cluster) awaitRejoin(name string) {
	c.t.Helper()
	c.awaitShell(name, "findmnt -t gfs2 "+gfs2Mount)
	c.awaitStarted(peerOf(name), "storage-clone")
	c.startWriter(name)
	c.awaitProgress(c.current["s1"], c.current["s2"])
}

func (c *gfs2Cluster) setLink(name string, up bool) {
	c.t.Helper()
	if err := c.node(name).QMP("set_link", map[string]any{"name": "net0", "up": up}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *gfs2Cluster) cutPower(name string) { c.expectFence(c.node(name).Kill, name) }

func (c *gfs2Cluster) cutLink() {
	c.expectFence(func() { c.setLink("s1", false); c.setLink("s2", false) }, gfs2Nodes...)
}

// healUnfencedPartition lets the nodes merge while fencing fails. DLM cannot merge, so one of them must be fenced as
// soon as that is possible, although the cluster itself needs no fence any more.
func (c *gfs2Cluster) healUnfencedPartition() {
	c.hasFailedFences = true
	c.expectFence(func() {
		c.setFencing(false)
		c.setLink("s1", false)
		for _, name := range gfs2Nodes {
			c.awaitShell(name, "hcs status | grep -F 'Fencing is failing'")
		}
		c.setLink("s1", true)
		c.awaitShell("s1", "crm_mon -1 | grep -F 'Online: [ s1 s2 ]'")
		for _, name := range gfs2Nodes {
			c.awaitShell(name, "dlm_tool dump | grep 'stateful merge'")
		}
		c.setFencing(true)
	}, gfs2Nodes...)
}

func (c *gfs2Cluster) killDaemon(name, daemon string) {
	c.expectFence(func() { c.run(name, "kill -KILL $(pidof "+daemon+")") }, name)
}

// expectNoFence runs a planned operation.
func (c *gfs2Cluster) expectNoFence(operation func()) {
	c.t.Helper()
	earlier := len(c.listFences())
	operation()
	if fences := c.listFences()[earlier:]; len(fences) > 0 {
		c.t.Fatalf("want no fence, got %+v", fences)
	}
}

func (c *gfs2Cluster) restartNode(name string) {
	c.run(name, "hcs cluster stop --limit 7m", "! findmnt "+gfs2Mount, "! pidof dlm_controld lvmlockd cpgd")
	c.awaitProgress(c.current[peerOf(name)])
	c.verifyFiles(peerOf(name), c.current[name])
	c.run(name, "hcs cluster start --limit 7m")
	c.awaitRejoin(name)
}

// upgradePackage restarts all daemons but cpgd, under the mounted file system.
func (c *gfs2Cluster) upgradePackage(name string) {
	const pids = "pidof cpgd dlm_controld"
	before := c.run(name, pids)
	c.run(name, "dpkg -i /root/holdfast_*.deb")
	c.awaitStarted(name, "storage-clone")
	c.awaitProgress(c.current["s1"], c.current["s2"])
	if after := c.run(name, pids); after != before {
		c.t.Errorf("the upgrade has restarted cpgd or dlm_controld: pids %q, then %q", before, after)
	}
}

// gfs2Step is a fault or a planned operation. It leaves a healthy cluster, with a writer on both nodes.
type gfs2Step struct {
	name string
	run  func(*gfs2Cluster)
}

var (
	powerLossOfDC    = gfs2Step{"the DC loses power", func(c *gfs2Cluster) { c.cutPower(c.findDC()) }}
	powerLossOfOther = gfs2Step{"the other node loses power", func(c *gfs2Cluster) { c.cutPower(peerOf(c.findDC())) }}

	gfs2Steps = []gfs2Step{
		powerLossOfDC,
		{"the link is cut", (*gfs2Cluster).cutLink},
		{"the DC stops and starts", func(c *gfs2Cluster) { c.expectNoFence(func() { c.restartNode(c.findDC()) }) }},
		powerLossOfOther,
		powerLossOfDC,
		powerLossOfOther,
		powerLossOfDC,
		{"the package is upgraded", func(c *gfs2Cluster) { c.expectNoFence(func() { c.upgradePackage(c.findDC()) }) }},
		{"cpgd crashes on the DC", func(c *gfs2Cluster) { c.killDaemon(c.findDC(), "cpgd") }},
		{"dlm_controld crashes", func(c *gfs2Cluster) { c.killDaemon(peerOf(c.findDC()), "dlm_controld") }},
		{"a partition heals while fencing fails", (*gfs2Cluster).healUnfencedPartition},
	}
)

// checkFileSystem reads all synced files, unmounts, and runs fsck.
func (c *gfs2Cluster) checkFileSystem() {
	c.t.Logf("all %d synced files are intact", c.verifyFiles("s1", c.writers...))
	c.expectNoFence(func() {
		c.run("s1", "hcs resource disable fs")
		for _, name := range gfs2Nodes {
			c.awaitShell(name, "! test -e /sys/kernel/dlm/data")
		}
	})
	// fsck.gfs2 reads through the page cache, which may be older than the other node's writes.
	c.t.Log(c.run("s1", "blockdev --flushbufs /dev/shared/data", "fsck.gfs2 -n /dev/shared/data"))
}

func TestGFS2_NoSyncedFileIsLostThroughFaults(t *testing.T) {
	c := newGFS2Cluster(t)
	c.form()
	c.createFileSystem()
	for _, step := range gfs2Steps {
		t.Logf("%s: %s", time.Now().Format(time.TimeOnly), step.name)
		step.run(c)
	}
	c.checkFileSystem()
}
