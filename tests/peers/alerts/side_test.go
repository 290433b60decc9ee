package alerts

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
)

// eventsDir is where agents leave what they were told, on the disk of their node.
const eventsDir = "/var/lib/told"

// side is a cluster of the nodes n1, n2 and n3, ours or the peer's.
type side struct{ *lab.Cluster }

func startOurs(t *testing.T) side {
	t.Helper()
	c := holdfast.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3}})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := c.WaitIdle(t.Context()); err != nil {
		t.Fatal(err)
	}
	return side{c.Cluster}
}

func startTheirs(t *testing.T) side {
	t.Helper()
	c := pacemaker.Start(t, pacemaker.Options{Options: lab.Options{Nodes: 3}})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	return side{c.Cluster}
}

// sh runs a shell script on a node.
func (s side) sh(ctx context.Context, node, script string) (string, error) {
	return s.Node(node).Exec(ctx, "sh", "-c", script)
}

// told are the files that agents have left on the nodes that are on. What one that is off was told is on its disk, and was
// read before.
func (s side) told() (map[string]string, error) {
	out := make(map[string]string)
	for _, n := range s.Nodes() {
		if !n.Powered() {
			continue
		}
		text, err := n.Exec(context.Background(), "sh", "-c",
			"cd "+eventsDir+` 2>/dev/null && for f in *; do [ -f "$f" ] && echo "=== $f" && cat "$f"; done; true`)
		if err != nil {
			return nil, err
		}
		for part := range strings.SplitSeq(text, "=== ") {
			if name, body, ok := strings.Cut(part, "\n"); ok {
				out[name] = body
			}
		}
	}
	return out, nil
}
