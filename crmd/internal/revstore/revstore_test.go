package revstore

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

func start(t *testing.T, dir string, limit int) *Store {
	s := New(Config{Dir: dir, MaxRevisions: limit, Log: slog.New(slog.DiscardHandler),
		Private: func(context.Context, *cibxml.Element) []string { return nil }})
	done := make(chan struct{})
	go func() { s.Run(t.Context()); close(done) }()
	t.Cleanup(func() { <-done })
	return s
}

func stateAt(n int) revision.State {
	conf := cibxml.New("configuration").Append(cibxml.New("resources").Append(cibxml.New("primitive", "id",
		fmt.Sprint("r", n))))
	return revision.State{Doc: cibxml.New("cib", "epoch", strconv.Itoa(n)).Append(conf), File: fmt.Sprint("# ", n/2)}
}

func record(s *Store, agent string, indexes ...int) {
	for _, n := range indexes {
		s.Record(revision.Commit{Key: revision.Key{Epoch: 1, Index: uint64(n)}, Before: stateAt(n - 1),
			After:   stateAt(n),
			Request: revision.RequestName("id", revision.Origin{Author: api.Author{Agent: agent}})})
	}
}

func check(t *testing.T, s *Store, want string) {
	t.Helper()
	var got []uint64
	for _, h := range s.Headers(t.Context()) {
		got = append(got, h.Key.Index)
		before, after, err := s.States(h.Key)
		was, is := stateAt(int(h.Key.Index)-1), stateAt(int(h.Key.Index))
		if err != nil || !before.Doc.Equal(was.Doc) || !after.Doc.Equal(is.Doc) || before.File != was.File ||
			after.File != is.File {
			t.Errorf("revision %d is read back as %v and %v (%v)", h.Key.Index, before, after, err)
		}
	}
	if fmt.Sprint(got) != want {
		t.Errorf("revisions %v, want %s", got, want)
	}
}

func TestStore_IsBoundedAndSurvivesARestart(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir, 4)
	record(s, "", 1, 2, 3, 4, 5, 6)
	check(t, s, "[3 4 5 6]")
	record(s, "busy", 7, 8, 9, 10, 11)
	check(t, s, "[5 6 10 11]")
	if files, _ := os.ReadDir(dir); len(files) != 4 {
		t.Errorf("%d files for 4 revisions", len(files))
	}

	if err := os.WriteFile(s.path(revision.Key{Epoch: 1, Index: 6}), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	restarted := start(t, dir, 4)
	check(t, restarted, "[5 10 11]")
	record(restarted, "", 5, 6) // the raft log is replayed
	check(t, restarted, "[5 6 10 11]")
}

func TestWriteQueue_YieldsToABurstAndLosesNothing(t *testing.T) {
	var s *Store
	burst := sync.OnceFunc(func() { record(s, "", 4, 5, 6, 7) })
	s = New(Config{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Private: func(context.Context, *cibxml.Element) []string { burst(); return nil }})
	record(s, "", 1, 2, 3)
	if s.writeQueue(t.Context(), true); len(s.headers) != 1 {
		t.Errorf("%d revisions were written, want only the one during which the burst began", len(s.headers))
	}
	if s.writeQueue(t.Context(), true); len(s.headers) != 7 {
		t.Errorf("%d revisions after the burst, want 7", len(s.headers))
	}
}

func TestStore_IsBoundedInBytes(t *testing.T) {
	s := start(t, t.TempDir(), 0)
	s.cfg.MaxBytes = 1
	record(s, "", 1, 2, 3)
	check(t, s, "[3]")
}

func TestFetch_FillsGapsAndAcceptsAnOlderNode(t *testing.T) {
	serve := func(mux *http.ServeMux) *ipc.Client {
		server := httptest.NewServer(mux)
		t.Cleanup(server.Close)
		return ipc.NewClientOn("peer", &http.Transport{DisableKeepAlives: true,
			DialContext: func(context.Context, string, string) (net.Conn, error) {
				return net.Dial("tcp", server.Listener.Addr().String())
			}})
	}
	full, returning := start(t, t.TempDir(), 0), start(t, t.TempDir(), 0)
	record(full, "", 1, 2, 3, 4)
	record(returning, "", 1, 5)
	mux := http.NewServeMux()
	full.Handle(mux)
	for _, peer := range []*ipc.Client{serve(http.NewServeMux()), serve(mux)} {
		if err := returning.Fetch(t.Context(), peer); err != nil {
			t.Fatal(err)
		}
	}
	check(t, returning, "[1 2 3 4 5]")
}

func TestStore_KeepsTwoRevisionsOfOnePosition(t *testing.T) {
	dir := t.TempDir()
	s := start(t, dir, 0)
	for _, n := range []int{1, 2, 1} {
		s.Record(revision.Commit{Key: revision.Key{Epoch: 1, Index: 7}, At: time.Unix(int64(n), 0), After: stateAt(n)})
	}
	s.Headers(t.Context())
	s = start(t, dir, 0)
	headers := s.Headers(t.Context())
	if len(headers) != 2 {
		t.Fatalf("got %+v", headers)
	}
	for i, h := range headers {
		if _, after, err := s.States(h.Key); err != nil || !after.Doc.Equal(stateAt(i+1).Doc) {
			t.Errorf("revision %d is read back as %v (%v)", i, after, err)
		}
	}
}
