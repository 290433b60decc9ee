package clusterfile

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/fencing/budget"
)

// Fencing is section [fencing].
type Fencing struct {
	// Driver is for devices that do not name one: native or legacy. Drivers has exceptions by agent.
	Driver  string
	Drivers map[string]string
	// Budget is the time in which a node must have been fenced, counted from the last moment at which it was heard. 0 sets
	// no limit.
	Budget time.Duration
	// Probe is how often each way of fencing is tested, without fencing a node; 0 means never.
	Probe time.Duration
	// A node that was fenced RateLimit times within RateWindow stays off; 0 sets no limit.
	RateLimit  int
	RateWindow time.Duration
	// IOFence says how reservations are used on a node that also has other fence devices.
	IOFence string
	// SBD contains the settings for initialising the shared disks, if the file has any.
	SBD budget.SBD
}

// Values of io_fence.
const (
	// IOFenceOff: the topology decides about the order.
	IOFenceOff = "off"
	// IOFenceFirst: the write access is taken away first, and then the node is switched off. Both must succeed.
	IOFenceFirst = "first"
	// IOFenceSufficient: the cluster continues as soon as the write access has been taken away. The node is switched off
	// after that.
	IOFenceSufficient = "sufficient"
)

const (
	defaultProbe      = 5 * time.Minute
	defaultRateLimit  = 10
	defaultRateWindow = time.Hour
	maxSpan           = 24 * time.Hour
)

func readFencing(root *Section, totem Totem) Fencing {
	s := root.Table("fencing")
	f := Fencing{
		Driver:     s.Word("driver", "native", "native", "legacy"),
		Drivers:    map[string]string{},
		Budget:     s.Span("budget", 0, time.Second, maxSpan),
		Probe:      s.Span("probe", defaultProbe, 0, maxSpan),
		RateLimit:  s.Int("rate_limit", defaultRateLimit, 0, 1000),
		RateWindow: s.Span("rate_window", defaultRateWindow, time.Second, 30*maxSpan),
		IOFence:    s.Word("io_fence", IOFenceOff, IOFenceOff, IOFenceFirst, IOFenceSufficient),
	}
	if f.Probe > 0 && f.Probe < minProbe {
		s.Problem("probe", "is %s, must be 0 (never) or at least %s: BMCs allow only a few sessions", f.Probe, minProbe)
	}
	if s.Has("drivers") {
		sub := s.Table("drivers")
		for _, agent := range sub.Keys() {
			f.Drivers[agent] = sub.Word(agent, "", "native", "legacy")
		}
		sub.Done()
	}
	if s.Has("sbd") {
		sub := s.Table("sbd")
		f.SBD = budget.SBD{From: "[fencing.sbd]", Watchdog: sub.Span("watchdog", 0, time.Second, maxSpan), Loop: sub.Span("loop", 0, time.Second, maxSpan),
			Msgwait: sub.Span("msgwait", 0, time.Second, maxSpan), IO: sub.Span("io", 0, time.Second, maxSpan)}
		sub.Done()
	}
	f.check(s, totem)
	s.Done()
	return f
}

// minProbe is the shortest time between two probes of a device.
const minProbe = 10 * time.Second

// check reports timeouts that contradict each other, as far as these sections show it. The timeouts of devices and
// properties are checked together with them elsewhere.
func (f *Fencing) check(s *Section, totem Totem) {
	in := budget.Cluster{Token: totem.Effective(), Consensus: totem.Consensus, Grace: totem.StallGrace, SBD: f.SBD}
	_, conflicts := budget.Check(in)
	for _, c := range conflicts {
		if c.Fatal {
			s.Problem("sbd", "%s", c)
		}
	}
	if f.Budget > 0 && f.Budget <= in.Detection() {
		s.Problem("budget", "is %s, must exceed the %s needed to detect a lost node: raise it, or lower token",
			f.Budget, budget.Text(in.Detection()))
	}
}

// Span is a time span in quotes with a unit, such as "30s".
func (s *Section) Span(key string, fallback, lo, hi time.Duration) time.Duration {
	if !s.Has(key) {
		return fallback
	}
	text, _ := s.Raw(key).(string)
	ms, err := value.Duration(text)
	d := time.Duration(ms) * time.Millisecond
	switch {
	case err != nil || text == "":
		s.Problem(key, "must be a duration in quotes, such as \"30s\"")
		return fallback
	case d < lo || ms > hi.Milliseconds(): // d may have become too long for its type
		s.Problem(key, "is %s, must be from %s to %s", text, lo, hi)
		return fallback
	}
	return d
}
