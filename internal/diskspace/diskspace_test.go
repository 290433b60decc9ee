package diskspace

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestIsWritable(t *testing.T) {
	for name, c := range map[string]struct {
		fs   unix.Statfs_t
		want bool
	}{
		"nearly full":               {unix.Statfs_t{Blocks: 100000, Bavail: 100, Files: 1000, Ffree: 100}, true},
		"no room for a WAL segment": {unix.Statfs_t{Blocks: 100000, Bavail: 15, Bfree: 5000}, false},
		"small and mostly empty":    {unix.Statfs_t{Blocks: 16, Bavail: 15}, true},
		"no inodes left":            {unix.Statfs_t{Blocks: 1000, Bavail: 900, Files: 1000}, false},
		"read-only":                 {unix.Statfs_t{Blocks: 1000, Bavail: 900, Flags: unix.ST_RDONLY}, false},
	} {
		if c.fs.Bsize = 1 << 20; isWritable(c.fs) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestListRepaired_NeedsBothSamples(t *testing.T) {
	earlier := Sample{"/freed": false, "/full": false, "/unmounted": false, "/": true}
	now := Sample{"/freed": true, "/full": false, "/mounted": true, "/": true}
	if got := now.ListRepaired(earlier); !slices.Equal(got, []string{"/freed"}) {
		t.Errorf("got %q", got)
	}
}

func TestListLocalMounts_SkipsNetworkFileSystems(t *testing.T) {
	got := listLocalMounts("/dev/sdb /srv/my\\040data xfs rw 0 0\nnas:/x /mnt nfs4 rw 0 0\nauto /net autofs rw 0 0\n")
	if !slices.Equal(got, []string{"/srv/my data"}) {
		t.Errorf("got %q", got)
	}
}
