package disk

import (
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

// A page that is missing must not end the process, at this start and at every other: the administrator is told what to do.
func TestOpen_AShortenedLogIsDamaged(t *testing.T) {
	cfg := config(t.TempDir())
	d := open(t, cfg)
	for i := uint64(1); i <= 40; i++ {
		store(t, d, []*raft.Log{{Index: i, Term: 1, Data: make([]byte, 3000)}})
	}
	path := d.path(logName)
	closed(t, d)
	if err := os.Truncate(path, 5*4096); err != nil {
		t.Fatal(err)
	}
	d, err := Open(cfg, func() {})
	if err == nil {
		d.Close()
		t.Fatal("it can be opened")
	}
	for _, word := range []string{logName, "should have", "fetches the configuration"} {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q does not say %q", err, word)
		}
	}
}

func TestReadable_SaysWhatTheDiskSays(t *testing.T) {
	// Nothing is mapped at the beginning of a process: it reads as a bad sector does.
	if err := readable("/proc/self/mem"); err == nil || !strings.Contains(err.Error(), unix.EIO.Error()) {
		t.Errorf("got %v", err)
	}
}
