package crashlog

import (
	"fmt"
	"os"
	"testing"
	"time"
)

func TestRecordStart_CountsOnlyUncleanExits(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/crmd"+suffix, []byte(`{"boot":"earlier","running":true}`), 0o644); err != nil {
		t.Fatal(err)
	}
	start := func(at int64, want bool) {
		t.Helper()
		if crashed, err := RecordStart(dir, "crmd", time.UnixMilli(at)); err != nil || crashed != want {
			t.Fatalf("start at %d: crashed %v, %v", at, crashed, err)
		}
	}
	start(1, false)
	start(2, true)
	if err := RecordStop(dir, "crmd"); err != nil {
		t.Fatal(err)
	}
	start(3, false)
	start(4, true)
	if got := fmt.Sprint(Read(dir)); got != "[{crmd [2 4]}]" {
		t.Errorf("got %s", got)
	}
	for range maxCrashes {
		start(5, true)
	}
	if n := len(Read(dir)[0].Crashes); n != maxCrashes {
		t.Errorf("%d crashes are kept", n)
	}
}
