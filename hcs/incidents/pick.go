package incidents

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

const (
	// lookback is how long ago an incident may be that explains how things are now.
	lookback = 7 * 24 * time.Hour
	// around is how far from a time an incident may have begun that is meant by it.
	around = 5 * time.Minute
	// maxOthers bounds the incidents that are named beside the one that is told.
	maxOthers = 10
)

// telling reports whether something was moved, fenced or failed in an incident. A side without quorum cannot tell.
func telling(in api.Incident) bool {
	if in.Cause.Name == string(api.CauseUnfencing) && in.State == api.IncidentRecovered {
		return false // it follows every boot, and would hide why the node has booted
	}
	switch in.Kind {
	case api.IncidentLoss, api.IncidentFence, api.IncidentResource, api.IncidentChange, api.IncidentMultiple:
		return !in.Isolated
	}
	return false
}

// Recent is the newest incident of one of the subjects (of all, without any) that tells most, and the others in which
// something was done; nil when there is none.
func Recent(ctx context.Context, s *session.Session, subjects []string) (*api.Incident, []api.Incident, error) {
	list, err := List(ctx, s, Query{Subjects: subjects, Since: s.Now().Add(-lookback)})
	if err != nil || len(list) == 0 {
		return nil, nil, err
	}
	pick := Pick(list)
	in, err := Get(ctx, s, list[pick].ID)
	return in, others(list, list[pick].ID), err
}

// Pick is the index of the incident that hcs explain describes, in a list with the newest first.
func Pick(list []api.Incident) int { return max(0, slices.IndexFunc(list, telling)) }

// Explain is the incident that explains the present state of a subject, nil if none does, and the others in which
// something was done.
func Explain(ctx context.Context, s *session.Session, about Subject) (*api.Incident, []api.Incident, error) {
	list, err := List(ctx, s, Query{Subjects: about.Names, Since: s.Now().Add(-lookback)})
	if err != nil {
		return nil, nil, err
	}
	pick := about.Pick(list)
	if pick < 0 {
		return nil, others(list, ""), nil
	}
	in, err := Get(ctx, s, list[pick].ID)
	return in, others(list, list[pick].ID), err
}

// others are the telling incidents of a list but one.
func others(list []api.Incident, but string) []api.Incident {
	list = slices.DeleteFunc(slices.Clone(list), func(in api.Incident) bool { return !telling(in) || in.ID == but })
	return list[:min(len(list), maxOthers)]
}

// At is the incident of one of the subjects that began nearest to a time of day, or a date with one, and the others of
// that time.
func At(ctx context.Context, s *session.Session, subjects []string, text string) (*api.Incident, []api.Incident, error) {
	at, err := moment(s.Now(), text)
	if err != nil {
		return nil, nil, err
	}
	list, err := List(ctx, s, Query{Subjects: subjects, Since: at.Add(-around)})
	if err != nil {
		return nil, nil, err
	}
	apart := func(in api.Incident) time.Duration { return time.UnixMilli(in.Started).Sub(at).Abs() }
	list = slices.DeleteFunc(list, func(in api.Incident) bool { return apart(in) > around })
	slices.SortStableFunc(list, func(a, b api.Incident) int {
		if telling(a) != telling(b) {
			return map[bool]int{true: -1, false: 1}[telling(a)]
		}
		return int(apart(a) - apart(b))
	})
	if len(list) == 0 {
		of := ""
		if len(subjects) > 0 {
			of = " to " + subjects[0]
		}
		return nil, nil, session.Fail(api.CodeNoSuchObject, "nothing happened%s within %d minutes of %s; hcs incidents lists all incidents", of, int(around.Minutes()), at.Format("2006-01-02 15:04:05"))
	}
	in, err := Get(ctx, s, list[0].ID)
	return in, others(list, list[0].ID), err
}

// moment reads a time of day, which is the last such time, or a date with one.
func moment(now time.Time, text string) (time.Time, error) {
	for _, layout := range []string{"2006-01-02 15:04", "2006-01-02 15:04:05", "2006-01-02T15:04:05"} {
		if at, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return at, nil
		}
	}
	for _, layout := range []string{"15:04", "15:04:05"} {
		if at, err := time.ParseInLocation(layout, strings.TrimSpace(text), now.Location()); err == nil {
			at = time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), at.Second(), 0, now.Location())
			if at.After(now) {
				at = at.AddDate(0, 0, -1)
			}
			return at, nil
		}
	}
	return time.Time{}, session.Fail(api.CodeUsage,
		"invalid time %q: use a form such as 10:38, 10:38:21 or \"2024-10-17 10:38\"", text)
}
