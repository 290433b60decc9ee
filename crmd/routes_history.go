package crmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/crmd/internal/revstore"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// historyRoutes answer from this node's configuration history.
type historyRoutes struct {
	dc        toDC
	store     *store.Store
	revisions *revstore.Store
	private   func(context.Context, *cibxml.Element) []string
}

// viewer returns the caller's restrictions, nil for an administrator.
func (h historyRoutes) viewer(r *http.Request) (*revision.Viewer, error) {
	doc, who := h.dc.snaps.doc(), ipc.Who(r.Context())
	if doc == nil {
		return nil, rights.ErrNoConfiguration
	}
	if who.Self || acl.Exempt(who.User) || !acl.Enabled(doc) {
		return nil, nil
	}
	sight, err := rights.Of(doc, who)
	if err != nil {
		return nil, err
	}
	if sight.All() && ipc.Require(r.Context(), ipc.Administrator) == nil {
		return nil, nil
	}
	return &revision.Viewer{User: who.User, Groups: who.Groups, Live: doc,
		File: func(text string) string { return sight.File(withoutCIBSections(text)) }}, nil
}

// withoutCIBSections drops the sections of a cluster file that become part of the CIB, and so may hold secrets.
func withoutCIBSections(text string) string {
	var b strings.Builder
	for _, block := range clusterfile.Blocks(text) {
		if slices.Contains(clusterfile.Own, block.Key) {
			b.WriteString(block.Text)
		}
	}
	return b.String()
}

// linked returns the revisions up to this node's configuration, newest first.
func (h historyRoutes) linked(ctx context.Context) (headers []revision.Header, behind bool) {
	now := h.store.Content()
	return revision.Link(h.revisions.Headers(ctx), revisionKey(now), revisionState(now).Digest())
}

func (h historyRoutes) list(r *http.Request) (any, error) {
	limit, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("limit"), "0"))
	if err != nil || limit < 0 {
		return nil, ipc.Errorf(api.CodeUsage, "invalid limit %q: use a number, or 0 for all",
			r.URL.Query().Get("limit"))
	}
	return h.history(r, limit)
}

func (h historyRoutes) history(r *http.Request, limit int) (api.History, error) {
	out := api.History{Revisions: []api.Revision{}}
	viewer, err := h.viewer(r)
	if err != nil {
		return out, err
	}
	var headers []revision.Header
	headers, out.Behind = h.linked(r.Context())
	for _, header := range headers {
		rev, visible := header.Revision, true
		if viewer != nil {
			before, after, err := h.revisions.States(header.Key)
			if err = firstError(err, r.Context().Err()); err != nil {
				return out, err
			}
			rev, visible = viewer.Revision(header, before, after)
		}
		if !visible {
			continue
		}
		if out.More = limit > 0 && len(out.Revisions) == limit; out.More {
			break
		}
		out.Revisions = append(out.Revisions, rev)
	}
	return out, nil
}

// one returns the configuration after or before a revision. Only an administrator gets the secrets, for a rollback.
func (h historyRoutes) one(r *http.Request) (any, error) {
	viewer, err := h.viewer(r)
	if err != nil {
		return nil, err
	}
	states, private, err := h.states(r.Context(), r.URL.Query().Get("id"))
	if err != nil {
		return nil, err
	}
	side := 1
	if r.URL.Query().Has("before") {
		side = 0
	}
	state := revision.State{Doc: cibxml.New("cib")}
	if states[side].Doc != nil {
		state = states[side]
	}
	secrets := outline.Secrets{Private: slices.Concat(private, h.private(r.Context(), state.Doc))}.WithFile(state.File)
	if viewer != nil {
		state = viewer.Filter(states...)[side]
		state.Doc = secrets.Hide(cmp.Or(state.Doc, cibxml.New("cib")))
	}
	return api.Configuration{XML: state.Doc.Compact(), File: state.File, Private: secrets.Private,
		Redacted: viewer != nil}, nil
}

// states returns the configuration before and after a revision, and the private parameters that were recorded with it.
func (h historyRoutes) states(ctx context.Context, id string) (_ []revision.State, private []string, _ error) {
	if id == api.LiveRevision {
		live := revisionState(h.store.Content())
		return []revision.State{live, live}, nil, nil
	}
	index, err := strconv.ParseUint(strings.TrimRight(id, revision.DiscardedSuffix), 10, 64)
	if err != nil {
		return nil, nil, ipc.Errorf(api.CodeUsage, "invalid revision %q: use a number from hcs config history, or live",
			id)
	}
	headers, _ := h.linked(ctx)
	if strings.HasSuffix(id, revision.DiscardedSuffix) {
		headers = slices.DeleteFunc(headers, func(h revision.Header) bool { return h.Revision.Name != id })
	}
	header, found := revision.Find(headers, index)
	if !found {
		return nil, nil, ipc.Errorf(api.CodeNoSuchObject,
			"revision %s is not in the history; hcs config history lists them", id)
	}
	before, after, err := h.revisions.States(header.Key)
	return []revision.State{before, after}, header.Private, err
}

// revisionMark is in the incident id of a revision, which has the usual form so that hcs explain takes it.
const revisionMark = "-revision-"

// mergeInto adds the revisions to a list of incidents, which is sorted newest first. Most changes move no resource, and
// so have no incident of their own.
func (h historyRoutes) mergeInto(r *http.Request, incidents []api.Incident) ([]api.Incident, error) {
	if h.dc.snaps.doc() == nil {
		return incidents, nil
	}
	history, err := h.history(r, 0)
	incidents = slices.Clone(incidents)
	for _, rev := range history.Revisions {
		incidents = append(incidents, revisionIncident(rev))
	}
	slices.SortStableFunc(incidents, func(a, b api.Incident) int { return cmp.Compare(b.Started, a.Started) })
	return incidents, err
}

// incident finds a revision by the id that mergeInto gives it.
func (h historyRoutes) incident(r *http.Request, id string) (api.Incident, bool) {
	if !strings.Contains(id, revisionMark) {
		return api.Incident{}, false
	}
	all, _ := h.mergeInto(r, nil) // the caller reports a missing incident
	if at := slices.IndexFunc(all, func(in api.Incident) bool { return in.ID == id }); at >= 0 {
		return all[at], true
	}
	return api.Incident{}, false
}

func revisionIncident(rev api.Revision) api.Incident {
	who := "by " + cmp.Or(rev.User, "an unknown user")
	if rev.Node != "" && !rev.NodeUncertain {
		who += " on " + rev.Node
	}
	id := fmt.Sprint(time.UnixMilli(rev.Time).UTC().Format("20060102-150405"), revisionMark, rev.ID)
	in := api.Incident{ID: id, Kind: api.IncidentChange, Subject: "configuration",
		Severity: api.Info, State: api.IncidentOver, Started: rev.Time, Ended: rev.Time,
		Headline: revision.Summary(rev) + " (" + who + ")", Trigger: cmp.Or(rev.Command, "configuration change"),
		Cause:  api.Cause{Name: "asked", Confidence: api.Certain, Text: "the configuration was changed " + who},
		Advice: []string{fmt.Sprintf("hcs config diff %d shows the whole change.", rev.ID)}}
	if rev.Cluster {
		in.Cause.Name, in.Cause.Text = "cluster", "the cluster updated its own configuration"
	}
	if rev.Discarded {
		in.Headline = "discarded: " + in.Headline
	}
	for _, c := range rev.Changes {
		if c.ID != "" {
			in.Resources = append(in.Resources, c.ID)
		}
	}
	return in
}
