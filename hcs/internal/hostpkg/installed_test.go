package hostpkg

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestParse_ReadsBothPackageManagers(t *testing.T) {
	got := append(parseDebs("installed\tpaf\t,perl:any, pacemaker (>= 1.1) | pacemaker-remote\n"+
		"config-files\tgone\t,pacemaker\ninstalled\tplain\t,\n",
		"Package: plain\nArchitecture: all\nAuto-Installed: 0\n\nPackage: paf\nArchitecture: all\nAuto-Installed: 1\n"),
		parseRPMs("pcs\tcorosync >= 3.0\t/bin/sh  \nplain\n")...)
	want := []Package{
		{"paf", [][]Dependency{{{Name: "perl"}}, {{"pacemaker", ">=", "1.1"}, {Name: "pacemaker-remote"}}}, true},
		{Name: "plain"},
		{Name: "pcs", Depends: [][]Dependency{{{"corosync", ">=", "3.0"}}, {{Name: "/bin/sh"}}}},
		{Name: "plain"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestAccepts_ComparesVersionsNumerically(t *testing.T) {
	for d, want := range map[Dependency]bool{
		{}:                      true,
		{"", ">=", "2.1.10"}:    true,
		{"", ">=", "3.0.10"}:    false,
		{"", ">=", "3.0.2"}:     true,
		{"", ">>", "3.0.2"}:     false,
		{"", ">>", "3.0.2~rc1"}: true,
		{"", ">=", "3.0.2-1"}:   false,
		{"", "=", "2.1.5-1"}:    false,
		{"", "<<", "3"}:         false,
		{"", "<", "4"}:          true,
		{"", ">=", "1:1.0"}:     false,
	} {
		if got := d.Accepts("3.0.2"); got != want {
			t.Errorf("%v accepts 3.0.2: %t", d, got)
		}
	}
}
