package lab

import (
	"errors"
	"io/fs"
	"testing"
)

func TestNode_VolatileVolumeLosesOnlyUnsyncedWrites(t *testing.T) {
	if err := Volumes(); err != nil {
		t.Skip(err)
	}
	n := powered(t, Options{Nodes: 1, Volatile: []Volume{{At: "/srv/data", Size: 16 << 20}}}).Node("n1")
	for _, text := range []string{"first", "second"} {
		output(t, n, "sh", "-ec", "cd /srv/data; printf $0 >synced; sync synced .; printf $0 >unsynced", text)
		if err := n.PowerOff(); err != nil {
			t.Fatal(err)
		}
		if err := n.PowerOn(t.Context()); err != nil {
			t.Fatal(err)
		}
		if raw, err := n.ReadFile("/srv/data/synced"); string(raw) != text {
			t.Errorf("the synced file has %q (%v), want %q", raw, err, text)
		}
		if raw, err := n.ReadFile("/srv/data/unsynced"); len(raw) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the unsynced file has %q (%v), want nothing", raw, err)
		}
	}
}
