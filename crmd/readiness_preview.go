package crmd

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/internal/inspect"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// pathProposedFacts is where another crmd asks for the facts about a proposal: POST proposal -> api.NodeFacts.
const pathProposedFacts = "/peer/v1/facts/proposed"

// proposal is a configuration that each node checks as if it ran nothing.
type proposal struct {
	CIB string `json:"cib"`
	// Validate lists the resources whose agents are asked.
	Validate []string `json:"validate,omitempty"`

	doc *cibxml.Element
}

func newProposal(doc *cibxml.Element, validate []string) depth {
	doc = cib.WithStatus(doc, cibxml.New("status"))
	return depth{within: activeCheck.within, proposal: &proposal{CIB: doc.Compact(), Validate: validate, doc: doc}}
}

// restrict removes the checks that only make sense for the configuration in effect. A nil proposal removes none.
func (p *proposal) restrict(r *inspect.Request) {
	if p == nil {
		return
	}
	r.Proposal = fmt.Sprintf("%x ", sha256.Sum256([]byte(p.CIB)))
	r.Needs = slices.DeleteFunc(r.Needs, func(n readiness.Need) bool {
		runsProgram := n.Kind == api.NeedsSoftware || n.Kind == api.NeedsImage
		return n.Kind == api.NeedsNoCopy || n.Kind == api.NeedsNoAddress ||
			runsProgram && !slices.Contains(p.Validate, n.Owner)
	})
}

// serveProposedFacts answers pathProposedFacts.
func (c *readinessChecks) serveProposedFacts(w http.ResponseWriter, r *http.Request) {
	var p proposal
	err := ipc.Read(r, &p)
	if err == nil {
		p.doc, err = parseProposedCIB(p.CIB)
	}
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	ipc.Reply(w, c.inspect(depth{within: activeCheck.within, proposal: &p}))
}

func parseProposedCIB(text string) (*cibxml.Element, error) {
	doc, err := cibxml.Parse(text)
	if err != nil {
		return nil, ipc.Errorf(api.CodeBadData, "invalid CIB in the preview: %v", err)
	}
	if doc.Child("configuration") == nil {
		return nil, ipc.Errorf(api.CodeBadData, "invalid CIB in the preview: it has no <configuration>")
	}
	return doc, nil
}

// preview answers api.PathReadinessPreview. Both configurations get the same checks, so that only the change shows.
func (x readinessRoutes) preview(r *http.Request) (any, error) {
	var req api.ReadinessPreview
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	c, s, ctx := x.checks, x.dc.snaps.load(), r.Context()
	if s.doc == nil || len(s.status.View.Members) == 0 {
		return nil, rights.ErrNoConfiguration
	}
	before, err := c.prepare(ctx, s, req.Before, nil)
	if err != nil {
		return nil, err
	}
	after, err := c.prepare(ctx, s, req.After, req.Validate)
	if err != nil {
		return nil, err
	}
	if req.File != "" {
		file, err := clusterfile.Parse("the new cluster file", []byte(req.File))
		if err != nil {
			return nil, ipc.Errorf(api.CodeConfig, "%v", err)
		}
		before.Facts.View = readiness.ProjectView(before.Facts.View, c.file.load().File)
		after.Facts.View = readiness.ProjectView(after.Facts.View, file)
		after.Facts.TieBreaker, after.Facts.DeviceDelay = describeQuorum(&file.Quorum, &after.Facts.View)
	}
	report, _, err := c.evaluate(before.Canceled, func(now time.Time) (api.Readiness, bool) {
		before.Now, after.Now = now, now
		return readiness.Preview(before, after)
	})
	for _, n := range after.Facts.Nodes {
		if err == nil && n.Error != "" {
			report.Unchecked = append(report.Unchecked, n.Node+": it has not checked the change: "+n.Error)
		}
	}
	return report, err
}

// prepare gathers the facts about a CIB that is not in effect.
func (c *readinessChecks) prepare(ctx context.Context, s *snapshot, text string,
	validate []string) (readiness.Input, error) {
	doc, err := parseProposedCIB(text)
	if err != nil {
		return readiness.Input{}, err
	}
	in := readiness.Input{Doc: doc, Facts: c.gather(ctx, s, newProposal(doc, validate)),
		Canceled: func() bool { return ctx.Err() != nil }}
	short, cancel := context.WithTimeout(ctx, passiveCheck.within)
	defer cancel()
	// If fenced does not answer, that is a finding.
	_ = c.inspector.Fencer.Call(short, http.MethodPost, api.PathFenceBudget, devices.Read(doc, time.Now()), &in.Budget)
	return in, nil
}
