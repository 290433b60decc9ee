package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestMakeWriteRequest_SendsOnlyASmallChangeAsAPatch(t *testing.T) {
	withResources := func(n int) *cibxml.Element {
		doc := cib.Empty("")
		for i := range n {
			cib.Section(doc, "resources").Append(
				cibxml.New("primitive", "id", fmt.Sprint("r", i), "class", "lsb", "type", "x"))
		}
		return doc
	}
	for added, want := range map[int]cib.Op{1: cib.OpPatch, maxPatchChanges + 1: cib.OpReplace} {
		e := &Edited{Before: withResources(3), After: withResources(3 + added), Version: "0.1.0"}
		req, _ := new(Session).makeWriteRequest(e, false)
		if cib.Op(req.Op) != want || req.Base != e.Version || strings.Contains(req.Input, `"r0"`) == (added == 1) {
			t.Fatalf("%d added: %+v", added, req)
		}
		input, err := cibxml.Parse(req.Input)
		if err != nil {
			t.Fatal(err)
		}
		res, err := cib.Apply(e.Before, cib.Command{Op: want, Section: req.Section, Input: input})
		if err != nil || !res.Doc.Child("configuration").Equal(e.After.Child("configuration")) {
			t.Errorf("%d added: %v\n%s", added, err, res.Doc)
		}
	}
}

func TestOnlyAppendsPrimitives(t *testing.T) {
	conf := func(resources, constraints string) *cibxml.Element {
		e, err := cibxml.Parse(`<configuration><resources>` + resources + `</resources><constraints>` + constraints +
			`</constraints></configuration>`)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	const a, b = `<primitive id="a"/>`, `<primitive id="b"/>`
	for after, want := range map[*cibxml.Element]bool{
		conf(a+b, ""):                                  true,
		conf(a+b, `<rsc_order id="o"/>`):               false,
		conf(a+`<primitive id="b" template="t"/>`, ""): false,
		conf(`<group id="g">`+a+b+`</group>`, ""):      false,
		conf("", ""):                                   false,
	} {
		if got := onlyAppendsPrimitives(conf(a, ""), after); got != want {
			t.Errorf("got %v for %s", got, after)
		}
	}
}
