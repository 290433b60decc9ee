package metrics

import (
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/exposition"
	"github.com/holdfast-ha/holdfast/vitals/detect"
)

// Facts are what a crmd knows. Everything may be missing.
type Facts struct {
	Status   *api.CRMStatus
	Host     *api.Host
	Vitals   *api.Vitals // this node's newest sample
	Nodes    []api.NodeAlarms
	Throttle *api.ThrottleStatus // of the DC; nil on other nodes
	// Incidents are those that this node has a record of.
	Incidents []api.Incident
	Counts    Counts
	// Readiness is set on the DC.
	Readiness *api.Readiness
}

// Counts are what has happened since crmd started.
type Counts struct {
	Alarms map[string]uint64 // raised, by detector
	// Operations are results on this node by task and outcome.
	Operations map[Operation]uint64
	// ThrottleWait is how long actions of this DC waited because of the throttle, in ms, and how many did.
	ThrottleWait, ThrottleWaits uint64
	AlertsDropped               uint64
	// Incidents are those that this node has seen to their end, by kind and severity. Of a cluster's nodes one does.
	Incidents map[Incident]uint64
}

// Incident is a sort of incident.
type Incident struct{ Kind, Severity string }

// Operation is a kind of result.
type Operation struct{ Task, Outcome string }

// Own adds Holdfast's own metrics.
func Own(p *exposition.Page, f *Facts) {
	crm(p, f)
	alarms(p, f)
	incidents(p, f)
	if f.Vitals != nil && f.Host != nil {
		processors(p, f.Vitals, f.Host)
		memory(p, f.Vitals)
		watched(p, f.Vitals)
		throttleInputs(p, f.Vitals)
	}
	if f.Readiness != nil {
		readiness(p, f.Readiness)
	}
	if f.Throttle != nil {
		throttled(p, f.Throttle)
	}
}

func crm(p *exposition.Page, f *Facts) {
	if st := f.Status; st != nil {
		p.Gauge("holdfast_crm_info", "Versions of this node's crmd; value is always 1.").Add(1, "version", st.Version, "node", st.Node)
		p.Gauge("holdfast_crm_is_dc", "Whether this node is the DC.").Set(st.DC == st.Node)
		p.Gauge("holdfast_crm_has_dc", "Whether a DC is known.").Set(st.DC != "")
		p.Gauge("holdfast_crm_acting_dc", "Whether the DC leads without a raft majority.").Set(st.Acting)
		p.Gauge("holdfast_crm_read_only", "Whether the configuration is read-only.").Set(st.ReadOnly != "")
		p.Gauge("holdfast_crm_pending_actions", "Unfinished actions of the running transition.").Add(float64(st.Pending))
		p.Gauge("holdfast_crm_transition", "Number of the running or last transition.").Add(float64(st.Transition))
		p.Gauge("holdfast_crm_voters", "Number of raft voters.").Add(float64(len(st.Voters)))
		p.Gauge("holdfast_crm_unreachable_nodes", "Members whose crmd does not answer.").Add(float64(len(st.Unreachable)))
		p.Gauge("holdfast_fence_unfenced_nodes", "Lost nodes that could not be fenced.").Add(float64(len(st.Unfenced)))
		p.Gauge("holdfast_fence_connected", "Whether crmd reaches fenced.").Set(st.Fencing == "ok")
	}
	ops := p.Counter("holdfast_crm_operations_total", "Results of operations on this node since crmd started.")
	for k, n := range f.Counts.Operations {
		ops.Add(float64(n), "task", k.Task, "outcome", k.Outcome)
	}
	p.Counter("holdfast_throttle_wait_seconds_total",
		"Time that actions waited for the throttle while this node was the DC.").Add(float64(f.Counts.ThrottleWait) / 1000)
	p.Counter("holdfast_throttle_waits_total",
		"Actions that waited for the throttle while this node was the DC.").Add(float64(f.Counts.ThrottleWaits))
	p.Counter("holdfast_alerts_dropped_total", "Alert agents that were not run because too many alerts were queued.").Add(float64(f.Counts.AlertsDropped))
}

func alarms(p *exposition.Page, f *Facts) {
	on := p.Gauge("holdfast_alarm", "Active alarms of all members, as known to this node; value is always 1.")
	age := p.Gauge("holdfast_peer_age_seconds", "Time since the last status message from another node's crmd.")
	for _, n := range f.Nodes {
		if n.Age >= 0 && (f.Status == nil || n.Node != f.Status.Node) {
			age.Add(float64(n.Age)/1000, "node", n.Node)
		}
		if st := f.Status; st != nil && n.Node != st.Node && hasDeparted(&st.View, n.Node) {
			continue // it cannot clear its alarms; the incident of its loss has them
		}
		for _, a := range n.Alarms {
			on.Add(1, "name", a.Name, "node", a.Node, "subject", a.Subject, "severity", a.Severity)
		}
	}
	total := p.Counter("holdfast_alarms_total", "Alarms that were raised on this node since crmd started.")
	for _, name := range detect.Names() {
		total.Add(float64(f.Counts.Alarms[name]), "name", name)
	}
}

func hasDeparted(v *api.View, node string) bool {
	return len(v.Members) > 0 && !slices.ContainsFunc(v.Members, func(m api.Member) bool { return m.Name == node })
}

// severities of alarms and incidents, the least first.
var severities = []string{api.Info, api.Warning, api.Critical}

// incidents: every sort is there from the start, because Prometheus sees no rise from nothing to one.
func incidents(p *exposition.Page, f *Facts) {
	open := make(map[Incident]int)
	for _, in := range f.Incidents {
		if in.Ended == 0 {
			open[Incident{in.Kind, in.Severity}]++
		}
	}
	total := p.Counter("holdfast_incidents_total",
		"Incidents closed by this node since crmd started; each incident is counted on exactly one node.")
	now := p.Gauge("holdfast_incidents_open", "Open incidents in the whole cluster, as known to this node.")
	for _, kind := range api.IncidentKinds {
		for _, severity := range severities {
			k := Incident{kind, severity}
			total.Add(float64(f.Counts.Incidents[k]), "kind", kind, "severity", severity)
			now.Add(float64(open[k]), "kind", kind, "severity", severity)
		}
	}
}

func processors(p *exposition.Page, v *api.Vitals, h *api.Host) {
	p.Gauge("holdfast_vitals_time_seconds", "Unix time of this node's last vitals sample.").Add(float64(v.At) / 1000)
	p.Gauge("holdfast_host_cores", "Processors.").Add(float64(h.Cores))
	load := p.Gauge("holdfast_load", "Load averages.")
	for i, span := range []string{"1m", "5m", "15m"} {
		load.Add(v.CPU.Load[i], "span", span)
	}
	p.Gauge("holdfast_tasks_running", "Running or runnable tasks.").Add(float64(v.CPU.Running))
	p.Gauge("holdfast_tasks_blocked", "Tasks blocked on I/O.").Add(float64(v.CPU.Blocked))
	share := p.Gauge("holdfast_cpu_ratio", "Share of CPU time in the last second.")
	for name, x := range map[string]float64{"busy": v.CPU.Busy, "system": v.CPU.System, "iowait": v.CPU.IOWait, "steal": v.CPU.Steal} {
		share.Add(x/100, "mode", name)
	}
	if v.Pressure.Known {
		psi := p.Gauge("holdfast_pressure_ratio", "Pressure stall information, 10 s.")
		for name, x := range map[string]api.Pressure{"cpu": v.Pressure.CPU, "memory": v.Pressure.Memory, "io": v.Pressure.IO} {
			psi.Add(x.Some10/100, "resource", name, "share", "some")
			psi.Add(x.Full10/100, "resource", name, "share", "full")
		}
	}
	p.Gauge("holdfast_lateness_seconds",
		"Scheduling delay of crmd's timer in the last second.").Add(float64(v.Late) / 1000)
	p.Gauge("holdfast_clock_jump_seconds",
		"Size of wall clock steps in the last second.").Add(float64(v.Clock.Jump) / 1000)
}

func memory(p *exposition.Page, v *api.Vitals) {
	m := &v.Memory
	g := p.Gauge("holdfast_memory_bytes",
		"Memory under the node's tightest limit (total, available), and memory of the machine.")
	for name, kib := range map[string]int64{"total": m.Total, "available": m.Available, "host_total": m.HostTotal, "host_available": m.HostAvailable, "free": m.Free,
		"cached": m.Cached, "swap_total": m.SwapTotal, "swap_free": m.SwapFree, "sunreclaim": m.SUnreclaim, "sreclaimable": m.SReclaimable, "dirty": m.Dirty} {
		g.Add(float64(kib)*1024, "kind", name)
	}
	p.Gauge("holdfast_memory_slope_bytes_per_second",
		"Rate of change of available memory.").Add(float64(m.Slope) * 1024)
	if m.Exhausted >= 0 {
		p.Gauge("holdfast_memory_exhausted_seconds",
			"Estimated time until memory is exhausted; absent unless available memory is falling.").Add(m.Exhausted)
	}
	e := p.Gauge("holdfast_memory_events", "Memory management events in the last second.")
	for name, n := range map[string]int64{"alloc_stall": v.VM.AllocStall, "oom_kill": v.VM.OOMKill, "major_fault": v.VM.MajorFaults, "compact_stall": v.VM.CompactStall,
		"swap_in": v.VM.SwapIn, "swap_out": v.VM.SwapOut} {
		e.Add(float64(n), "event", name)
	}
	c := p.Gauge("holdfast_memory_cgroups", "Memory cgroups.")
	c.Add(float64(v.Cgroups.Live), "state", "live")
	c.Add(float64(v.Cgroups.Dying), "state", "dying")
}

// watched are disks, heartbeats, certificates, fence paths and processes.
func watched(p *exposition.Page, v *api.Vitals) {
	ok := p.Gauge("holdfast_disk_ok", "Whether the last probe of a file system succeeded.")
	took := p.Gauge("holdfast_disk_probe_seconds",
		"Duration of the last write, sync and read probe, or its age if it is still running.")
	used := p.Gauge("holdfast_disk_used_ratio", "Used share of a file system.")
	for _, d := range v.Disks {
		ok.Set(d.State == api.DiskOK, "path", d.Path, "device", d.Device)
		took.Add(float64(d.Took)/1000, "path", d.Path, "device", d.Device)
		used.Add(d.Used/100, "path", d.Path, "device", d.Device)
	}
	h := &v.Heartbeat
	p.Gauge("holdfast_heartbeat_known", "Whether corosyncd answers.").Set(h.Known)
	p.Gauge("holdfast_heartbeat_lateness_seconds",
		"Scheduling delay of corosyncd in the last second.").Add(float64(h.Late) / 1000)
	ends := p.Gauge("holdfast_certificate_end_time_seconds",
		"Unix time at which this node's certificate and the cluster's CA certificate expire.")
	for _, c := range v.Certificates {
		ends.Add(float64(c.Ends)/1000, "certificate", c.Name)
	}
	p.Gauge("holdfast_fence_paths_broken", "Fence devices that do not work on this node.").Add(float64(len(v.Fencing)))
	stale := p.Gauge("holdfast_vitals_stale_seconds", "Time for which a source of the vitals has not responded.")
	for _, s := range v.Stale {
		stale.Add(float64(s.For)/1000, "source", s.Name)
	}
	state := p.Gauge("holdfast_process_state_seconds", "Time that a supervised process has spent in its current state.")
	for _, x := range v.Processes {
		state.Add(float64(x.For)/1000, "resource", x.Resource, "comm", x.Comm, "pid", strconv.Itoa(x.PID), "state", x.State)
	}
}

// modes are the throttle's, in order.
var modes = []string{"negligible", "low", "medium", "high", "extreme"}

func throttleInputs(p *exposition.Page, v *api.Vitals) {
	g := p.Gauge("holdfast_throttle_mode", "Throttle mode of this node; 1 for the current mode.")
	for _, m := range modes {
		g.Set(v.Throttle.Mode == m, "mode", m)
	}
	in := p.Gauge("holdfast_throttle_input", "Current values of the throttle's inputs.")
	at := p.Gauge("holdfast_throttle_threshold", "Threshold at which a throttle input triggers a mode.")
	for _, x := range v.Throttle.Inputs {
		in.Add(x.Value, "input", x.Name)
		for i, t := range x.Thresholds {
			if t > 0 && i+1 < len(modes) {
				at.Add(t, "input", x.Name, "mode", modes[i+1])
			}
		}
	}
}

// throttled is what the DC knows of all nodes.
func throttled(p *exposition.Page, t *api.ThrottleStatus) {
	limit := p.Gauge("holdfast_throttle_limit", "How many actions a node may run at once.")
	running := p.Gauge("holdfast_throttle_running", "Actions in flight on a node.")
	waiting := p.Gauge("holdfast_throttle_waiting", "Actions that the throttle is holding back for a node.")
	longest := p.Gauge("holdfast_throttle_longest_wait_seconds",
		"Age of the oldest action that the throttle is holding back.")
	for _, n := range t.Nodes {
		limit.Add(float64(n.Limit), "node", n.Node)
		running.Add(float64(n.Running), "node", n.Node)
		waiting.Add(float64(len(n.Waiting)), "node", n.Node)
		worst := int64(0)
		for _, w := range n.Waiting {
			worst = max(worst, w.For)
		}
		longest.Add(float64(worst)/1000, "node", n.Node)
	}
	p.Gauge("holdfast_throttle_batch_limit", "How many actions the cluster may run at once; 0 is no limit.").Add(float64(t.BatchLimit))
}
