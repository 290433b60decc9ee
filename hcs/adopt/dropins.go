package adopt

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// runtimeUnits is where both stacks put the drop-ins of the units that they have started.
const runtimeUnits = "/run/systemd/system"

var orderingLine = regexp.MustCompile(`(?m)^Before=.*$`)

// returnDropIns turns crmd's drop-ins into Pacemaker's, which writes one only when it starts a unit. Without it the
// next shutdown would stop the unit outside the cluster's order. Pacemaker removes the file when it stops the unit.
// The other direction is crmd's, when it probes the unit.
func returnDropIns(dir string) (changed bool, err error) {
	ours, _ := filepath.Glob(filepath.Join(dir, "*.d", "50-holdfast.conf")) // the pattern is valid
	for _, path := range ours {
		text, failure := os.ReadFile(path)
		if failure == nil {
			text = orderingLine.ReplaceAll(text, []byte("Before=pacemaker.service"))
			failure = atomicfile.Write(filepath.Join(filepath.Dir(path), "50-pacemaker.conf"), text, 0o644)
		}
		if failure == nil {
			failure = os.Remove(path)
		}
		err = errors.Join(err, failure)
	}
	return len(ours) > 0, err
}
