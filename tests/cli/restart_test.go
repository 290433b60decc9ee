package cli

import "testing"

// After "stop --all" on another node, this node's supervisor may still be shutting down. The new one then exited at
// once, and "start" waited a minute for nothing.
func TestStart_WaitsForASupervisorThatIsShuttingDown(t *testing.T) {
	n1 := machines(t, 1).Node("n1")
	hcs(t, n1, "cluster", "init", "shop", "n1="+n1.Addr(0).String(), "--node", "n1")
	hcs(t, n1, "cluster", "stop")
	const holdLock = `exec 9>/run/holdfast/node.lock; flock 9; sleep 2 >/dev/null 2>&1 & echo $! >&9`
	if _, err := n1.Exec(t.Context(), "sh", "-c", holdLock); err != nil {
		t.Fatal(err)
	}
	hcs(t, n1, "cluster", "start")
}
