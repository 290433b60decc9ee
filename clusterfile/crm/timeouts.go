package crm

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/fencing/budget"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// fencingTimeout is the cluster property that is derived from the budget when it is not set.
const fencingTimeout = "stonith-timeout"

// timeouts reports timeouts that contradict each other, with the inequality that is violated. It derives stonith-timeout
// from the budget in [fencing].
func (r *reader) timeouts(conf *cibxml.Element) {
	f := r.file
	cfg := devices.From(cibxml.New("cib").Append(conf), nil)
	if !cfg.Enabled {
		return
	}
	derive := f.Fencing.Budget > 0 && effective.NewUndated(conf).Options().Configured(fencingTimeout) == ""
	if derive {
		cfg.Timeout = 0
	}
	derived, conflicts := budget.Check(sections(f).Add(cfg))
	for _, c := range conflicts {
		s, key := r.blame(c)
		if c.Fatal {
			s.Problem(key, "%s", c)
			r.worst(s, key, &derived)
		} else {
			r.advice(s, key, c.String())
		}
	}
	if derive && len(cfg.Devices) > 0 {
		set := conf.Child("crm_config").Child(cib.OptionSet)
		if set == nil {
			r.ids.New(cib.BootstrapOptions)
			set = build.Set(cib.OptionSet, cib.BootstrapOptions, nil)
			conf.Child("crm_config").Append(set)
		}
		set.Append(cibxml.New("nvpair", "id", r.ids.New(set.ID()+"-"+fencingTimeout), "name", fencingTimeout, "value", budget.Text(derived.Fence)))
	}
}

// sections returns the timeouts of the sections that describe the cluster itself.
func sections(f *clusterfile.File) budget.Cluster {
	return budget.Cluster{Token: f.Totem.Effective(), Consensus: f.Totem.Consensus, Grace: f.Totem.StallGrace, TwoNode: f.Quorum.TwoNode,
		Suspicion: f.Grace, Interval: f.Totem.Interval(), Goal: f.Fencing.Budget, SBD: f.Fencing.SBD}
}

// Timeouts returns the timeouts of a file whose configuration has no problems.
func Timeouts(f *clusterfile.File, c *Config) budget.Cluster {
	return sections(f).Add(devices.From(cibxml.New("cib").Append(c.Configuration), nil))
}

// blame finds the line with the setting that is most probably wrong.
func (r *reader) blame(c budget.Conflict) (*clusterfile.Section, string) {
	for _, d := range r.devices {
		if c.Device != "" && d.id == c.Device {
			return d.section, "params"
		}
	}
	if properties := r.root.Table("properties"); r.root.Has("properties") && properties.Has(c.Key) {
		return properties, c.Key
	}
	if totem := r.root.Table("totem"); c.Key == "consensus" && r.root.Has("totem") {
		return totem, c.Key
	}
	fencing := r.root.Table("fencing")
	switch {
	case strings.Contains(c.Key, "budget"):
		return fencing, "budget"
	case r.root.Has("fencing") && fencing.Has("sbd"):
		return fencing, "sbd"
	}
	return r.root, "properties"
}

// worst adds the longest possible time for fencing to a problem, with its parts, so that people see what takes so long.
func (r *reader) worst(s *clusterfile.Section, key string, c *budget.Cluster) {
	if r.told {
		return
	}
	r.told = true
	for _, t := range c.Timelines() {
		var b strings.Builder
		for _, m := range t.Moments {
			b.WriteString("\n    " + budget.Text(m.At) + ": " + m.What)
		}
		of := ""
		if t.Target != "" {
			of = " for " + t.Target
		}
		s.Problem(key, "the worst case%s is:%s", of, b.String())
	}
}
