// Package survey judges whether a Pacemaker cluster can be taken over while it runs, and what will be different then.
package survey

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Facts are what is known of a cluster.
type Facts struct {
	// Conf says what became of each option of corosync.conf; nil without that file.
	Conf []corosyncconf.Option
	// Notes are the remarks of the import.
	Notes []string
	// File is the cluster file that the import has written; nil when an address is missing in it.
	File *clusterfile.File
	// CIB is the configuration. Running tells that it comes from a running cluster, with its present state.
	CIB     *cibxml.Element
	Running bool
	// Compared are the plans of both schedulers.
	Compared []Comparison
	// Peer is the version of the Pacemaker that was asked; "" when there was none.
	Peer string
	Now  time.Time
}

// Finding is one thing that an administrator has to know, and what to do about it.
type Finding struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Advice  string `json:"advice,omitempty"`
}

// Report is what an administrator decides by.
type Report struct {
	Cluster   string   `json:"cluster"`
	Nodes     []string `json:"nodes"`
	Resources int      `json:"resources"`
	// Refused has to be settled before the cluster can be taken over.
	Refused []Finding `json:"refused"`
	Same    []Finding `json:"same"`
	Differs []Finding `json:"differs"`
	ByHand  []Finding `json:"by_hand"`
	// Steps are those of the change, with the time that each takes.
	Steps []Finding `json:"steps"`
}

// surveyor collects the findings.
type surveyor struct {
	Facts
	model *model.Model
	state *state.Cluster
	out   *Report
}

// Look judges a cluster.
func Look(f Facts) *Report {
	s := &surveyor{Facts: f, model: sched.Parse(sched.Input{Doc: f.CIB, Now: f.Now.Unix(), Zone: f.Now.Location()}), state: state.Read(f.CIB, f.Now),
		out: &Report{Nodes: []string{}, Refused: []Finding{}, Same: []Finding{}, Differs: []Finding{}, ByHand: []Finding{}, Steps: []Finding{}}}
	s.out.Cluster = s.state.Name
	if f.File != nil {
		s.out.Cluster = f.File.Cluster.Name
	}
	for _, n := range s.state.Nodes {
		if n.Kind == "member" {
			s.out.Nodes = append(s.out.Nodes, n.Name)
		}
	}
	config := effective.New(f.CIB, f.Now)
	s.out.Resources = len(config.Primitives()) - len(config.FenceDevices())
	s.resources()
	carried := len(s.out.Refused) == 0 // else its plans say nothing
	s.options()
	s.out.Refused = append(s.out.Refused, CheckSCSIKeys(f.CIB, f.Conf)...)
	if f.Running {
		s.present()
	}
	s.membership()
	s.configuration()
	if carried {
		s.plans()
	}
	s.byHand()
	s.listRemoteSteps()
	if len(s.out.Refused) == 0 {
		s.steps()
	}
	return s.out
}

// firstInstance tells whether a resource is configured, and not only one more instance of a clone.
func firstInstance(r *model.Resource) bool {
	_, number, ok := strings.Cut(r.ID, ":")
	return !ok || number == "0"
}

func (s *surveyor) refuse(subject, advice, format string, args ...any) {
	s.out.Refused = append(s.out.Refused, Finding{subject, fmt.Sprintf(format, args...), advice})
}

func (s *surveyor) same(subject, format string, args ...any) {
	s.out.Same = append(s.out.Same, Finding{Subject: subject, Text: fmt.Sprintf(format, args...)})
}

func (s *surveyor) differ(subject, advice, format string, args ...any) {
	s.out.Differs = append(s.out.Differs, Finding{subject, fmt.Sprintf(format, args...), advice})
}

func (s *surveyor) do(subject, advice, format string, args ...any) {
	s.out.ByHand = append(s.out.ByHand, Finding{subject, fmt.Sprintf(format, args...), advice})
}
