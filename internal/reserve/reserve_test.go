package reserve_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/reserve"
)

// createRunDir returns a runtime directory with a reserve, and a function that takes all free space. The file system is
// mounted nowhere, so it ends with this process.
func createRunDir(t *testing.T) (dir string, fill func()) {
	t.Helper()
	fs, err := unix.Fsopen("tmpfs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		t.Skip("needs root: ", err)
	}
	defer unix.Close(fs)
	err = errors.Join(unix.FsconfigSetString(fs, "nr_blocks", "300"), unix.FsconfigCreate(fs))
	root, mountErr := unix.Fsmount(fs, unix.FSMOUNT_CLOEXEC, 0)
	dir = fmt.Sprintf("/proc/self/fd/%d/run", root)
	ballast, createErr := os.Create(dir + ".ballast")
	if err := errors.Join(err, mountErr, createErr, os.Mkdir(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ballast.Close(); unix.Close(root) })
	reserve.Open(dir, "crmd", slog.Default())
	return dir, func() {
		for err := error(nil); err == nil; {
			_, err = ballast.Write(make([]byte, os.Getpagesize()))
		}
	}
}

func TestReplacedRecord_DoesNotDrainTheReserve(t *testing.T) {
	dir, fill := createRunDir(t)
	for i := range 1000 {
		fill()
		if i == 500 {
			reserve.Open(dir, "crmd", slog.Default()) // a restart
		}
		want := bytes.Repeat([]byte{byte(i)}, i%7*3000)
		err := atomicfile.Replace(dir+"/record", want, 0o600)
		if got, _ := os.ReadFile(dir + "/record"); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("write %d stored %d of %d bytes: %v", i, len(got), len(want), err)
		}
	}
}

func TestReserve_IsLimitedToItsSizeAndDirectory(t *testing.T) {
	dir, fill := createRunDir(t)
	fill()
	if err := atomicfile.Replace(dir+".other", []byte("x"), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("a file outside the directory: %v", err)
	}
	written := 0
	for atomicfile.Replace(fmt.Sprint(dir, "/", written), []byte("x"), 0o600) == nil {
		written++
	}
	if written != 256 {
		t.Errorf("the reserve held %d records", written)
	}
}

func TestConcurrentWriters_DoNotTakeEachOthersSpace(t *testing.T) {
	dir, fill := createRunDir(t)
	fill()
	var writers sync.WaitGroup
	for w := range 16 {
		writers.Go(func() {
			for range 200 {
				if err := atomicfile.Replace(fmt.Sprint(dir, "/", w), make([]byte, 9000), 0o600); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
}
