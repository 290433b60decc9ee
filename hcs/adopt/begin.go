package adopt

import (
	"context"
	"crypto/rand"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/crmd/admission"
	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/foreign"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// running reads the configuration of the Pacemaker cluster that runs on this node.
func running(ctx context.Context, s *session.Session) (*foreign.Imported, error) {
	conf, err := os.ReadFile(s.Dirs.CorosyncConf())
	if err != nil {
		return nil, session.Fail(api.CodeNoInput,
			"%v; to check offline, pass copies of corosync.conf and the CIB with --check", err)
	}
	doc, err := (pacemaker{s}).document(ctx)
	if err != nil {
		return nil, session.Fail(session.Code(err), "Pacemaker does not answer on this node: %v", err)
	}
	return foreign.Convert(ctx, []foreign.Text{{Path: s.Dirs.CorosyncConf(), Text: string(conf)}, {Path: "the running CIB", Text: doc.String()}})
}

// adopt changes the cluster to Holdfast.
func adopt(ctx context.Context, s *session.Session, r reach) error {
	if goes, err := goOn(ctx, s, There); goes || err != nil {
		return err
	}
	if _, err := os.Stat(s.Dirs.ClusterFile()); err == nil {
		return session.Fail(api.CodeExists, "%s exists: this machine already belongs to a Holdfast cluster",
			s.Dirs.ClusterFile())
	}
	in, err := running(ctx, s)
	if err != nil {
		return err
	}
	report, err := look(ctx, s, in)
	if err != nil {
		return err
	}
	if err := surveyHosts(ctx, s, r, in.CIB, report); err != nil {
		return err
	}
	// --check lists these as manual steps, which must have been taken by now.
	report.Refused = append(report.Refused, survey.CheckRemoteNodes(state.Read(in.CIB, s.Now()), "pcs")...)
	if !s.JSON {
		write(s, report)
	}
	if n := len(report.Refused); n > 0 {
		return session.Fail(api.CodeUnsafe, "%s to be fixed first. Nothing was changed", render.Plural(n,
			"problem has",
			"problems have"))
	}
	name, err := ask(ctx, s, "", "crm_node", "--name")
	if err != nil {
		return err
	}
	base := &Part{Began: s.Now(), Way: There, Cluster: report.Cluster, Nodes: report.Nodes, Places: places(in.CIB, s.Now()), Maintenance: cib.Option(cib.Section(in.CIB, "crm_config"), "maintenance-mode")}
	text, restore, err := waitingForAll(in.Text)
	if err != nil {
		return err
	}
	file, err := clusterfile.Parse("the cluster file", []byte(text))
	if err != nil {
		return session.Fail(api.CodeConfig, "%v", err)
	}
	base.WaitForAll, base.Addresses, base.Port, base.Guarded = restore, addresses(file), file.Cluster.FencedPort, guarded(in.CIB)
	members, err := admission.All(text)
	if err != nil {
		return session.Fail(api.CodeConfig, "%v", err)
	}
	parts, own := base.split(r, strings.TrimSpace(name))
	for i, p := range parts {
		m := slices.IndexFunc(members, func(m *admission.Membership) bool { return m.Node == p.Node })
		if m < 0 {
			return session.Fail(api.CodeConfig, "node %s is in the CIB but not in corosync.conf", p.Node)
		}
		parts[i].Membership, parts[i].First = members[m], p == own
	}
	return confirmed(ctx, s, r, parts, own,
		"Switch the cluster "+report.Cluster+" to Holdfast now? Its services keep running.")
}

// split makes the part of each node.
func (p *Part) split(r reach, self string) (parts []*Part, own *Part) {
	p.Version, p.ID, p.Patience = edition(), rand.Text(), r.patience()
	for _, n := range p.Nodes {
		one := *p
		one.Node = n
		parts = append(parts, &one)
		if n == self {
			own, one.Leads = &one, true
		}
	}
	return parts, own
}

// addresses are those of each node.
func addresses(file *clusterfile.File) map[string][]string {
	all := map[string][]string{}
	for _, n := range file.Nodes {
		for _, a := range n.Links {
			all[n.Name] = append(all[n.Name], a.String())
		}
	}
	return all
}

func confirmed(ctx context.Context, s *session.Session, r reach, parts []*Part, own *Part, question string) error {
	if own == nil {
		return session.Fail(api.CodeConfig, "this machine is not one of the nodes %s",
			strings.Join(parts[0].Nodes, ", "))
	}
	if err := fits(ctx, s, own); err != nil {
		return err
	}
	if err := s.Confirm(question); err != nil {
		return err
	}
	return together(ctx, s, r, parts, own)
}

// waitingForAll lets the new cluster act only after it has seen every node: then no two stacks can act at the same time. restore is the operand with
// which hcs quorum update brings the former setting back.
func waitingForAll(text string) (with, restore string, err error) {
	f, err := clusterfile.Parse("the cluster file", []byte(text))
	if err != nil {
		return "", "", session.Fail(api.CodeConfig, "%v", err)
	}
	if f.Quorum.WaitForAll {
		return text, "", nil
	}
	return clusterfile.Set(text, "quorum", []clusterfile.Setting{{Key: "wait_for_all", Value: "true"}}), "wait_for_all=" + strconv.FormatBool(false), nil
}

// giveBack changes the cluster to the installed Pacemaker.
func giveBack(ctx context.Context, s *session.Session, r reach) error {
	if goes, err := goOn(ctx, s, Back); goes || err != nil {
		return err
	}
	h := holdfast{s}
	if err := h.able(ctx); err != nil {
		return err
	}
	doc, err := h.document(ctx)
	if err != nil {
		return err
	}
	file, err := clusterfile.Parse(s.Dirs.ClusterFile(), readFile(s.Dirs.ClusterFile()))
	if err != nil {
		return session.Fail(api.CodeConfig, "%v", err)
	}
	if err := sameNodes(ctx, s, file, doc); err != nil {
		return err
	}
	base := &Part{Began: s.Now(), Way: Back, Cluster: file.Cluster.Name, Addresses: addresses(file), Port: file.Cluster.FencedPort, Guarded: guarded(doc), Places: places(doc, s.Now()), Maintenance: cib.Option(cib.Section(doc, "crm_config"), "maintenance-mode")}
	for _, n := range file.Nodes {
		base.Nodes = append(base.Nodes, n.Name)
	}
	if lacks, _, _ := formed(doc, base.Nodes, s.Now()); lacks != "" {
		return session.Fail(api.CodeUnsafe, "%s. Nothing was changed", lacks)
	}
	base.Schema = schemaFor(doc.Get("validate-with"), peerSchemas)
	old := doc
	if base.Schema != doc.Get("validate-with") {
		if old, err = upgrade.To(doc, base.Schema); err != nil {
			return session.Fail(api.CodeConfig,
				"the configuration uses features that the installed Pacemaker does not support: %v", err)
		}
	}
	plan, err := peerPlan(ctx, s, survey.Awake(old))
	if err != nil {
		return err
	}
	if plan = services(doc, plan); len(plan) > 0 {
		return session.Fail(api.CodeUnsafe, "Pacemaker would %s. Nothing was changed", strings.Join(plan, ", "))
	}
	self, err := memberName(ctx, s)
	if err != nil {
		return err
	}
	parts, own := base.split(r, self)
	return confirmed(ctx, s, r, parts, own,
		"Switch the cluster "+base.Cluster+" back to Pacemaker now? Its services keep running.")
}

func readFile(path string) []byte {
	raw, _ := os.ReadFile(path) // what is missing is reported by whoever reads it
	return raw
}

// memberName is this node's name in the cluster of Holdfast.
func memberName(ctx context.Context, s *session.Session) (string, error) {
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st)
	return st.Node, err
}

// sameNodes makes sure that corosync.conf describes the present nodes, and gives them their present SCSI keys.
func sameNodes(ctx context.Context, s *session.Session, file *clusterfile.File, doc *cibxml.Element) error {
	path := s.Dirs.CorosyncConf()
	text := readFile(path)
	if len(text) == 0 || corosyncconf.Ours(text) {
		return session.Fail(api.CodeConfig, "this node has no %s from a Corosync cluster", path)
	}
	in, err := foreign.Convert(ctx, []foreign.Text{{Path: path, Text: string(text)}})
	if err != nil {
		return err
	}
	was, err := clusterfile.Parse(path, []byte(in.Text))
	if err != nil {
		return session.Fail(api.CodeConfig, "%v", err)
	}
	for _, n := range file.Nodes {
		if old := was.Node(n.Name); old == nil || old.ID != n.ID || !slices.Equal(old.Links, n.Links) {
			return session.Fail(api.CodeConfig,
				"node %s is missing from %s or differs there; correct that file on every node first", n.Name, path)
		}
	}
	if (was.Quorum.Device == nil) != (file.Quorum.Device == nil) {
		return session.Fail(api.CodeConfig, "only one of %s and %s has a quorum device; "+
			"make %[1]s match on every node", path, s.Dirs.ClusterFile())
	}
	if len(was.Nodes) != len(file.Nodes) {
		return session.Fail(api.CodeConfig,
			"%s lists nodes that have since been removed; correct that file on every node first", path)
	}
	found := append(survey.CheckSCSIKeys(doc, in.Options), survey.CheckRemoteNodes(state.Read(doc, s.Now()), "hcs")...)
	if len(found) > 0 {
		return session.Fail(api.CodeUnsafe, "%s: %s. Nothing was changed; %s", found[0].Subject, found[0].Text,
			found[0].Advice)
	}
	return nil
}

// goOn completes a change that was interrupted, or takes it back. It reports whether there was one.
func goOn(ctx context.Context, s *session.Session, way Way) (bool, error) {
	f := folderOf(s)
	part, st, err := f.change()
	if err != nil || part == nil {
		return false, err
	}
	now := inCharge(s, part, st)
	if !f.busy() && st.Stage.Over() {
		done := concluded(ctx, now, part)
		if done && st.Stage == course.Arrived && part.Way == way { // nobody was told
			return true, complete(ctx, s, part, st)
		}
		former, to := stacks(s, part.Way)
		if now == former {
			former = to
		}
		if done || endable(ctx, former, part.Nodes) != nil { // it is over, or somebody has changed the stack by hand since
			if st.Why != "" && part.Way == way {
				say(s, "the last switch was rolled back: %s", st.Why)
			}
			return false, f.forget()
		}
	}
	if part.Way != way {
		return false, session.Fail(api.CodeExists, "another switch is unfinished: run hcs cluster %s first", part.Way)
	}
	say(s, "resuming the unfinished switch")
	if !f.busy() {
		if _, err := now.document(ctx); err == nil && st.Stage.Over() {
			return true, complete(ctx, s, part, st)
		}
		if err := background(s); err != nil {
			return true, err
		}
		session.Until(ctx, lookEvery*25, f.busy)
	}
	if part.Leads && st.Stage == course.Gathering { // the command was interrupted before it had begun the change
		if err := commence(ctx, s, part); err != nil {
			return true, err
		}
	}
	return true, follow(ctx, s, part)
}
