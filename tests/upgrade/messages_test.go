package upgrade

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

// requests are what the daemons of one node send to those of another.
var requests = []any{
	api.Orders{}, api.Updates{}, api.Enlist{}, attrs.Entry{}, api.Incident{}, // crmd
	api.CIBRequest{}, api.AttrUpdate{}, api.CleanupRequest{}, api.FailRequest{}, api.ClusterFile{}, api.TokenRequest{}, // passed on for a command
	api.FenceOrder{}, api.FenceRequest{}, api.FenceEvent{}, api.GuardChange{}, // fenced
}

// The first version refuses a request with a field that it does not know. testdata/fields.txt has those that it knows, a struct
// a line.
func TestRequests_AreUnderstoodByTheFirstVersion(t *testing.T) {
	raw, err := os.ReadFile("testdata/fields.txt")
	if err != nil {
		t.Fatal(err)
	}
	known := map[string][]string{}
	for line := range strings.Lines(string(raw)) {
		words := strings.Fields(line)
		known[words[0]] = words[1:]
	}
	seen := map[reflect.Type]bool{}
	var look func(x reflect.Type)
	look = func(x reflect.Type) {
		switch x.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Array:
			look(x.Elem())
		case reflect.Struct:
			if seen[x] || !strings.Contains(x.PkgPath(), "holdfast") {
				return
			}
			seen[x] = true
			for i := range x.NumField() {
				f := x.Field(i)
				name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				switch {
				case name == "-" || !f.IsExported() || f.Tag.Get("older") == "omit":
				case f.Tag.Get("older") == "refuse" && strings.HasSuffix(f.Tag.Get("json"), ",omitempty"):
					// Only a new feature sets it, and dropping it would be unsafe: a remote node's token
					// would become that of a cluster node.
				case name != "" && !slices.Contains(known[x.String()], name):
					t.Errorf("%s.%s is %q, which the first version refuses: if it can do without, give the field the tag older:\"omit\"", x, f.Name, name)
				default:
					look(f.Type)
				}
			}
		}
	}
	for _, r := range requests {
		look(reflect.TypeOf(r))
	}
	if len(seen) < len(requests) {
		t.Errorf("only %d structs were looked at", len(seen))
	}
}
