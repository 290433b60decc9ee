package inspect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
)

func TestCheckImage_TellsAMissingImageFromABrokenRuntime(t *testing.T) {
	i := &Inspector{Root: t.TempDir()}
	runtime := readiness.Need{Prerequisite: api.Prerequisite{Kind: api.NeedsRuntime, Name: "podman"}}
	if got := i.checkNeed(t.Context(), runtime); got != "podman is not installed" {
		t.Errorf("without podman: %q", got)
	}
	const podman = `#!/bin/sh
case $6 in
present) echo 1234 ;;
absent) echo "Error: inspecting object: $6: image not known" >&2; exit 125 ;;
*) echo "Error: database is locked" >&2; exit 125 ;;
esac
`
	if err := os.Mkdir(filepath.Join(i.Root, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(i.Root, "bin/podman"), []byte(podman), 0o755); err != nil {
		t.Fatal(err)
	}
	var facts api.NodeFacts
	for _, image := range []string{"present", "absent", "unknown"} {
		need := readiness.Need{Prerequisite: api.Prerequisite{Kind: api.NeedsImage, Owner: "box", Name: image},
			Params: map[string]string{"runtime": "podman"}}
		i.checkImage(t.Context(), need)(&facts)
	}
	if len(facts.Missing) != 1 || facts.Missing[0].Name != "absent" || len(facts.Unchecked) != 1 ||
		!strings.Contains(facts.Unchecked[0], "database is locked") {
		t.Errorf("got %+v", facts)
	}
}
