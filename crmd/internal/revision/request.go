package revision

import (
	"encoding/base64"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// The author of a change travels inside the name of its request. Every version passes that name to the DC and stores it
// beside the raft entry without interpreting it, so the author is committed with the change even by an older DC.

// Origin is the author of a request, as the node that received it from the client sees it.
type Origin struct {
	api.Author
	// Args is the command line. Describe makes Author.Command of it.
	Args []string `json:"args,omitempty"`
}

// Bounds of the command line in a request name, in bytes.
const (
	maxArg  = 256
	maxArgs = 1536
)

// RequestName appends the origin of a request to its unique id, without the secrets that names reveal.
func RequestName(id string, o Origin) string {
	o.Args = truncateArgs(redact.Args(o.Args, agent.LooksSecret))
	raw, _ := json.Marshal(o) // of plain values
	return id + "." + base64.RawURLEncoding.EncodeToString(raw)
}

// ParseOrigin reads what RequestName has appended. ok is false for the name of an older version.
func ParseOrigin(name string) (o Origin, ok bool) {
	_, encoded, _ := strings.Cut(name, ".")
	raw, err := base64.RawURLEncoding.DecodeString(encoded)
	return o, err == nil && json.Unmarshal(raw, &o) == nil
}

// truncateArgs drops long values whole: the beginning of a secret could not be recognised later.
func truncateArgs(args []string) []string {
	size := 0
	for i, arg := range args {
		if name, _, isPair := strings.Cut(arg, "="); len(arg) > maxArg && isPair && len(name) < maxArg {
			args[i] = name + "=..."
		} else if len(arg) > maxArg {
			args[i] = "..."
		}
		if size += len(args[i]) + 1; size > maxArgs {
			return append(args[:i], "...")
		}
	}
	return args
}

// frontEnds change the CIB by running cibadmin and similar commands.
var frontEnds = []string{"pcs", "crm"}

// TypedCommand returns a process's arguments as they were typed: without the directory, and for pcs and crmsh without
// the Python interpreter. frontEnd reports whether it is one of those two.
func TypedCommand(argv []string) (args []string, frontEnd bool) {
	if len(argv) == 0 {
		return nil, false
	}
	if strings.HasPrefix(path.Base(argv[0]), "python") {
		script := 1 + slices.IndexFunc(argv[1:], func(arg string) bool { return !strings.HasPrefix(arg, "-") })
		if slices.Contains(frontEnds, path.Base(argv[script])) {
			argv, frontEnd = argv[script:], true
		}
	}
	return append([]string{path.Base(argv[0])}, argv[1:]...), frontEnd
}
