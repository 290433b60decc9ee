package arch

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// literalRead matches code that reads settings as they are written, without rules, id-ref, templates or defaults.
var literalRead = regexp.MustCompile(`\bcib\.(Value|Values|Option|Sets|CloneMeta)\b|` +
	`(Tags|IsTag|Child|Find)\("nvpair"|Get\("class"\) [!=]= "stonith"`)

// literalReaders are the folders and files that may do so, by the reason. All others use internal/effective.
var literalReaders = map[string][]string{
	"the layers that internal/effective is built on": {"cib", "sched/rule"},
	"editors": {"crmd/internal/fencerepair",
		"clusterfile/merge", "crmd/controller/internal/managed", "hcs/acl", "hcs/edit", "hcs/node/attribute.go",
		"hcs/property", "hcs/removal", "hcs/resource/define", "hcs/resource/operate", "hcs/stonith/disks.go",
		"tools/attr", "tools/resource/parameter.go"},
	"importers": {"clusterfile/cmanconf", "clusterfile/crm", "clusterfile/crmshell", "hcs/adopt", "hcs/foreign"},
	"exporters": {"clusterfile/export", "clusterfile/outline/outline.go", "crmd/controller/internal/configdiff",
		"crmd/internal/confinement", "hcs/apply/backup.go"},
	"the status section has only literal values": {"crmd/alert/changes.go", "crmd/controller/internal/livestatus",
		"crmd/rights/sight.go", "crmd/status", "crmd/supervision/failover.go", "hcs/forecast/unfencing.go",
		"tools/mon/attributes.go", "tools/simulate/fake.go"},
	"as in Pacemaker, only literal pairs define a guest node or ask for unfencing": {"sched/remote/remote.go",
		"sched/unpack/nodes.go", "sched/unpack/options.go", "crmd/controller/internal/ophistory/unprobed.go",
		"tools/node/admin.go"},
	"it looks for the very pair that hcs database delete writes": {"resource-agents/postgres/standalone.go"},
}

func TestSettings_AreReadThroughTheEffectiveConfiguration(t *testing.T) {
	allowed := slices.Concat(slices.Collect(maps.Values(literalReaders))...)
	checkConfined(t, literalRead, allowed, "read settings through internal/effective")
}

func TestFenceAgents_AreNamedOnlyByTheirTableAndDrivers(t *testing.T) {
	names := regexp.MustCompile(`"fence_(ipmilan|ilo\d|idrac|redfish|sbd|scsi|mpath|watchdog|heuristics)"`)
	checkConfined(t, names, []string{"internal/fencekind", "fenced/driver"}, "ask internal/fencekind")
}

// checkConfined fails for a match in the product outside of the allowed paths, and for such a path without a match.
func checkConfined(t *testing.T, pattern *regexp.Regexp, allowed []string, remedy string) {
	t.Helper()
	unused := slices.Clone(allowed)
	for _, p := range packages(t) {
		if within(p.rel(), "tests") {
			continue
		}
		for _, name := range p.GoFiles {
			text, err := os.ReadFile(filepath.Join(p.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			path := p.rel() + "/" + name
			covers := func(tree string) bool { return within(path, tree) }
			if found := pattern.Find(text); found != nil {
				unused = slices.DeleteFunc(unused, covers)
				if !slices.ContainsFunc(allowed, covers) {
					t.Errorf("%s has %s: %s", path, found, remedy)
				}
			}
		}
	}
	for _, path := range unused {
		t.Errorf("%s no longer needs its exception: remove it", path)
	}
}
