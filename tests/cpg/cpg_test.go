// Package cpg tests cpgd in the lab, with Debian's own libraries and tools as clients.
package cpg

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

// startCluster runs three nodes under `hcs node run`. Debian's tools are in /usr/lib/debian, because Holdfast has
// commands of the same names.
func startCluster(t *testing.T) *holdfast.Cluster {
	t.Helper()
	for _, library := range []string{"cpg", "quorum"} {
		if _, err := os.Stat("/usr/include/corosync/" + library + ".h"); err != nil {
			t.Skipf("lib%s-dev is not installed", library)
		}
	}
	software, err := holdfast.Software()
	if err != nil {
		t.Fatal(err)
	}
	member := filepath.Join(t.TempDir(), "member")
	compile := exec.Command("gcc", "-O2", "-o", member, "testdata/member.c", "-lcpg", "-lquorum")
	if out, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("cannot compile the client: %v: %s", err, out)
	}
	software.File("/usr/sbin/member", member)
	for _, tool := range []string{"cpgtool", "quorumtool", "cmapctl", "cfgtool"} {
		if _, err := os.Stat("/usr/sbin/corosync-" + tool); err != nil {
			t.Skip("corosync is not installed")
		}
		software.File("/usr/lib/debian/"+tool, "/usr/sbin/corosync-"+tool)
	}
	c := holdfast.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3, Software: software},
		Totem: "token = 3000", Sections: "[cpg]\nenabled = true\n", Daemons: []string{"hcs node run"}})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitRing(t, c.Nodes())
	return c
}

func poll(t *testing.T, check func() error) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

func awaitRing(t *testing.T, nodes []*lab.Node) {
	t.Helper()
	for _, n := range nodes {
		poll(t, func() error {
			var s api.CPGStatus
			client := n.Client("cpgd")
			defer client.Close()
			err := client.Call(t.Context(), "GET", api.PathCPGStatus, nil, &s)
			if !s.Settled || len(s.Nodes) != len(nodes) {
				return fmt.Errorf("%s has no complete ring: %+v, %v", n.Name, s, err)
			}
			return nil
		})
	}
}

// expect repeats a shell command until its output has all the texts. Runs of white space count as one blank.
func expect(t *testing.T, n *lab.Node, command string, texts ...string) (out string) {
	t.Helper()
	poll(t, func() error {
		out, _ = n.Exec(t.Context(), "sh", "-c", "PATH=/usr/lib/debian:$PATH; { "+command+"\n} 2>&1; true")
		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				return fmt.Errorf("%s: %s does not print %q:\n%s", n.Name, command, text, out[max(0, len(out)-2000):])
			}
		}
		return nil
	})
	return out
}

// startMember removes the events of an earlier client first, so that they cannot satisfy a check.
func startMember(t *testing.T, n *lab.Node, size, count int) {
	t.Helper()
	const script = "rm -f /run/events; setsid member %d %d >/run/events 2>/run/verdicts </dev/null & " +
		"echo $! >/run/member"
	expect(t, n, fmt.Sprintf(script, size, count))
}

// startMembers starts the client on three nodes, in order. The last one's join is the first common event.
func startMembers(t *testing.T, nodes []*lab.Node, size, count int) {
	t.Helper()
	for i, n := range nodes {
		startMember(t, n, size, count)
		expect(t, n, "cat /run/events", fmt.Sprintf("members %d +%d:1", i+1, n.ID))
	}
}

// compareEvents waits for the texts on both nodes, and compares their events from the common start to the last text.
func compareEvents(t *testing.T, a, b *lab.Node, texts ...string) {
	t.Helper()
	var events [2]string
	for i, n := range []*lab.Node{a, b} {
		_, events[i], _ = strings.Cut(expect(t, n, "cat /run/events", texts...), "members 3 +3:1\n")
	}
	if common := min(len(events[0]), len(events[1])); common == 0 || events[0][:common] != events[1][:common] {
		t.Fatalf("%s and %s deliver different sequences:\n%s\n\n%s", a.Name, b.Name, events[0], events[1])
	}
}

func TestDebianClients(t *testing.T) {
	c := startCluster(t)
	nodes := c.Nodes()
	n1, n2, n3 := nodes[0], nodes[1], nodes[2]

	expect(t, n1, "quorumtool -s", "Quorate: Yes", "Nodes: 3", "Total votes: 3", "Quorum: 2",
		"1 1 n1 (local)", "3 1 n3")
	expect(t, n1, "cmapctl", "totem.cluster_name (str) = lab", "nodelist.node.2.nodeid (u32) = 3")
	expect(t, n1, "cmapctl -s -- test.key i16 -5; cmapctl -g test.key", "test.key (i16) = -5")
	expect(t, n1, "cmapctl -s totem.token u32 1", "CS_ERR_ACCESS")
	expect(t, n1, "cmapctl -m stats", "stats.knet.node2.link0.connected (u8) = 1")
	expect(t, n1, "cfgtool -n", "nodeid: 2 reachable", n2.Addr(0).String())

	checkKeyTracking(t, n1)

	t.Log("fragmented messages")
	startMembers(t, nodes, 2500000, 2)
	compareEvents(t, n1, n3, "message 1 2 2500000", "message 2 2 2500000", "message 3 2 2500000")
	expect(t, n2, "cpgtool -e", "lab", n1.Addr(0).String(), n3.Addr(0).String())
	expect(t, n3, "kill $(cat /run/member)")
	compareEvents(t, n1, n2, "members 2 -3:5")
	expect(t, n1, "kill $(cat /run/member)")
	expect(t, n2, "kill $(cat /run/member)")
	awaitEmptyGroup(t, nodes)

	t.Log("the sequencer is partitioned off under load, and merges again")
	checkPartition(t, c)

	t.Log("an upgrade spares a daemon with clients; a crash does not")
	startMembers(t, nodes, 64, 1000000)
	if _, err := n2.Signal("cpgd", syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	compareEvents(t, n2, n3, "message 1 200 64", "message 2 200 64")
	if _, err := n3.Signal("cpgd", syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	expect(t, n3, "tail -1 /run/events", "failed 2")
	compareEvents(t, n1, n2, "members 2 -3:3 ring of 3")
	awaitRing(t, nodes)
	startMember(t, n3, 64, 1000000)
	expect(t, n3, "cat /run/events", "message 3 20 64")

	t.Log("the sequencer loses power under load")
	if err := n1.PowerOff(); err != nil {
		t.Fatal(err)
	}
	var events [2]string
	for i, n := range nodes[1:] {
		expect(t, n, "sed -n '/ring of 2/,$p' /run/events", "message 2", "message 3")
		out := expect(t, n, "sed '/ring of 2/q' /run/events", "members 2 -1:3 ring of 2")
		events[i] = out[strings.LastIndex(out, "members 3 +3:1"):]
	}
	if events[0] != events[1] {
		t.Errorf("the survivors deliver different sequences:\n%s\n\n%s", events[0], events[1])
	}
	expect(t, n2, "quorumtool -s", "Quorate: Yes", "Nodes: 2")

	t.Log("a frozen node leaves the last one without quorum, and merges when it is back")
	if err := n3.Freeze(); err != nil {
		t.Fatal(err)
	}
	expect(t, n2, "grep -v message /run/events", "members 1 -3:3 ring of 1")
	expect(t, n2, "quorumtool -s", "Quorate: No")
	expect(t, n2, "cat /run/verdicts", "quorate 1 with 2 quorate 0 with 1")
	if err := n3.Thaw(); err != nil {
		t.Fatal(err)
	}
	expect(t, n2, "grep -v message /run/events", "members 2 +3:4 ring of 2")
	expect(t, n3, "grep -v message /run/events", "members 1 -2:3", "members 2 +2:4 ring of 2")

	t.Log("libcfg kills a node")
	checkKillNode(t, c, n2, n3)
}
