package postgres

import (
	"context"
	"encoding/binary"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// The commits come after the last monitor, so the former primary cannot know that they were acknowledged.
func TestRewind_SavesTheDivergedWAL(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.snapshot(nodeB)
	const rows = "50000" // several segments
	c.ask(nodeA, "insert into t select generate_series(1, "+rows+")")
	c.loseEvidence(nodeB)
	c.powerOn(nodeB)
	c.promote(nodeB)
	c.powerOn(nodeA)
	c.awaitAnswer(nodeA, "select count(*) from t", "0")

	saves, _ := filepath.Glob(c.data(nodeA) + ".diverged/*")
	if len(saves) != 1 {
		t.Fatalf("got the saves %q, want one", saves)
	}
	c.run("sh", "-ec", `cp "$1"/* "$2/pg_wal"`, "restore", saves[0], c.other)
	sockets := c.startByHand(c.other, "-c archive_mode=off")
	c.expect(sockets, "select count(*) from t", rows)
}

func TestRewind_ContinuesIfTheWALCannotBeSaved(t *testing.T) {
	c := newCluster(t, "restore_command=''\n", nodeA, nodeB)
	c.run("touch", c.data(nodeA)+".diverged") // not a directory
	c.powerOff(nodeB)
	c.ask(nodeA, "set synchronous_commit = local; insert into t values (1)")
	c.powerOff(nodeA)
	c.powerOn(nodeB)
	c.promote(nodeB)
	c.powerOn(nodeA)
	c.awaitMembers(nodeA, nodeB)
	c.expect(nodeA, "select count(*) from t", "0")
}

func TestCopyWAL_ReplacesExpiredAndInterruptedSaves(t *testing.T) {
	c := newMachines(t, "", nodeA)
	root := c.dir(nodeA) + "/it's diverged"
	c.run("mkdir", "-p", root+"/expired", root+"/kept", root+"/new.partial/leftover")
	const segment = "000000010000000000000001"
	c.run("touch", c.data(nodeA)+"/pg_wal/"+segment)
	save := func(name string) error {
		return c.call(nodeA, "save", func(ctx context.Context, x *instance) error {
			return x.backup().copyWAL(ctx, []string{name}, root+"/new", []string{root + "/expired"})
		})
	}
	if err := save("missing"); err == nil || exists(root+"/new") {
		t.Fatalf("a failed copy counts as a save: %v", err)
	}
	if err := save(segment); err != nil {
		t.Fatal(err)
	}
	saves, _ := filepath.Glob(root + "/*")
	files, _ := filepath.Glob(root + "/*/*")
	got, want := append(saves, files...), []string{root + "/kept", root + "/new", root + "/new/" + segment}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFindDivergence(t *testing.T) {
	const end = math.MaxUint64
	for name, c := range map[string]struct {
		a, b []fork
		want uint64
	}{
		"a former primary":      {[]fork{{1, end}}, []fork{{1, 100}, {2, end}}, 100},
		"two failovers behind":  {[]fork{{1, 50}, {2, end}}, []fork{{1, 50}, {2, 100}, {3, 200}, {4, end}}, 100},
		"siblings":              {[]fork{{1, 100}, {2, end}}, []fork{{1, 100}, {3, end}}, 100},
		"a reused timeline":     {[]fork{{1, 200}, {2, end}}, []fork{{1, 100}, {2, end}}, 100},
		"the same history":      {[]fork{{1, 100}, {2, end}}, []fork{{1, 100}, {2, end}}, end},
		"a missing own history": {[]fork{{2, end}}, []fork{{1, 100}, {3, end}}, 0},
	} {
		if got, back := findDivergence(c.a, c.b), findDivergence(c.b, c.a); got != c.want || back != c.want {
			t.Errorf("%s: got %d, and %d in reverse; want %d", name, got, back, c.want)
		}
	}
}

func TestListSegmentsFrom(t *testing.T) {
	const size = 1 << 20
	w := walDirectory{path: t.TempDir(), segmentSize: size}
	var want []string
	for _, s := range []struct {
		timeline, number, content uint64
		isListed                  bool
	}{
		{1, 1, 1, false}, // before the position
		{1, 2, 2, true},
		{1, 3, 3, true},
		{1, 4, 4, false}, // after the end of its timeline
		{2, 3, 3, false}, // not in the history
		{3, 3, 3, true},
		{3, 4, 1, false}, // recycled
		{3, 5, 0, false}, // preallocated
	} {
		name := w.segmentName(s.timeline, s.number*size)
		header := binary.NativeEndian.AppendUint64(make([]byte, 8), s.content*size)
		if err := os.WriteFile(filepath.Join(w.path, name), header, 0o600); err != nil {
			t.Fatal(err)
		}
		if w.segments = append(w.segments, name); s.isListed {
			want = append(want, name)
		}
	}
	history := []fork{{1, 3*size + 100}, {3, math.MaxUint64}}
	if got := w.listSegmentsFrom(history, 2*size+100); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPlanSave(t *testing.T) {
	const segment = 16 << 20
	earlier := []savedWAL{{path: "new", size: 2 * segment}, {path: "old", size: segment}}
	for name, c := range map[string]struct {
		freeSegments     int64
		segments, wanted int
		expired          []string
	}{
		"everything fits":                {1000, 2, 2, nil},
		"the oldest makes room":          {37, 2, 2, []string{"old"}},
		"a tenth of the space":           {37, 9, 4, []string{"new", "old"}},
		"at most 1 GB":                   {1 << 20, 100, 64, []string{"new", "old"}},
		"nothing is deleted for nothing": {1, 1, 0, nil},
		"above disk_limit":               {-50, 1, 0, nil},
	} {
		count, expired := planSave(earlier, c.freeSegments*segment, c.segments, segment)
		if count != c.wanted || !slices.Equal(expired, c.expired) {
			t.Errorf("%s: got %d and %q, want %d and %q", name, count, expired, c.wanted, c.expired)
		}
	}
}
