package pcs_test

import (
	"io"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/hcs"
	"github.com/holdfast-ha/holdfast/hcs/pcs"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// An option of pcs works, or hcs says what there is in its place.
func TestOptions_OfPcsAreTakenOrAnswered(t *testing.T) {
	root := hcs.Root(&session.Session{Out: io.Discard, Err: io.Discard})
	for words, options := range map[string]string{
		"constraint": "all full", "constraint config": "all", "constraint location": "all",
		"constraint location show": "all",
		"constraint rule add":      "force", "resource create": "future", "resource clone": "future",
		"resource promotable": "future", "resource disable": "safe no-strict brief simulate force",
		"resource move": "strict autodelete promoted", "resource refresh": "force strict", "stonith refresh": "force",
		"resource defaults": "all no-expire-check", "resource op defaults": "all no-expire-check",
		"resource show": "hide-inactive", "resource debug-start": "full", "cluster verify": "full",
		"stonith sbd status": "request-timeout", "stonith update-scsi-devices": "skip-offline",
		"acl role unassign": "autodelete", "alert recipient add": "force", "config restore": "local",
		"constraint list": "output-format",
	} {
		cmd, rest, err := root.Find(strings.Fields(words))
		if err != nil || len(rest) > 0 {
			t.Fatalf("there is no command %s: %v", words, err)
		}
		for _, name := range strings.Fields(options) {
			if cmd.Flag(name) == nil && pcs.Option(cmd.CommandPath(), "--"+name) == "" {
				t.Errorf("%s --%s is unknown", words, name)
			}
		}
	}
}
