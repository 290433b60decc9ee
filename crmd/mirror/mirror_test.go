package mirror

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// A DC that was reset leaves a connection on which nothing comes any more.
func TestMirror_EndsWhenTheDCIsSilent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "dc")
	l, err := ipc.Listen(path, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := ipc.NewStream(w)
		if s.Send(api.Mirror{Full: "<status/>", Every: 50}) == nil && s.Alive() == nil {
			<-r.Context().Done()
		}
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- ipc.Serve(ctx, l, handler, slog.New(slog.DiscardHandler)) }()
	client := ipc.NewClient(path)
	heard := 0
	began := time.Now()
	err = watch(t.Context(), client, "/", func(api.Mirror) error { heard++; return nil })
	if took := time.Since(began); !errors.Is(err, errSilent) || heard != 1 || took < mirrorPatience*50*time.Millisecond {
		t.Errorf("%d values, then %v after %v", heard, err, took)
	}
	client.Close()
	cancel()
	<-ended
}

func TestExpect_TellsOfAMemberThatDoesNotFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var gone []string
		s := Server{Gone: func(node, session, _ string) { gone = append(gone, node+" "+session) }}
		time.AfterFunc(time.Second, func() { s.note("n2", cibxml.New("status")) })
		s.Expect(t.Context(), "n2", "s2")
		s.Expect(t.Context(), "n3", "s3")
		if !slices.Equal(gone, []string{"n3 s3"}) {
			t.Errorf("gone: %q", gone)
		}
	})
}

func TestFollower_ReportsAStaleStatusUntilAnUpdateArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reasons []string
		f := Follower{Log: slog.New(slog.DiscardHandler), Stale: func(reason string) { reasons = append(reasons, reason) }}
		unreadable := errors.New("invalid character")
		f.noteResult("n1", unreadable)
		time.Sleep(staleAfter - time.Millisecond)
		if f.noteResult("n1", unreadable); len(reasons) > 0 {
			t.Fatalf("stale within the time of a DC change: %q", reasons)
		}
		time.Sleep(time.Millisecond)
		f.noteResult("n1", unreadable)
		f.noteResult("n1", unreadable)
		f.noteResult("n1", nil)
		if want := []string{"cannot follow the status of the DC n1: invalid character", ""}; !slices.Equal(reasons, want) {
			t.Errorf("got %q, want %q", reasons, want)
		}
	})
}
