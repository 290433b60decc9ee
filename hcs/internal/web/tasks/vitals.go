package tasks

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/incidents"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/vitals/series"
)

const (
	// maxSamples bounds the samples of all nodes together, each of which a crmd has to encode.
	maxSamples = 4500
	// maxEvidence bounds the incidents whose stored vitals are read.
	maxEvidence = 20
)

// readVitals merges three sources: a node's own samples, the digests that this node holds of it, which outlast its
// death, and the digests in incidents, which outlast the nodes' memory.
func (h *helper) readVitals(ctx context.Context, window time.Duration) (*protocol.Vitals, error) {
	window = cmp.Or(window, series.Length)
	crm, err := get[api.CRMStatus](ctx, h.s.CRM(), api.PathCRMStatus)
	if err != nil {
		return nil, err
	}
	nodes := crm.View.Nodes
	seconds := min(int(min(window, series.Length).Seconds()), maxSamples/max(len(nodes), 1))
	reports, errs := make([]api.VitalsReport, len(nodes)), make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		query := url.Values{"node": {n.Name}, "since": {strconv.Itoa(seconds)}}
		all.Go(func() {
			reports[i], errs[i] = get[api.VitalsReport](ctx, h.s.CRM(), api.PathVitals+"?"+query.Encode())
		})
	}
	stored := h.listStoredDigests(ctx, h.s.Now().Add(-window))
	all.Wait()
	out := &protocol.Vitals{Nodes: []protocol.NodeVitals{}}
	for i, n := range nodes {
		if errs[i] != nil && n.Name == crm.Node {
			return nil, errs[i]
		}
		out.Nodes = append(out.Nodes,
			protocol.NodeVitals{Node: n.Name, Samples: mergeSamples(reports[i], stored[n.Name])})
	}
	return out, nil
}

func (h *helper) listStoredDigests(ctx context.Context, since time.Time) map[string][]api.Digest {
	digests := map[string][]api.Digest{}
	lost, _ := incidents.List(ctx, h.s, incidents.Query{Kind: api.IncidentLoss, Since: since}) // they only add detail
	for _, head := range lost[:min(len(lost), maxEvidence)] {
		in, _ := incidents.Get(ctx, h.s, head.ID)
		for _, e := range in.Evidence {
			for _, d := range e.Digests {
				digests[d.Node] = append(digests[d.Node], d)
			}
		}
	}
	return digests
}

// mergeSamples keeps one sample for each second, the node's own if there is one.
func mergeSamples(report api.VitalsReport, stored []api.Digest) []protocol.Sample {
	samples := []protocol.Sample{}
	for i := range report.Samples {
		v := &report.Samples[i]
		sample := protocol.NewSample(series.Condense(report.Node, cmp.Or(report.Host, &api.Host{}), v, 0, nil))
		sample.LinkLoss = new(findWorstLoss(v.Heartbeat.Links))
		samples = append(samples, sample)
	}
	for _, d := range slices.Concat(report.Digests, stored) {
		samples = append(samples, protocol.NewSample(d))
	}
	slices.SortStableFunc(samples, func(a, b protocol.Sample) int { return cmp.Compare(a.At/1000, b.At/1000) })
	return slices.CompactFunc(samples, func(a, b protocol.Sample) bool { return a.At/1000 == b.At/1000 })
}

func findWorstLoss(links []api.LinkVitals) (percent float64) {
	for _, l := range links {
		if !l.Up {
			return 100
		}
		if l.Lost > 0 {
			percent = max(percent, float64(100*l.Lost/(l.Lost+l.Received)))
		}
	}
	return percent
}
