package describe

import (
	"slices"
	"strings"
	"testing"
)

// pcs stonith describe shows the parameters without the mark, and the others with --full.
func TestFenced_MarksWhatOnlyExpertsNeed(t *testing.T) {
	i := slices.IndexFunc(descriptions, func(d description) bool { return d.name == "pacemaker-fenced" })
	var plain []string
	for p := range descriptions[i].xml().Child("parameters").Tags() {
		if !strings.Contains(p.Child("shortdesc").String(), "*** Advanced Use Only ***") {
			plain = append(plain, p.Get("name"))
		}
	}
	want := []string{"pcmk_host_map", "pcmk_host_list", "pcmk_host_check", "pcmk_delay_max", "pcmk_delay_base", "pcmk_action_limit"}
	if !slices.Equal(plain, want) {
		t.Errorf("%v are shown to everybody, not %v", plain, want)
	}
}

// pcs property describe prints the short description, and then the long one unless it is the same.
func TestDescriptions_SayNothingTwice(t *testing.T) {
	for _, d := range descriptions {
		for p := range d.xml().Child("parameters").Tags() {
			short, long := p.Child("shortdesc").Children[0].String(), p.Child("longdesc").Children[0].String()
			if long != short && strings.Contains(long, strings.TrimSpace(short)) {
				t.Errorf("%s: %q and %q", p.Get("name"), short, long)
			}
		}
	}
}
