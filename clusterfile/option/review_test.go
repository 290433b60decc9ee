package option

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestReviewCluster_ReportsWhatDoesNotApply(t *testing.T) {
	for settings, want := range map[string]string{
		"no-quorum-policy=fence fencing-watchdog-timeout=-1 transition-delay=0s replication-db=x": "",

		"transition-delay=5s":                    "has no effect in Holdfast",
		"stonith-timeout=1.5min":                 "must be a duration",
		"stonith-action=OFF":                     "so reboot applies",
		"stonith-enabled=no fencing-enabled=yes": "fencing-enabled overrides it",
		"stonith-enable=no":                      "is not a cluster option",
	} {
		set := cibxml.New("cluster_property_set")
		for _, pair := range strings.Fields(settings) {
			name, text, _ := strings.Cut(pair, "=")
			set.Append(cibxml.New("nvpair", "name", name, "value", text))
		}
		doc := cibxml.New("cib").Append(cibxml.New("configuration").Append(cibxml.New("crm_config").Append(set)))
		found := ReviewCluster(doc, time.Time{})
		if len(found) != min(len(want), 1) || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: got %v, want %q", settings, found, want)
		}
	}
}
