package statefile

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestWriter_SavesTheLatestContentWhenTheDiskIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "state")
		if err := os.WriteFile(dir, nil, 0o600); err != nil { // a file is in the way, even for root
			t.Fatal(err)
		}
		w := New(dir, 0o600, slog.New(slog.DiscardHandler))
		go w.Run(t.Context())
		for version := range 3 {
			w.SaveJSON("file", version)
			synctest.Wait()
		}
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(retryInterval)
		synctest.Wait()
		if got, err := os.ReadFile(w.Path("file")); string(got) != "2" {
			t.Errorf("the file has %q: %v", got, err)
		}
	})
}

func TestWriter_AwaitReturnsAfterTheAttempt(t *testing.T) {
	for _, isBroken := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "state")
			if isBroken && os.WriteFile(dir, nil, 0o600) != nil {
				t.Fatal("cannot block the directory")
			}
			w, hasReturned := New(dir, 0o600, slog.New(slog.DiscardHandler)), make(chan struct{})
			w.SaveJSON("file", 1)
			go func() { w.Await(t.Context(), "file"); close(hasReturned) }()
			synctest.Wait()
			select {
			case <-hasReturned:
				t.Fatal("it has returned before the write")
			default:
			}
			w.Flush()
			<-hasReturned
			if w.Await(t.Context(), "file") == isBroken { // a failed write is not awaited again
				t.Errorf("with a broken disk (%t), the answer is the same", isBroken)
			}
		})
	}
}
