package mon

import (
	"bytes"
	"io/fs"
	"strings"

	"github.com/holdfast-ha/holdfast/tools/statusxml"
)

const (
	// schemaDir has the schemas of Pacemaker's XML output, if its packages are installed.
	schemaDir = "/usr/share/pacemaker/api"
	// pcsRequest is how pcs asks for the status. It rejects an answer that the installed schema does not allow.
	pcsRequest = " --one-shot --inactive --output-as xml"
)

// chooseAdditions decides on the attributes that are newer than Pacemaker 2.1.5. One that the installed schema lacks
// is written only where it is true, and never where pcs would reject it.
func chooseAdditions(schemas fs.FS, request string) statusxml.Additions {
	var schema []byte
	names, _ := fs.Glob(schemas, "resources-*.rng") // the pattern is valid
	for _, name := range names {
		text, _ := fs.ReadFile(schemas, name) // an unreadable schema allows nothing
		schema = append(schema, text...)
	}
	choose := func(attribute string) statusxml.Presence {
		switch {
		case bytes.Contains(schema, []byte(`name="`+attribute+`"`)):
			return statusxml.Always
		case len(names) > 0 && strings.HasSuffix(request, pcsRequest):
			return statusxml.Never
		}
		return statusxml.WhenTrue
	}
	return statusxml.Additions{Maintenance: choose("maintenance"), Removed: choose("removed")}
}
