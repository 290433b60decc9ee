package edit

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// CheckDatabases refuses a change that would break a database of the cluster. It ignores what was wrong before.
func CheckDatabases(before, after *cibxml.Element) error {
	if before.Child("resources") == after.Child("resources") &&
		before.Child("rsc_defaults") == after.Child("rsc_defaults") {
		return nil
	}
	databases := listDatabases(after)
	if len(databases) == 0 {
		return nil
	}
	previous := make(map[string]database)
	for _, d := range listDatabases(before) {
		previous[d.id] = d
	}
	owners := make(map[string]string) // by data directory
	for _, d := range databases {
		if !d.isDisabled && d.pgdata != "" && previous[d.id].pgdata == d.pgdata {
			owners[d.pgdata] = d.id
		}
	}
	for _, d := range databases {
		switch old, owner := previous[d.id], owners[d.pgdata]; {
		case owner != "" && old.pgdata != d.pgdata && !limitsProbes(after, d):
			return fmt.Errorf("cannot use pgdata=%s for %s: it is the data directory of %s, whose servers would be "+
				"stopped. If the two run on different nodes, ban each from the other's nodes with "+
				"resource-discovery=never in the same change", d.pgdata, d.id, owner)
		case d.primaries > max(1, old.primaries):
			return fmt.Errorf("cannot set promoted-max=%d for %s: a database has one primary", d.primaries, d.top)
		case old.isPromotable && old.lacks == "" && d.lacks != "" && !d.isDisabled:
			return fmt.Errorf("cannot change %s: the database needs %s to run and to fail over", d.top, d.lacks)
		}
	}
	return nil
}

// database is a resource of ocf:holdfast:postgres.
type database struct {
	id, top, pgdata          string
	primaries                int
	lacks                    string // a meta attribute that its clone needs
	isDisabled, isPromotable bool
}

func listDatabases(conf *cibxml.Element) (list []database) {
	for _, r := range effective.NewUndated(conf).Primitives() {
		if (agent.Ref{Class: r.Agent.Class, Provider: r.Agent.Provider, Type: r.Agent.Type}) != agent.Server {
			continue
		}
		top := r.Top()
		d := database{id: r.ID, top: top.ID, isDisabled: r.IsDisabled(), isPromotable: top.IsPromotable()}
		if pgdata := r.Param("pgdata"); pgdata != "" {
			d.pgdata = path.Clean(pgdata)
		}
		if meta := top.Meta(); d.isPromotable {
			d.primaries, _ = strconv.Atoi(cmp.Or(meta.Get("promoted-max"), meta.Get("master-max")))
		}
		switch {
		case !top.IsClone():
		case !d.isPromotable:
			d.lacks = "promotable=true"
		case !scalar.IsTrue(top.Meta().Get("notify")):
			d.lacks = "notify=true"
		case top.IsGloballyUnique():
			d.lacks = "globally-unique=false"
		}
		list = append(list, d)
	}
	return list
}

// limitsProbes reports whether a constraint keeps the probes of a database off some nodes. A probe takes any server in
// the data directory for its own.
func limitsProbes(conf *cibxml.Element, d database) bool {
	for e := range conf.Child("constraints").Tags("rsc_location") {
		mayApply := e.Get("rsc") == "" || slices.Contains([]string{d.id, d.top}, e.Get("rsc")) // a pattern or a set
		if discovery := e.Get("resource-discovery"); mayApply && (discovery == "never" || discovery == "exclusive") {
			return true
		}
	}
	return false
}
