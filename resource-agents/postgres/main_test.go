package postgres

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// TestMain runs the tests in namespaces of their own. A killed server leaves its shared memory behind, and an
// interrupted test its servers. Without CAP_SYS_ADMIN the lab would use a user namespace, which lacks the user
// postgres.
func TestMain(m *testing.M) {
	hasSysAdmin, _ := unix.PrctlRetInt(unix.PR_CAPBSET_READ, unix.CAP_SYS_ADMIN, 0, 0, 0)
	if os.Getuid() == 0 && hasSysAdmin == 1 {
		lab.Main(m.Run)
	}
	m.Run()
}
