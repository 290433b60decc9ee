package crmd

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// incidentRoutes tell what has happened and why.
type incidentRoutes struct {
	dc       toDC
	history  historyRoutes
	archive  *archive.Archive
	planner  *planner.Planner
	timeline *timeline
}

// sight is what the caller may read.
func (t toDC) sight(r *http.Request) (*rights.Sight, error) {
	return rights.Of(t.snaps.doc(), ipc.Who(r.Context()))
}

// notes are the reasons of the last plan, which the DC has made.
func (i incidentRoutes) notes(r *http.Request) (any, error) {
	sight, err := i.dc.sight(r)
	if err != nil {
		return nil, err
	}
	subject := r.URL.Query().Get("subject")
	return runOnDC(i.dc, r, nil, func(context.Context) ([]api.Note, error) {
		return rights.Keep(i.planner.Notes(), func(n api.Note) bool { return sight.Note(n) && (subject == "" || n.Subject == subject) }), nil
	})
}

// steps are those of the timeline.
func (i incidentRoutes) steps(r *http.Request) (any, error) {
	sight, err := i.dc.sight(r)
	if err != nil {
		return nil, err
	}
	since, _ := strconv.ParseInt(r.URL.Query().Get("since"), 10, 64)
	return rights.Keep(i.timeline.since(since), sight.Event), nil
}

// list has the incidents of the whole cluster.
func (i incidentRoutes) list(r *http.Request) (any, error) {
	sight, err := i.dc.sight(r)
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	since, _ := strconv.ParseInt(q.Get("since"), 10, 64)
	subjects, kind, open := q["subject"], q.Get("kind"), q.Get("open") != ""
	about := func(in *api.Incident) bool {
		return len(subjects) == 0 || slices.ContainsFunc(subjects, func(x string) bool { return in.Subject == x || in.Node == x || slices.Contains(in.Resources, x) })
	}
	all := i.dc.completeIncidents(r.Context(), sight.Incidents(i.archive.List()))
	if kind == api.IncidentChange {
		if all, err = i.history.mergeInto(r, all); err != nil {
			return nil, err
		}
	}
	out := slices.DeleteFunc(all, func(in api.Incident) bool {
		return in.Started < since && in.Ended < since && in.Ended != 0 || kind != "" && in.Kind != kind || open && in.Ended != 0 || !about(&in)
	})
	return out, nil
}

func (i incidentRoutes) one(r *http.Request) (any, error) {
	sight, err := i.dc.sight(r)
	if err != nil {
		return nil, err
	}
	if in, found := i.history.incident(r, r.URL.Query().Get("id")); found {
		return in, nil
	}
	in, err := i.archive.Get(r.URL.Query().Get("id"))
	if other, ok := fetchFromDC[api.Incident](r.Context(), i.dc, r.URL.RequestURI()); ok && other.Seq > in.Seq {
		return other, nil
	}
	if err == nil {
		if told := sight.Incidents([]api.Incident{in}); len(told) > 0 {
			return told[0], nil
		}
		err = fs.ErrNotExist
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = ipc.Errorf(api.CodeNoSuchObject, "there is no incident %q on this node; hcs incidents lists them",
			r.URL.Query().Get("id"))
	}
	return nil, err
}

// planInput is what the scheduler was given for a transition of an incident, its last one when none is named. It is a
// whole CIB.
func (i incidentRoutes) planInput(r *http.Request) (any, error) {
	if sight, err := i.dc.sight(r); err != nil {
		return nil, err
	} else if !sight.All() {
		return nil, ipc.Errorf(api.CodePermission, "Permission denied: the scheduler's input is the whole CIB, and user %s may not read all of it", ipc.Who(r.Context()).User)
	}
	if input, ok := fetchFromDC[api.PlanInput](r.Context(), i.dc, r.URL.RequestURI()); ok {
		return input, nil
	}
	in, err := i.archive.Get(r.URL.Query().Get("id"))
	if err != nil || len(in.Decision) == 0 {
		return nil, ipc.Errorf(api.CodeNoSuchObject, "there is no incident %q with a scheduler plan on this node",
			r.URL.Query().Get("id"))
	}
	transition := in.Decision[len(in.Decision)-1].Transition
	if t := r.URL.Query().Get("transition"); t != "" {
		if transition, err = strconv.Atoi(t); err != nil {
			return nil, ipc.Errorf(api.CodeUsage, "transition %q is not a number", t)
		}
	}
	name := archive.InputName(in.ID, transition)
	data, err := i.archive.Input(name)
	if err != nil {
		return nil, ipc.Errorf(api.CodeNoSuchObject,
			"the scheduler input of incident %s, transition %d, is not stored on this node", in.ID, transition)
	}
	return api.PlanInput{Name: name, Data: data}, nil
}
