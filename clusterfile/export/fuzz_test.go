package export

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
)

// Any bytes can get into the CIB as a name or value. Their export must load again, with the value that the CIB stores.
func FuzzSections_LoadAgain(f *testing.F) {
	for _, text := range []string{
		"plain", "\x1b[31mred", "\x00\x7f\xff\xfe", "a\r\nb\tc", `'''"""\`, "\uffff\u2028", "]]>&",
	} {
		f.Add("name", text)
		f.Add(text, "value")
		f.Add("", text) // exported as [[xml]]
	}
	f.Fuzz(func(t *testing.T, name, value string) {
		set := cibxml.New("instance_attributes", "id", "r-instance_attributes").
			Append(cibxml.New("nvpair", "id", "r-p", "name", name, "value", value))
		primitive := cibxml.New("primitive", "id", "r", "class", "ocf", "provider", "x", "type", "y").Append(set)
		conf := cibxml.New("configuration").Append(cibxml.New("resources").Append(primitive))
		stored, err := cibxml.Parse(conf.Compact())
		if err != nil {
			t.Fatalf("the CIB cannot be read back: %v", err)
		}
		text := "[cluster]\nname = \"c\"\n[[node]]\nname = \"n1\"\nid = 1\nlinks = [\"10.0.0.1\"]\n" +
			Sections(Input{Configuration: stored})
		_, loaded, err := crm.Load("export", []byte(text), crm.Source{Agents: agent.Unknown{}})
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		params := func(conf *cibxml.Element) map[string]string {
			return cib.Values(conf.Child("resources").Child("primitive"), "instance_attributes")
		}
		for name, want := range params(stored) {
			if got := params(loaded.Configuration)[name]; got != want {
				t.Errorf("%q is %q, not %q:\n%s", name, got, want, text)
			}
		}
	})
}
