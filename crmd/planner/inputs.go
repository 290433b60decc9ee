package planner

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dsnet/compress/bzip2"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// inputFiles keeps what the scheduler was given, for crm_simulate and for support: pe-input-N.bz2 as
// Pacemaker names them, the oldest overwritten first. A plan only names its file: packing and writing are done beside
// it, because a disk that does not answer must not hold up a recovery.
type inputFiles struct {
	dir      string
	log      *slog.Logger
	recovery *recovery // what packing has to wait for
	queue    chan *inputFile

	mu     sync.Mutex
	next   int
	recent []*inputFile // the newest last
}

// inputFile is one input on its way to the disk.
type inputFile struct {
	name string
	doc  *cibxml.Element
	at   time.Time
	once sync.Once
	data []byte
	err  error
}

const (
	// maxInputs is how many inputs are kept: Pacemaker's pe-input-series-max.
	maxInputs = 4000
	// maxRecentInputs is how many are also held in memory, and may wait for the disk.
	maxRecentInputs = 16
	// compressionLevel takes 30 % less CPU time for a large CIB than the default, and makes files 10 % larger.
	compressionLevel = 2
)

// openInputs goes on counting where the last crmd ended.
func openInputs(dir string, log *slog.Logger, recovery *recovery) *inputFiles {
	f := &inputFiles{dir: dir, log: log, recovery: recovery, queue: make(chan *inputFile, maxRecentInputs)}
	raw, _ := os.ReadFile(f.counter())                       // none yet: begin with 0
	f.next, _ = strconv.Atoi(strings.TrimSpace(string(raw))) // the same
	f.next = max(0, f.next) % maxInputs
	return f
}

func (f *inputFiles) counter() string { return filepath.Join(f.dir, "pe-input.last") }

// save has an input written and returns the name that its file will have. It never waits.
func (f *inputFiles) save(doc *cibxml.Element, now time.Time) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if n := len(f.recent); n > 0 && f.recent[n-1].doc == doc {
		return f.recent[n-1].name
	}
	in := &inputFile{name: filepath.Join(f.dir, fmt.Sprintf("pe-input-%d.bz2", f.next)), doc: doc, at: now}
	f.next = (f.next + 1) % maxInputs
	if f.recent = append(f.recent, in); len(f.recent) > maxRecentInputs {
		f.recent = append([]*inputFile(nil), f.recent[1:]...)
	}
	select {
	case f.queue <- in:
	default:
		f.log.Warn("cannot save the scheduler input: the disk does not respond", "file", in.name)
	}
	return in.name
}

// read is the content of a file that save has named; it may not be written yet.
func (f *inputFiles) read(name string) ([]byte, error) {
	f.mu.Lock()
	var in *inputFile
	for _, x := range f.recent {
		if x.name == name {
			in = x
		}
	}
	f.mu.Unlock()
	if in == nil {
		return os.ReadFile(name)
	}
	f.recovery.wait()
	return in.pack()
}

func (in *inputFile) pack() ([]byte, error) {
	in.once.Do(func() {
		var packed bytes.Buffer
		w, err := bzip2.NewWriter(&packed, &bzip2.WriterConfig{Level: compressionLevel})
		if err == nil {
			_, err = w.Write([]byte(in.doc.WithAttr("execution-date", strconv.FormatInt(in.at.Unix(), 10)).String()))
		}
		if err == nil {
			err = w.Close()
		}
		in.data, in.err = packed.Bytes(), err
	})
	return in.data, in.err
}

// run writes the files until ctx ends, and then those that are left.
func (f *inputFiles) run(ctx context.Context) {
	for {
		select {
		case in := <-f.queue:
			f.write(in)
		case <-ctx.Done():
			for {
				select {
				case in := <-f.queue:
					f.write(in)
				default:
					return
				}
			}
		}
	}
}

// write puts an input on the disk; a full disk costs the file.
func (f *inputFiles) write(in *inputFile) {
	f.recovery.wait()
	data, err := in.pack()
	if err == nil {
		err = os.MkdirAll(f.dir, 0o750)
	}
	if err == nil {
		err = os.WriteFile(in.name, data, 0o640) // not synced: it helps to explain, and is not worth it
	}
	if err == nil {
		n, _ := strconv.Atoi(strings.TrimSuffix(strings.TrimPrefix(filepath.Base(in.name), "pe-input-"), ".bz2")) // save made the name
		err = atomicfile.Write(f.counter(), []byte(strconv.Itoa((n+1)%maxInputs)), 0o640)
	}
	if err != nil {
		f.log.Warn("cannot save the scheduler input", "err", err)
	}
}
