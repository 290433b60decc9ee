package crmd

import "testing"

func TestIsNamedBy(t *testing.T) {
	for _, c := range []struct {
		thing, value string
		want         bool
	}{
		{"address 10.0.0.7/24", "10.0.0.7", true},
		{"address 10.0.0.7/24", "10.0.0.7/24", true},
		{"address 10.0.0.70/24", "10.0.0.7", false},
		{"address 2001:db8::7/64", "2001:DB8:0::7", true},
		{`mount /srv/my\040data`, "/srv/my data/", true},
		{"mount /srv", "/srv/data", false},
		{"disk my--vg-data", "my-vg", true},
		{"disk my--vg-data", "my", false},
		{"interface eth1", "eth1", false}, // an address names the interface that it needs
	} {
		if got := isNamedBy(c.thing, c.value); got != c.want {
			t.Errorf("%q and %q: %v", c.thing, c.value, got)
		}
	}
}
