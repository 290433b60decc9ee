package inspect

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
)

func TestCheckNeed_FindsAMissingUserOrDirectory(t *testing.T) {
	dir := t.TempDir()
	for need, want := range map[api.Prerequisite]string{
		{Kind: api.NeedsUser, Name: "root"}:             "",
		{Kind: api.NeedsUser, Name: "holdfast-no-such"}: "there is no user holdfast-no-such",
		{Kind: api.NeedsDirectory, Name: dir}:           "",
		{Kind: api.NeedsDirectory, Name: dir + "/erp"}:  "the directory " + dir + "/erp does not exist",
	} {
		if got := new(Inspector).checkNeed(t.Context(), readiness.Need{Prerequisite: need}); got != want {
			t.Errorf("%+v: got %q, want %q", need, got, want)
		}
	}
}
