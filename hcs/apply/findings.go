package apply

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/tools/simulate"
)

const (
	previewTimeout = 20 * time.Second
	// maxPreviewSize bounds nodes x nodes x resources, because the scheduler runs twice for each node.
	maxPreviewSize = 10000
)

// previewFindings asks crmd what hcs doctor would find after the change. If it cannot tell, the plan says so.
func (p *Plan) previewFindings(ctx context.Context, s *session.Session, runsAgents bool) {
	if p.Empty() || s.CIBFile != "" {
		return
	}
	req, err := p.makePreview(s.Now(), runsAgents)
	var added api.Readiness
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, previewTimeout)
		defer cancel()
		crm := s.CRM()
		defer crm.Close()
		if err = crm.Call(ctx, http.MethodPost, api.PathReadinessPreview, req, &added); ipc.IsUnknownRoute(err) {
			err = errors.New("crmd on this node is an older version")
		}
	}
	if p.Findings, p.Unchecked = added.Findings, added.Unchecked; err != nil {
		p.Unchecked = []string{fmt.Sprintf("the findings of hcs doctor after this change: %v", err)}
	}
}

func (p *Plan) makePreview(now time.Time, runsAgents bool) (req api.ReadinessPreview, err error) {
	nodes := len(slices.Collect(p.conf.Child("nodes").Tags("node")))
	if nodes*nodes*len(effective.NewUndated(p.conf).Primitives()) > maxPreviewSize {
		return req, errors.New("the cluster is too large for a preview")
	}
	defer func() { // the scheduler panics when one of its invariants is broken
		if broken := recover(); broken != nil {
			err = fmt.Errorf("the scheduler cannot process this configuration: %v", broken)
		}
	}()
	req.Before = settle(p.doc, now).Compact()
	req.After = settle(cib.WithConfiguration(p.doc, p.conf), now).Compact()
	if len(p.File) > 0 {
		req.File = p.want.text
	}
	for _, c := range p.Changes {
		if runsAgents && c.Op != outline.Removed && c.ID != "" {
			req.Validate = append(req.Validate, c.ID)
		}
	}
	return req, nil
}

// settle returns a CIB as it is when every action has succeeded. A second transition does what waited for probes.
func settle(doc *cibxml.Element, now time.Time) *cibxml.Element {
	return simulate.After(simulate.After(assumePromotionScores(doc, now), now), now)
}

// assumePromotionScores lets every node promote a clone whose agents have set no score yet, as they do when they start.
func assumePromotionScores(doc *cibxml.Element, now time.Time) *cibxml.Element {
	m := sched.Parse(sched.Input{Doc: doc, Now: now.Unix(), Zone: now.Location()})
	conf := doc.Child("configuration")
	nodes := conf.Child("nodes")
	for _, clone := range m.All {
		if clone.Kind != model.Clone || !clone.Promotable || len(clone.Children) == 0 {
			continue
		}
		clone.Children[0].Primitives(func(p *model.Resource) {
			name := "master-" + p.XMLID
			if slices.ContainsFunc(m.Nodes, func(n *model.Node) bool { return n.Attrs.Has(name) }) {
				return
			}
			for _, n := range slices.Collect(nodes.Tags("node")) {
				id := "assumed-score-" + n.ID() + "-" + p.XMLID
				score := cibxml.New("nvpair", "id", id+"-value", "name", name, "value", "1")
				nodes = nodes.WithChild(n, n.WithChild(nil, cibxml.New("instance_attributes", "id", id).Append(score)))
			}
		})
	}
	return cib.WithConfiguration(doc, conf.WithChild(conf.Child("nodes"), nodes))
}
