// Package started remembers on disk with what each resource was started on this node: over a restart of crmd, not over a boot.
package started

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/internal/unrecorded"
)

// Files are one file for each resource. They hold secrets. One goroutine uses them.
type Files struct {
	Dir string
	Log *slog.Logger
}

// version is that of the files' format.
const version = 1

type file struct {
	Version int    `json:"version"`
	Boot    string `json:"boot"` // what another boot has started is gone, even where the directory is not
	worker.Started
}

// Arrivals returns the files of the resources that may be live-migrated to this node.
func (f *Files) Arrivals() *Files { return &Files{Dir: filepath.Join(f.Dir, "arrivals"), Log: f.Log} }

func (f *Files) path(rsc string) string {
	return filepath.Join(f.Dir, url.PathEscape(rsc)+".json")
}

// Load reads them. What cannot be read is reported: that resource is then stopped as it is configured.
func (f *Files) Load() ([]worker.Started, error) {
	if err := os.MkdirAll(f.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the state directory for started resources: %w", err)
	}
	names, err := filepath.Glob(filepath.Join(f.Dir, "*.json"))
	if err != nil {
		return nil, err
	}
	var out []worker.Started
	for _, name := range names {
		s, err := read(name)
		if errors.Is(err, errOtherBoot) {
			err = os.Remove(name)
			if err == nil {
				continue
			}
		}
		if err != nil {
			f.Log.Error("cannot read the saved start parameters of a resource; if it runs here, it will be stopped "+
				"with its current parameters", "file", name, "err", err)
			continue
		}
		out = append(out, s)
	}
	return out, nil
}

var errOtherBoot = errors.New("the machine has rebooted since")

func read(name string) (worker.Started, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return worker.Started{}, err
	}
	var f file
	if err := json.Unmarshal(text, &f); err != nil {
		return worker.Started{}, err
	}
	switch {
	case f.Version != version:
		return worker.Started{}, fmt.Errorf("its format is version %d, this crmd reads %d", f.Version, version)
	case f.Resource == "" || f.Class == "" || f.Type == "":
		return worker.Started{}, errors.New("it names no resource or no agent")
	case f.Boot != proc.BootID():
		return worker.Started{}, errOtherBoot
	}
	return f.Started, nil
}

// Keep writes with what a resource is started.
func (f *Files) Keep(s worker.Started) {
	text, err := json.Marshal(file{version, proc.BootID(), s})
	if err == nil {
		err = atomicfile.Replace(f.path(s.Resource), text, 0o600)
	}
	if err != nil {
		f.Log.Warn("cannot save the start parameters of a resource; after a crmd restart it will be stopped with "+
			"the parameters configured then", "rsc", s.Resource, "err", err)
	}
	unrecorded.Set(f.path(s.Resource), err != nil && s.Unfinished != "")
}

// Drop forgets a resource.
func (f *Files) Drop(rsc string) {
	defer reserve.Refill()
	defer unrecorded.Set(f.path(rsc), false)
	if err := os.Remove(f.path(rsc)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Log.Warn("cannot remove the state file of a stopped resource; after a restart crmd will assume that it is "+
			"started", "rsc", rsc, "err", err)
	}
}
