package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestFullest_OfTheSet(t *testing.T) {
	const out = `name="replication-db.disk" host="n1" value="40"
name="replication-db.disk" host="n2" value="91"
name="replication-db.disk" host="n3" value=""
`
	for _, c := range []struct {
		own, worst disk
		published  int
	}{{disk{"n1", 50}, disk{"n2", 91}, 40}, {disk{"n1", 95}, disk{"n1", 95}, 40}, {disk{"n2", 20}, disk{"n1", 40}, 91}, {disk{"n3", 99}, disk{"n3", 99}, -1}} {
		if worst, published := fullest(parseAttributes(out), c.own); worst != c.worst || published != c.published {
			t.Errorf("%v: %v, published %d", c.own, worst, published)
		}
	}
	if got := []int{share(0, 0), share(1, 100), share(1, 1000), share(999, 1000), share(1000, 1000)}; got[0] != 0 || got[1] != 1 || got[2] != 1 || got[3] != 100 || got[4] != 100 {
		t.Errorf("%v", got)
	}
}

// A disk was broken and not mounted. The database was copied to the root file system, and filled that.
func TestUnmounted_DiskOfTheDatabase(t *testing.T) {
	const fstab = "# <file system> <mount point>\nUUID=1 / ext4 defaults 0 1\nUUID=2 /srv/my\\040data xfs nofail 0 2\n/dev/sdc /srv/db xfs nofail 0 2\nUUID=3 none swap sw 0 0\n"
	for path, want := range map[string]string{"/srv/db": "/srv/db", "/srv/db/15/main": "/srv/db", "/srv/db2/main": "", "/srv/my data/main": "", "/var/lib/postgresql/15/main": ""} {
		if got := unmounted(path, fstab, "/dev/sda / ext4 rw 0 0\n/dev/sdb /srv/my\\040data xfs rw 0 0\n"); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

// smallDisk is the path of a file system of 512 kB. It is mounted nowhere, so it ends with this process.
func smallDisk(t *testing.T) string {
	t.Helper()
	fs, err := unix.Fsopen("tmpfs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		t.Skip(err)
	}
	defer unix.Close(fs)
	if err := errors.Join(unix.FsconfigSetString(fs, "size", "512k"), unix.FsconfigCreate(fs)); err != nil {
		t.Fatal(err)
	}
	root, err := unix.Fsmount(fs, unix.FSMOUNT_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Close(root) })
	return fmt.Sprintf("/proc/self/fd/%d", root)
}

// Without a limit, a primary that could not extend its tables refused every write, and its monitor said that all was well.
func TestGuard_SaysThatTheDiskIsFull(t *testing.T) {
	p := newLone(t)
	small := smallDisk(t)
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.diskWatch().guard(ctx, facts{}, disk{}); err != nil {
			return err
		}
		x.data = small
		if err := x.diskWatch().guard(ctx, facts{}, disk{}); err == nil ||
			!strings.Contains(err.Error(), small+" is full") {
			t.Errorf("the monitor says: %v", err)
		}
		return nil
	})
}
