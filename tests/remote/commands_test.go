package remote

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// expect runs a command once, and checks what it prints. A text that begins with ! must not be printed.
func (w *world) expect(n *lab.Node, command string, want ...string) {
	w.T.Helper()
	r, err := n.Run(w.Ctx, "sh", "-c", command+"; echo exit=$?")
	out := r.Stdout + r.Stderr
	for _, text := range want {
		if text, isForbidden := strings.CutPrefix(text, "!"); strings.Contains(out, text) == isForbidden {
			w.T.Errorf("%s: forbidden=%t %q (%v):\n%s", command, isForbidden, text, err, out)
		}
	}
}

func TestCommands_RemoveAndAddARemoteNode(t *testing.T) {
	t.Parallel()
	w := start(t)
	n := w.Node("n2")
	w.expect(n, "hcs status", "remote via n")
	w.expect(n, "hcs simulate n4", "it is fenced", "j1 goes to")
	w.expect(n, "hcs doctor", "If node n4 fails", "!cannot be fenced")
	w.expect(n, "hcs config export >/tmp/c.toml && hcs plan /tmp/c.toml && hcs apply --yes /tmp/c.toml", "exit=0")
	w.expect(n, "hcs node standby n4 --wait && hcs node unstandby n4 --wait", "exit=0")
	w.awaitServices("n4")
	w.expect(n, "hcs cluster node remove-remote n4", "exit=0", "!warning")
	w.awaitServices("members")
	w.expect(n, `cibadmin -Q | grep 'uname="n4"'`, "exit=1")
	w.expect(n, "hcs node add-remote n4 "+w.remote.Addr(0).String()+" --wait", "exit=0")
	w.expect(n, "hcs resource move j1 n4", "exit=0")
	if w.countFences("n4") > 0 {
		t.Error("n4 was fenced")
	}
}
