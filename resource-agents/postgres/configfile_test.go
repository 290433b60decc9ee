package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The agent runs as root, and wrote and read through links that the server's user can make.
func TestStart_DoesNotFollowTheUsersLinkToAFileOfRoot(t *testing.T) {
	c := newMachines(t, "", nodeA)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("only for root"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"standby.signal", "postgresql.auto.conf"} {
		link := filepath.Join(c.data(nodeA), name)
		c.run("ln", "-sf", secret, link)
		if err := c.try(nodeA, "start"); err == nil || !strings.Contains(err.Error(), name+" is a link") {
			t.Errorf("start with a link at %s: %v", name, err)
		}
		c.run("rm", link)
	}
	if raw, err := os.ReadFile(secret); string(raw) != "only for root" {
		t.Errorf("the file of root has %q (%v)", raw, err)
	}
}
