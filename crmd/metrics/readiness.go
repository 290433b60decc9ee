package metrics

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/exposition"
)

// readiness adds the result of the DC's last readiness check.
func readiness(p *exposition.Page, r *api.Readiness) {
	ready := p.Gauge("holdfast_failover_ready", "Whether every service would survive the loss of a component.")
	expected := p.Gauge("holdfast_failover_expected_seconds", "Expected recovery time after the loss of a component.")
	for _, s := range r.Scenarios {
		ready.Set(s.Survives, "kind", string(s.Kind), "subject", s.Subject)
		if s.Expected > 0 {
			expected.Add(float64(s.Expected)/1000, "kind", string(s.Kind), "subject", s.Subject)
		}
	}
	type sort struct{ check, severity string }
	counts := map[sort]int{}
	for _, f := range r.Findings {
		counts[sort{f.Check, f.Severity}]++
	}
	findings := p.Gauge("holdfast_readiness_findings", "Latent faults that the DC has found; hcs doctor lists them.")
	for k, n := range counts {
		findings.Add(float64(n), "check", k.check, "severity", k.severity)
	}
}
