package postgres

import (
	"os"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// TestMain runs the tests in namespaces of their own. A killed server leaves its shared memory behind, and an
// interrupted test its servers. Only root runs real servers.
func TestMain(m *testing.M) {
	if os.Getuid() == 0 {
		lab.Main(m.Run)
	}
	m.Run()
}
