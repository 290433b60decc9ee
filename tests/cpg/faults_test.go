package cpg

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

func awaitEmptyGroup(t *testing.T, nodes []*lab.Node) {
	t.Helper()
	for _, n := range nodes {
		expect(t, n, "cpgtool -n | grep -c lab", "0")
	}
}

// checkKeyTracking follows a key through libcmap, while libcmap and corosyncd's own API change it.
func checkKeyTracking(t *testing.T, n *lab.Node) {
	t.Helper()
	// cmapctl reads its standard input, and exits at the end of it.
	expect(t, n, "mkfifo /run/input; setsid stdbuf -oL cmapctl -T tracked. <>/run/input >/run/tracked 2>&1 &")
	expect(t, n, "cat /run/tracked", "to finish")
	expect(t, n, "cmapctl -s tracked.key u32 1; cmapctl -s other.key u32 1")
	expect(t, n, "cat /run/tracked", "create> tracked.key (u32) = 1")
	expect(t, n, "corosync-cmapctl -s tracked.key u32 2")
	expect(t, n, "cat /run/tracked", "modify> tracked.key (u32) = 2")
	expect(t, n, "cmapctl -d tracked.key")
	if out := expect(t, n, "cat /run/tracked", "delete> tracked.key"); strings.Contains(out, "other.key") {
		t.Errorf("a key outside the prefix was reported:\n%s", out)
	}
	expect(t, n, "echo q >/run/input")
}

// checkPartition cuts n1 off while all three nodes multicast.
func checkPartition(t *testing.T, c *holdfast.Cluster) {
	t.Helper()
	nodes := c.Nodes()
	startMembers(t, nodes, 64, 1000000)
	for _, n := range nodes {
		expect(t, n, "cat /run/events", "message 1 20 64", "message 2 20 64", "message 3 20 64")
	}
	if err := c.Net.Partition(len(nodes), []int{1}, []int{2, 3}); err != nil {
		t.Fatal(err)
	}
	expect(t, nodes[0], "sed -n '/ring of 1/,$p' /run/events", "message 1")
	expect(t, nodes[0], "quorumtool -s", "Quorate: No")
	for _, n := range nodes[1:] {
		expect(t, n, "sed -n '/members 2 -1:3/,$p' /run/events", "ring of 2", "message 2", "message 3")
	}
	if err := c.Net.Heal(); err != nil {
		t.Fatal(err)
	}
	// A restart of its corosyncd lets the lost node rejoin at once. Its cpgd and its client go on.
	if _, err := nodes[0].Signal("corosyncd", syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		expect(t, n, "sed -n '/members 3 .*:4/,$p' /run/events", "ring of 3", "message 1", "message 2", "message 3")
	}
	compareEvents(t, nodes[1], nodes[2], "members 2 -1:3", "members 3 +1:4")
	for _, n := range nodes {
		expect(t, n, "kill $(cat /run/member)")
		checkOwnMessages(t, n)
	}
	awaitEmptyGroup(t, nodes)
}

// checkOwnMessages checks that a node has delivered each of its own messages once, in order.
func checkOwnMessages(t *testing.T, n *lab.Node) {
	t.Helper()
	numbers := expect(t, n, fmt.Sprintf(`awk '$1 == "message" && $2 == %d && $4 == 64 { print $3 }' /run/events`, n.ID))
	for i, number := range strings.Fields(numbers) {
		if number != fmt.Sprint(i+1) {
			t.Fatalf("%s delivered its message %s in place of %d", n.Name, number, i+1)
		}
	}
}

// checkKillNode checks that the target of corosync-cfgtool -k is fenced, once.
func checkKillNode(t *testing.T, c *holdfast.Cluster, from, target *lab.Node) {
	t.Helper()
	expect(t, from, "hcs property set stonith-action=off && echo done", "done")
	expect(t, from, "hcs stonith create power fence_lab pcmk_host_list='n1 n2 n3'; hcs stonith status", "answers")
	expect(t, from, "cfgtool -k 9", "CS_ERR_NOT_EXIST")
	expect(t, from, fmt.Sprintf("cfgtool -k %d", target.ID))
	expect(t, from, "stonith_admin --history "+target.Name, "cpgd")
	poll(t, func() error {
		if target.Powered() {
			return fmt.Errorf("%s is still on", target.Name)
		}
		return nil
	})
	// The reason is PROCDOWN if the stopping cpgd still reports its client, and NODEDOWN otherwise.
	expect(t, from, "grep members /run/events | tail -n 1", fmt.Sprintf("members 1 -%d:", target.ID))
	fences := 0
	for _, e := range c.Power.Events() {
		if e.Target == target.Name && e.Verb == "off" {
			fences++
		}
	}
	if fences != 1 {
		t.Errorf("%s was fenced %d times", target.Name, fences)
	}
}
