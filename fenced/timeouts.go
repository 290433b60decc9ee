package fenced

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/budget"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
	"github.com/holdfast-ha/holdfast/sbd/sbddisk"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// headerLimit bounds the reading of sbd's header.
const headerLimit = 5 * time.Second

// budget puts every timeout together that is in force with a configuration. It reads sbd's header, which may take
// headerLimit.
func (d *Daemon) budget(ctx context.Context, config api.FenceConfig) budget.Cluster {
	file := d.file.Load()
	c := budget.Cluster{Goal: file.Fencing.Budget, SBD: file.Fencing.SBD, Consensus: file.Totem.Consensus,
		Grace: file.Totem.StallGrace, Suspicion: file.Grace, Interval: file.Totem.Interval()}
	if v := d.view.Load(); v != nil {
		c.Token, c.TwoNode = time.Duration(v.Token)*time.Millisecond, v.TwoNode
		if c.Token != file.Totem.Effective() {
			c.Consensus = 0 // The file has just changed and is read in a moment; until then consensus follows the token.
		}
	}
	disks := sbdDevices()
	for _, dev := range config.Devices {
		if fencekind.Classify(dev.Agent) == fencekind.SBD {
			disks = append(disks, strings.FieldsFunc(dev.Params["devices"], func(r rune) bool { return r == ',' || r == ' ' })...)
		}
	}
	if found, ok := readSBD(ctx, disks); ok {
		c.SBD = found
	} else if config.WatchdogTimeout != 0 && c.SBD.From == "" {
		if set, err := sbdconf.From(sbdSetting); err == nil && sbdSetting("SBD_WATCHDOG_TIMEOUT") != "" {
			c.SBD = budget.SBD{From: sbdconf.Files[0], Watchdog: set.WatchdogTimeout}
		}
	}
	return c.Add(config)
}

// readSBD reads the header of the first disk that has one.
func readSBD(ctx context.Context, disks []string) (budget.SBD, bool) {
	ctx, cancel := context.WithTimeout(ctx, headerLimit)
	defer cancel()
	for _, path := range disks {
		if h, err := sbdhost.Header(ctx, path); err == nil {
			return budget.SBD{From: "the header of " + path, Watchdog: h.Watchdog, Loop: h.Loop, Msgwait: h.Msgwait, IO: h.ReadTime(sbddisk.DefaultTimeout)}, true
		}
	}
	return budget.SBD{}, false
}

// inForce is the configuration that crmd has given.
func (d *Daemon) inForce(ctx context.Context) (api.FenceConfig, error) {
	return query(ctx, d, func() api.FenceConfig { return d.state.config })
}

func (d *Daemon) serveBudget(w http.ResponseWriter, r *http.Request) {
	config, err := d.inForce(r.Context())
	if err != nil {
		d.reply(w, err, nil)
		return
	}
	c := d.budget(r.Context(), config)
	if v := d.view.Load(); v != nil && v.Grace < budget.Derive(c).Suspicion.Milliseconds() {
		c.Suspicion = time.Duration(v.Grace) * time.Millisecond // another member accepts less
	}
	d.reply(w, nil, budget.Report(c))
}

// serveForesight tells the budget with a configuration that is not in force yet.
func (d *Daemon) serveForesight(w http.ResponseWriter, r *http.Request) {
	var config api.FenceConfig
	if err := ipc.Read(r, &config); err != nil {
		d.reply(w, err, nil)
		return
	}
	d.reply(w, nil, budget.Report(d.budget(r.Context(), config)))
}

// limitGrace tells corosyncd how long a grace period is safe. A corosyncd that does not answer is restarting, and is
// told when it is back. An older one has no grace period.
func (d *Daemon) limitGrace(ctx context.Context, c *budget.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, headerLimit)
	defer cancel()
	guards, _ := query(ctx, d, d.state.fencer.Guards) // fails only at shutdown
	for _, g := range guards {
		c.SBD.Watchdog = max(c.SBD.Watchdog, g.Watchdog) // a watcher's command line overrides its settings
	}
	grace, isLimited := c.GraceLimit()
	limit := api.GraceLimit{IsSet: isLimited, Grace: grace.Milliseconds()}
	if err := d.corosync.Call(ctx, http.MethodPut, api.PathGraceLimit, limit, nil); err != nil {
		d.log.Debug("cannot limit the grace period", "err", err)
	}
}

// checkBudget says in the log what contradicts what in a new configuration. It is the cluster's, so that it cannot
// be refused here; `hcs` does.
func (d *Daemon) checkBudget(ctx context.Context) {
	d.budgetCheck.Lock() // the limit of an older configuration must not arrive last
	defer d.budgetCheck.Unlock()
	config, err := d.inForce(ctx)
	if err != nil {
		return
	}
	c := d.budget(ctx, config)
	derived, conflicts := budget.Check(c)
	d.limitGrace(ctx, &derived)
	var said []string
	for _, x := range conflicts {
		if x.Fatal {
			said = append(said, x.String())
		}
	}
	text := strings.Join(said, "\n")
	if old := d.conflicts.Swap(&text); old != nil && *old == text {
		return
	}
	for _, line := range said {
		d.log.Error("fencing timeouts contradict each other; see `hcs doctor timeouts`", "err", line)
	}
}
