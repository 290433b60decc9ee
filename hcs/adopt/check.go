package adopt

import (
	"context"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/foreign"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// look judges the cluster that the files describe.
func look(ctx context.Context, s *session.Session, in *foreign.Imported) (*survey.Report, error) {
	f := survey.Facts{Conf: in.Options, Notes: in.Notes, CIB: in.CIB, Peer: peerVersion(ctx, s), Now: s.Now()}
	if file, err := clusterfile.Parse("the cluster file", []byte(in.Text)); err == nil {
		f.File = file
	}
	f.Running = len(whatif.Nodes(scheduled(s, in.CIB))) > 0
	doc := survey.Awake(in.Read)
	if !f.Running {
		var err error
		if doc, err = started(ctx, s, doc); err != nil {
			return nil, err
		}
	}
	for i, x := range survey.Scenarios(scheduled(s, doc)) {
		c := survey.Comparison{Node: x.Node}
		var err error
		if c.Ours, err = ownPlan(ctx, s, x.Doc); err != nil {
			return nil, err
		}
		if f.Peer != "" {
			if c.Peer, err = peerPlan(ctx, s, x.Doc); err == nil {
				c.Asked = true
			} else if i == 0 {
				s.Warn("cannot compare with Pacemaker's plan: %v", err)
				f.Peer = ""
			}
		}
		f.Compared = append(f.Compared, c)
	}
	return survey.Look(f), nil
}

func scheduled(s *session.Session, doc *cibxml.Element) sched.Input {
	return sched.Input{Doc: doc, Now: s.Now().Unix(), Zone: s.Now().Location()}
}

// started is the state of a cluster after all of its nodes have started.
func started(ctx context.Context, s *session.Session, doc *cibxml.Element) (*cibxml.Element, error) {
	dir, err := os.MkdirTemp("", "hcs-adopt")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	after := filepath.Join(dir, "cib.xml")
	if _, err := ownSimulation(ctx, s, survey.Started(doc), "--xml-pipe", "--simulate", "--save-output", after); err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(after)
	if err != nil {
		return nil, err
	}
	return cibxml.Parse(string(raw))
}
