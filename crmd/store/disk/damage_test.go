package disk

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

func TestOpen_FlippedBitIsHarmlessOrReported(t *testing.T) {
	cfg := config(t.TempDir())
	d, written := open(t, cfg), entries(1, 40, 3)
	for _, e := range written {
		e.Data = bytes.Repeat([]byte{'x'}, 60)
	}
	store(t, d, written)
	if err := d.Applied.Set(40); err != nil {
		t.Fatal(err)
	}
	closed(t, d)
	whole, err := os.ReadFile(d.path(logName))
	if err != nil {
		t.Fatal(err)
	}
	reported := 0
	for at := range bytes.TrimRight(whole, "\x00") {
		if isHeader := at%os.Getpagesize() < 48; !isHeader && (whole[at] == 0 || at%23 != 0) {
			continue
		}
		raw := bytes.Clone(whole)
		raw[at] ^= 1 << (at % 3)
		write(t, d.path(logName), string(raw))
		damaged, err := Open(cfg, func() {})
		if errors.Is(err, ErrDamaged) {
			reported++
			continue
		} else if err != nil {
			t.Fatalf("byte %d: %v", at, err)
		}
		for _, want := range written {
			var got raft.Log
			err := damaged.Log.GetLog(want.Index, &got)
			if err != nil || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) {
				t.Fatalf("byte %d: entry %d is %+v, %v", at, want.Index, got, err)
			}
		}
		closed(t, damaged)
	}
	if reported == 0 {
		t.Error("no damage was reported")
	}
}

func replaceInFile(t *testing.T, path, from, to string) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(raw), from) {
		t.Fatalf("%s lacks %q: %v", path, from, err)
	}
	write(t, path, strings.ReplaceAll(string(raw), from, to))
}

func TestOpen_VerifiesSnapshotMetadata(t *testing.T) {
	cfg := config(t.TempDir())
	d := open(t, cfg)
	replaceInFile(t, d.path("snapshots", snapshot(t, d, 8), metaName), `"Index":8`, `"Index":9`)
	if err := d.Reopen(); !errors.Is(err, ErrChecksum) || !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v", err)
	}
}

func TestOpen_DropsDamagedEntriesThatASnapshotContains(t *testing.T) {
	cfg := config(t.TempDir())
	d, written := open(t, cfg), entries(1, 9, 1)
	written[3].Data = []byte("10.0.0.200")
	store(t, d, written)
	snapshot(t, d, 6)
	closed(t, d)
	replaceInFile(t, d.path(logName), "10.0.0.200", "10.0.0.201")
	if first, err := open(t, cfg).Log.FirstIndex(); first != 5 || err != nil {
		t.Errorf("the log begins at %d: %v", first, err)
	}
}

func TestLog_IsSharedWithVersionsWithoutChecksums(t *testing.T) {
	cfg := config(t.TempDir())
	d := open(t, cfg)
	store(t, d, []*raft.Log{{Index: 1, Data: []byte("new"), Extensions: []byte("id.author")}})
	closed(t, d)
	old, err := raftboltdb.NewBoltStore(d.path(logName))
	if err != nil {
		t.Fatal(err)
	}
	var e raft.Log
	err = errors.Join(old.GetLog(1, &e), old.StoreLog(&raft.Log{Index: 2, Extensions: []byte("id.author")}),
		old.Close())
	if _, author, _ := strings.Cut(string(e.Extensions), "."); err != nil || string(e.Data)+author != "newauthor" {
		t.Errorf("the older version reads %+v: %v", e, err)
	}
	d = open(t, cfg)
	for index := uint64(1); index <= 2; index++ {
		if err := d.Log.GetLog(index, &e); err != nil || string(e.Extensions) != "id.author" {
			t.Errorf("entry %d is %+v: %v", index, e, err)
		}
	}
}
