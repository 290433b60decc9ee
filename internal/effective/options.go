package effective

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/sched/isotime"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// QuorumPolicy is what a partition without quorum does.
type QuorumPolicy string

// The values of no-quorum-policy.
const (
	QuorumStop   QuorumPolicy = "stop"
	QuorumFreeze QuorumPolicy = "freeze"
	QuorumIgnore QuorumPolicy = "ignore"
	QuorumDemote QuorumPolicy = "demote"
	QuorumFence  QuorumPolicy = "fence" // also written as suicide
)

// Options are the cluster options. One that is missing or invalid has its default from package clusteropt.
type Options struct {
	// Properties are all configured properties, including those that are not options.
	Properties pairs.Table

	ClusterName         string
	NoQuorum            QuorumPolicy
	Symmetric           bool
	Maintenance         bool
	StopAll             bool
	StartFailureIsFatal bool
	StartupProbes       bool
	StopOrphans         bool
	CancelOrphans       bool
	RemoveAfterStop     bool
	ShutdownLock        bool
	FencingEnabled      bool
	StartupFencing      bool
	ConcurrentFencing   bool
	HaveWatchdog        bool
	PanicWhenFenced     bool
	FenceAction         string // reboot or off
	FenceAttempts       int

	FenceTimeout       time.Duration
	PriorityDelay      time.Duration
	PendingTimeout     time.Duration
	ShutdownLockLimit  time.Duration
	ShutdownEscalation time.Duration
	DCDeadtime         time.Duration
	RecheckInterval    time.Duration
	// WatchdogTimeout is negative if it is to be derived from the watchdog's own timeout.
	WatchdogTimeout time.Duration

	NodeActionLimit int
	LoadThreshold   float64 // 1 is 100%

	// Health has the scores of the colors under the node health strategy.
	Health     scalar.Health
	HealthBase scalar.Score

	isPacemaker3 bool
}

// ReadOptions evaluates the section crm_config of a CIB with that schema.
func ReadOptions(w *rule.World, section *cibxml.Element, schemaName string) *Options {
	ctx := rule.Context{World: w}
	o := &Options{Properties: ctx.Blocks(nil, section, cib.OptionSet, cib.BootstrapOptions, rule.Keep),
		isPacemaker3: schemaName == schema.Pacemaker3}
	o.ClusterName = o.Text("cluster-name")
	if o.NoQuorum = QuorumPolicy(o.Text("no-quorum-policy")); o.NoQuorum == "suicide" {
		o.NoQuorum = QuorumFence
	}
	o.Symmetric = o.readBool("symmetric-cluster")
	o.Maintenance = o.readBool("maintenance-mode")
	o.StopAll = o.readBool("stop-all-resources")
	o.StartFailureIsFatal = o.readBool("start-failure-is-fatal")
	o.StartupProbes = o.readBool("enable-startup-probes")
	o.StopOrphans = o.readBool("stop-orphan-resources")
	o.CancelOrphans = o.readBool("stop-orphan-actions")
	o.RemoveAfterStop = o.readBool("remove-after-stop")
	o.ShutdownLock = o.readBool("shutdown-lock")
	o.FencingEnabled = o.readBool("stonith-enabled")
	o.StartupFencing = o.readBool("startup-fencing")
	o.ConcurrentFencing = o.readBool("concurrent-fencing")
	o.HaveWatchdog = o.readBool("have-watchdog")
	o.PanicWhenFenced = o.Text("fence-reaction") == "panic"
	if o.FenceAction = o.Text("stonith-action"); o.FenceAction == "poweroff" {
		o.FenceAction = "off"
	}
	o.FenceAttempts = int(o.readScore("stonith-max-attempts"))
	if o.FenceTimeout = o.readDuration("stonith-timeout"); o.FenceTimeout == 0 { // no fence could succeed
		o.FenceTimeout = parseInterval(clusteropt.Find("stonith-timeout").Default)
	}
	o.PriorityDelay = o.readDuration("priority-fencing-delay")
	o.PendingTimeout = o.readDuration("node-pending-timeout")
	o.ShutdownLockLimit = o.readDuration("shutdown-lock-limit")
	o.ShutdownEscalation = parseInterval(clusteropt.Find("shutdown-escalation").Default) // no other value applies
	o.DCDeadtime = o.readDuration("dc-deadtime")
	o.RecheckInterval = o.readDuration("cluster-recheck-interval")
	o.WatchdogTimeout = parseWatchdogTimeout(o.Configured("stonith-watchdog-timeout"))
	o.NodeActionLimit = int(o.readScore("node-action-limit"))
	o.LoadThreshold, _ = parsePercentage(o.Text("load-threshold"))
	o.readHealth()
	return o
}

// Lookup returns a property as it is configured under any of its names, valid or not.
func (o *Options) Lookup(name string) (string, bool) {
	for _, n := range clusteropt.ListNames(name) {
		if text, ok := o.Properties.Lookup(n); ok {
			return text, true
		}
	}
	return "", false
}

// Configured is Lookup with "" for a property that is not set.
func (o *Options) Configured(name string) string {
	text, _ := o.Lookup(name)
	return text
}

// Has reports whether an option of the table is set to a value that can be read.
func (o *Options) Has(name string) bool {
	text, ok := o.Lookup(name)
	return ok && isReadable(clusteropt.Find(name), text)
}

// Text returns the value of an option of the table, or its default. A word is in lower case.
func (o *Options) Text(name string) string {
	row := clusteropt.Find(name)
	text, ok := o.Lookup(name)
	switch {
	case !ok && o.isPacemaker3:
		return cmp.Or(row.Default3, row.Default)
	case !ok || !isReadable(row, text):
		return row.Default
	case row.Kind == clusteropt.Word:
		return strings.ToLower(text)
	}
	return text
}

// isReadable is as lenient as Pacemaker, which ignores what follows a number. Editors are stricter.
func isReadable(row *clusteropt.Option, text string) bool {
	ok := true
	switch row.Kind {
	case clusteropt.Boolean:
		_, ok = scalar.ParseBool(text)
	case clusteropt.Integer, clusteropt.Score:
		ok = scalar.IsNumber(text)
	case clusteropt.Span:
		_, ok = isotime.ParseInterval(text)
	case clusteropt.Percentage:
		_, ok = parsePercentage(text)
	case clusteropt.Word:
		ok = slices.Contains(row.Values, text) || !row.ExactCase && slices.Contains(row.Values, strings.ToLower(text))
	}
	return ok || slices.Contains(row.Words, text)
}

func (o *Options) readBool(name string) bool { return scalar.IsTrue(o.Text(name)) }

func (o *Options) readScore(name string) scalar.Score {
	return scalar.Health{}.ParseScore(o.Text(name))
}

func (o *Options) readDuration(name string) time.Duration {
	return parseInterval(cmp.Or(o.Text(name), clusteropt.Find(name).Default))
}

func (o *Options) readHealth() {
	switch o.Text("node-health-strategy") {
	case "migrate-on-red":
		o.Health.Red = -scalar.Inf
	case "only-green":
		o.Health.Red, o.Health.Yellow = -scalar.Inf, -scalar.Inf
	case "progressive":
		o.HealthBase = o.readScore("node-health-base")
		fallthrough
	case "custom":
		o.Health = scalar.Health{Red: o.readScore("node-health-red"), Yellow: o.readScore("node-health-yellow"),
			Green: o.readScore("node-health-green")}
	}
}

// parseInterval returns 0 for an invalid text.
func parseInterval(text string) time.Duration {
	ms, _ := isotime.ParseInterval(text)
	return time.Duration(ms) * time.Millisecond
}

// parseWatchdogTimeout is strict, because a truncated value would declare a node dead too early. An invalid one
// disables watchdog fencing.
func parseWatchdogTimeout(text string) time.Duration {
	ms, err := value.Duration(text)
	if err != nil && strings.HasPrefix(text, "-") {
		ms = -1
	}
	return time.Duration(ms) * time.Millisecond
}

func parsePercentage(text string) (float64, bool) {
	percent, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	return percent / 100, err == nil
}
