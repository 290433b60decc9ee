package ophistory

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

func TestMatchMembers_IncludesAllThatBelongsToAResource(t *testing.T) {
	doc, err := cibxml.Parse(`<cib><configuration><resources><primitive id="vip"/>
		<group id="web"><primitive id="fs"/><primitive id="apache.1"/></group>
		<clone id="all"><group id="base"><primitive id="dlm"/></group></clone>
		<bundle id="box"><podman image="x"/><primitive id="db"/></bundle></resources></configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	history := []string{"vip", "fs", "apache.1", "apacheX1", "dlm", "dlm:0", "dlm:11", "box-podman-0", "box-ip-192.168.122.131", "box-0", "db", "boxer-0"}
	for asked, want := range map[string][]string{
		"vip":   {"vip"},
		"web":   {"fs", "apache.1"},
		"fs":    {"fs"},
		"all":   {"dlm", "dlm:0", "dlm:11"},
		"dlm":   {"dlm", "dlm:0", "dlm:11"},
		"dlm:0": {"dlm:0"},
		"box":   {"box-podman-0", "box-ip-192.168.122.131", "box-0", "db"},
		"gone":  nil,
	} {
		names := regexp.MustCompile("^(" + matchMembers(doc.Child("configuration").Child("resources"), asked) + ")$")
		got := slices.DeleteFunc(slices.Clone(history), func(id string) bool { return !names.MatchString(id) })
		if !slices.Equal(got, want) {
			t.Errorf("a cleanup of %s is one of %v, not of %v", asked, got, want)
		}
	}
}

// A probe that finds a resource running is recorded among the failures, because it was expected to be stopped.
func TestHasFailure_NotWhatWasFoundRunning(t *testing.T) {
	for rc, want := range map[int]bool{0: false, 1: true, 8: false, 190: false} {
		ops, err := cibxml.Parse(fmt.Sprintf(`<lrm_resource id="db"><lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_0" operation="monitor" interval="0" rc-code="%d" op-status="0" transition-magic="0:%d;3:4:7:u"/></lrm_resource>`, rc, rc))
		if err != nil {
			t.Fatal(err)
		}
		if got := hasFailure(livestatus.NewResource(ops), api.CleanupRequest{}); got != want {
			t.Errorf("after the answer %d of a probe: %t", rc, got)
		}
	}
}
