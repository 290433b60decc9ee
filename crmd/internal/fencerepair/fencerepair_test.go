package fencerepair

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func parse(t *testing.T, resources, constraints, rest string) *cibxml.Element {
	t.Helper()
	doc, err := cibxml.Parse(`<cib><configuration><resources><template id="t" class="stonith"/>` +
		`<primitive id="web" class="ocf"/>` + resources + `</resources><constraints>` + constraints +
		`</constraints>` + rest + `</configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

const pdu = `<primitive id="pdu" class="stonith"/>`

func TestNew_TakesOnlyChangesOfFencing(t *testing.T) {
	before := parse(t, pdu, "", "")
	for name, c := range map[string]struct {
		after    *cibxml.Element
		isRepair bool
	}{
		"nothing":           {before, false},
		"a parameter":       {parse(t, `<primitive id="pdu" class="stonith" type="x"/>`, "", ""), true},
		"a deleted device":  {parse(t, "", "", ""), true},
		"a template's user": {parse(t, pdu+`<primitive id="bmc" template="t"/>`, "", ""), true},
		"a device's ban":    {parse(t, pdu, `<rsc_location id="l" rsc="pdu"/>`, ""), true},
		"a level":           {parse(t, pdu, "", `<fencing-topology><fencing-level id="l"/></fencing-topology>`), true},
		"a service's ban":   {parse(t, "", `<rsc_location id="l" rsc="web"/>`, ""), false},
		"also a service":    {parse(t, `<primitive id="db" class="ocf"/>`, "", ""), false},
		"also an option":    {parse(t, "", "", `<crm_config/>`), false},
	} {
		r := New("id", before, c.after)
		if (r != nil) != c.isRepair {
			t.Errorf("%s: got %+v", name, r)
		} else if r != nil {
			if made, err := r.Apply(before); err != nil || Digest(made) != r.After {
				t.Errorf("%s: applied as %v: %v", name, made, err)
			}
		}
	}
}

func TestListMissing(t *testing.T) {
	none, one := parse(t, "", "", ""), parse(t, pdu, "", "")
	two := parse(t, pdu+`<primitive id="bmc" class="stonith"/>`, "", "")
	repairs := []Repair{*New("1", none, one), *New("2", one, two)}
	for name, c := range map[string]struct {
		doc      *cibxml.Element
		missing  int
		conflict bool
	}{
		"none committed":  {none, 2, false},
		"one and another": {parse(t, pdu+`<primitive id="db" class="ocf"/>`, "", ""), 1, false},
		"both":            {two, 0, false},
		"another repair":  {parse(t, `<primitive id="ilo" class="stonith"/>`, "", ""), 2, true},
	} {
		if missing, conflict := ListMissing(repairs, c.doc); len(missing) != c.missing || conflict != c.conflict {
			t.Errorf("%s: %d missing, conflict %v", name, len(missing), conflict)
		}
	}
}
