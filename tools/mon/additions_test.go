package mon

import (
	"testing"
	"testing/fstest"

	"github.com/holdfast-ha/holdfast/tools/statusxml"
)

func TestChooseAdditions_PcsGetsWhatItsSchemaAllows(t *testing.T) {
	const pcs, script = "crm_mon --one-shot --inactive --output-as xml", "crm_mon --output-as=xml"
	installed := fstest.MapFS{"resources-2.29.rng": {Data: []byte(`<attribute name="maintenance">`)}}
	for _, c := range []struct {
		schemas              fstest.MapFS
		request              string
		maintenance, removed statusxml.Presence
	}{
		{nil, pcs, statusxml.WhenTrue, statusxml.WhenTrue},
		{installed, pcs, statusxml.Always, statusxml.Never},
		{installed, script, statusxml.Always, statusxml.WhenTrue},
	} {
		if got := chooseAdditions(c.schemas, c.request); got.Maintenance != c.maintenance || got.Removed != c.removed {
			t.Errorf("%d schemas, %s: %+v", len(c.schemas), c.request, got)
		}
	}
}
