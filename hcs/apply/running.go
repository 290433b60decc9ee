package apply

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
)

// compareRunning looks at what the file asks of the daemons that run: the error says what they cannot follow, as the
// cluster would; what needs a restart, and links that must not get lost, go into the plan.
func (p *Plan) compareRunning(ctx context.Context, s *session.Session) error {
	if s.CIBFile != "" {
		return nil
	}
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err != nil {
		return err
	}
	if st.Unconfirmed != nil {
		if !p.Empty() {
			return session.Fail(api.CodeError, "%s\nNothing else can be applied until then.", show.Unconfirmed(st.Unconfirmed, s.Now()))
		}
	}
	now, err := clusterfile.Parse("the cluster's file", []byte(p.agreed.Text))
	if err != nil {
		return nil // there is none yet, or the rules have changed since
	}
	next := p.want.file
	if err := next.Follows(now, st.View.Members); err != nil {
		return session.Fail(api.CodeConfig, "%s cannot be applied:\n%v\nNothing was changed.", p.want.path, err)
	}
	p.Restarts = next.Restarts(now)
	for _, name := range next.Relinked(now) {
		if !hasMember(&st.View, name) {
			p.Advice = append(p.Advice, fmt.Sprintf("%s is offline, and all of its links change: copy %s to it "+
				"before it starts again", name, s.Dirs.ClusterFile()))
		}
	}
	for _, n := range next.Nodes {
		switch was := now.Node(n.Name); {
		case hasMember(&st.View, n.Name):
		case was != nil && was.ID != n.ID:
			p.Advice = append(p.Advice, fmt.Sprintf("%s is offline, and its id changes: copy %s to it before it "+
				"starts again", n.Name, s.Dirs.ClusterFile()))
		case was == nil:
			p.Advice = append(p.Advice, fmt.Sprintf("%s is not a member yet: until it joins, the cluster expects "+
				"its vote, treats it as lost and fences it. hcs cluster join on %s adds it to the file automatically",
				n.Name, n.Name))
		}
	}
	corosync := s.Corosync()
	defer corosync.Close()
	var links []api.LinkStatus
	if err := corosync.Call(ctx, http.MethodGet, api.PathLinks, nil, &links); err != nil {
		return nil // corosyncd keeps the links that work anyway, this is only a warning
	}
	if names := lastLinks(links, now, next, st.Node); len(names) > 0 {
		p.Advice = append(p.Advice, fmt.Sprintf("every working link between %s and %s changes: the old links stay in use until one of the new ones works",
			st.Node, strings.Join(names, ", ")))
	}
	return nil
}

func hasMember(v *api.View, name string) bool {
	for _, m := range v.Members {
		if m.Name == name {
			return true
		}
	}
	return false
}

// lastLinks names the nodes to which every link that works from this node changes.
func lastLinks(links []api.LinkStatus, now, next *clusterfile.File, self string) []string {
	var names []string
	for _, n := range next.Nodes {
		works, stays := false, false
		for _, l := range links {
			if l.Node != n.ID || n.Name == self || !l.Connected {
				continue
			}
			works = true
			own := next.Node(self)
			stays = stays || own != nil && l.Link < len(own.Links) && l.Link < len(n.Links) && own.Links[l.Link].String() == l.Local && n.Links[l.Link].String() == l.Remote
		}
		if works && !stays && now.Node(n.Name) != nil {
			names = append(names, n.Name)
		}
	}
	return names
}
