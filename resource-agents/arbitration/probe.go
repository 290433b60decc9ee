package arbitration

import "slices"

// Probe is the result of connecting to another member's server over the network.
type Probe struct {
	Node       string      `json:"node"`
	Generation int         `json:"generation"` // a result from before a promotion says nothing
	Result     ProbeResult `json:"result"`
	Error      string      `json:"error,omitempty"`
}

// ProbeResult classifies a Probe.
type ProbeResult string

// The results of a probe.
const (
	ProbeOK       ProbeResult = "ok"
	ProbeSuspect  ProbeResult = "suspect"  // one failure, which a restart or a busy machine can explain
	ProbeRefused  ProbeResult = "refused"  // nothing listens on the node's address
	ProbeNoAnswer ProbeResult = "silent"   // the fault can be at either end
	ProbeRejected ProbeResult = "rejected" // the server listens, but rejects the login for replication
)

// ProbeOf returns this member's last probe of a node. Its Result is empty if there is none in this generation.
func (h Health) ProbeOf(node string, generation int) Probe {
	i := slices.IndexFunc(h.Probes, func(p Probe) bool { return p.Node == node && p.Generation == generation })
	if i < 0 {
		return Probe{}
	}
	return h.Probes[i]
}

// probesOf returns what the running members have found out about a node.
func (r Readiness) probesOf(node string) (list []Probe) {
	for _, m := range r.Members {
		if p := r.Health[m.Node].ProbeOf(node, r.Record.Generation); !m.Dead && p.Result != "" {
			list = append(list, p)
		}
	}
	return list
}

// listFailedProbes returns the probes of a node if they have all failed to connect, and otherwise none.
func (r Readiness) listFailedProbes(node string) []Probe {
	probes := r.probesOf(node)
	mayConnect := func(p Probe) bool { return p.Result != ProbeRefused && p.Result != ProbeNoAnswer }
	if slices.ContainsFunc(probes, mayConnect) {
		return nil
	}
	return probes
}

// hasWorkingPath reports whether any server answers another one.
func (r Readiness) hasWorkingPath() bool {
	hasAnswered := func(p Probe) bool { return p.Result != ProbeNoAnswer && p.Result != ProbeSuspect }
	return slices.ContainsFunc(r.Members, func(m Member) bool {
		return slices.ContainsFunc(r.probesOf(m.Node), hasAnswered)
	})
}

// Unreachable says why clients on other nodes cannot connect to a node's server. It is "" unless that is certain. One
// probe without an answer may be the prober's own fault. If none has an answer, the nodes' DNS or their network has
// failed, which the clients may not use.
func (r Readiness) Unreachable(node string) string {
	if refusal := r.Health[node].Refusal; refusal != "" {
		return "refuses clients (" + refusal + ")"
	}
	probes := r.listFailedProbes(node)
	if len(probes) > 1 && r.hasWorkingPath() || len(probes) == 1 && probes[0].Result == ProbeRefused {
		return "is unreachable from the other nodes (" + probes[0].Error + ")"
	}
	return ""
}

// NetworkObstacle says why the other servers could not follow a replica after its promotion, "" if they could.
func (r Readiness) NetworkObstacle(node string) string {
	switch p := r.Health[r.Record.Primary].ProbeOf(node, r.Record.Generation); {
	case p.Result == ProbeRejected:
		return "rejects replication from " + r.Record.Primary + " (" + p.Error + ")"
	case p.Result == ProbeNoAnswer && r.listFailedProbes(node) != nil && r.Unreachable(node) == "":
		return "is unreachable from " + r.Record.Primary + " (" + p.Error + ")"
	}
	return r.Unreachable(node)
}

// isPrimaryIsolated reports whether the primary's own network is at fault: it gets no answer from any replica, while
// one that could take over is reachable from the others.
func (r Readiness) isPrimaryIsolated() bool {
	own := r.Health[r.Record.Primary].Probes
	if len(own) < 2 || slices.ContainsFunc(own, func(p Probe) bool { return p.Result != ProbeNoAnswer }) {
		return false
	}
	candidates, _ := r.Candidates()
	return len(candidates) > 0 && r.Unreachable(r.Record.Primary) != ""
}
