package agent

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/metadata"
)

// standIn reads the parameters of an agent from the table, so that the agent need not be installed.
func standIn(words string) *metadata.Agent {
	a := &metadata.Agent{Actions: []metadata.Action{{Name: "on"}, {Name: "off"}, {Name: "reboot"}, {Name: "monitor"}}}
	for _, w := range strings.Fields(words) {
		name, kind, _ := strings.Cut(w, ":")
		kind, preset, has := strings.Cut(kind, "=")
		p := metadata.Param{Name: name, Type: kind, Default: preset, HasDefault: has}
		if strings.Contains(kind, "/") {
			p.Type, p.Values = "select", strings.Split(kind, "/")
		}
		a.Params = append(a.Params, p)
	}
	return a
}

func TestCheckTyped_NamesTheParameterOfATypo(t *testing.T) {
	raw, err := os.ReadFile("testdata/typos.txt")
	if err != nil || len(raw) == 0 {
		t.Fatal("no typos in testdata", err)
	}
	pair := func(word string) (name, value string) {
		name, value, _ = strings.Cut(word, "=")
		return name, strings.ReplaceAll(value, "~", " ")
	}
	var ref Ref
	var a *metadata.Agent
	var right []string
	check := func(typo string) []Finding {
		params := map[string]string{}
		for _, w := range append(slices.Clone(right), typo) {
			if name, value := pair(w); name != "" {
				params[name] = value
			}
		}
		return CheckTyped(ref, a, params)
	}
	for line := range strings.Lines(string(raw)) {
		key, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch key {
		case "agent":
			if ref, err = ParseRef(rest); err != nil {
				t.Fatal(err)
			}
		case "has":
			a = standIn(rest)
		case "right":
			right = strings.Fields(rest)
			if found := check(""); len(found) > 0 {
				t.Errorf("%s with right values: %+v", ref, found)
			}
		case "typos":
			for _, typo := range strings.Fields(rest) {
				name, _ := pair(typo)
				if found := check(typo); len(found) != 1 || found[0].Name != name {
					t.Errorf("%s %s: %+v", ref, typo, found)
				}
			}
		}
	}
}
