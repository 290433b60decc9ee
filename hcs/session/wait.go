package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/slowwait"
)

// pollInterval is how often the DC is asked whether it is done. quietPolls is how often in a row it must say so:
// right after a change there is a moment in which it has not begun to plan. On a loaded machine that takes longer: while
// something is left to do, only stalledPolls mean that it will not be done. As long as the DC is busy, every lookEvery polls
// the state of the resources is looked at, because it may be busy with something else.
const (
	pollInterval = 150 * time.Millisecond
	quietPolls   = 3
	stalledPolls = 40
	lookEvery    = 5
)

// awayLimit is how long a wait goes on while this node's crmd does not answer. It is back much sooner after a restart.
const awayLimit = 30 * time.Second

// WaitIdle waits until the cluster has carried out everything that follows from a version of the CIB, for at most
// s.Wait. "" is any version. It does nothing when s.Wait is 0 or the session works on a file.
func (s *Session) WaitIdle(ctx context.Context, version string) error {
	return s.await(ctx, version, state.Everything(), "")
}

// WaitFor waits until a change of the configuration has been carried out, for at most s.Wait. That something has not
// come about is an error with the reason. What else happens in the cluster is not waited for.
func (s *Session) WaitFor(ctx context.Context, e *Edited) error {
	if e.changesNothing() {
		return s.waitFor(ctx, e, "some resources did not reach their target state:\n")
	}
	return s.waitFor(ctx, e, "the configuration was changed, but some resources did not reach their target state:\n")
}

func (e *Edited) changesNothing() bool {
	return e.Before.Child("configuration").Equal(e.After.Child("configuration"))
}

// WaitStep is WaitFor for a change that the command takes back: the error has only the reasons.
func (s *Session) WaitStep(ctx context.Context, e *Edited) error { return s.waitFor(ctx, e, "") }

func (s *Session) waitFor(ctx context.Context, e *Edited, otherwise string) error {
	if !s.waits() {
		return nil
	}
	if len(e.named) == 0 && e.changesNothing() { // a retry: any pending action may be from the first attempt
		return s.WaitIdle(ctx, e.Version)
	}
	before, after := e.Before, e.After
	if e.noHistory { // Wait was set after the edit
		after = s.FetchHistory(ctx, after)
		before = cib.WithStatus(before, after.Child("status"))
	}
	return s.await(ctx, e.Version, state.NewGoalFor(before, after, s.Now(), e.named), otherwise)
}

// WaitRun waits until resources run that should, for at most s.Wait; without names all of them.
func (s *Session) WaitRun(ctx context.Context, ids ...string) error {
	if !s.waits() {
		return nil
	}
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	return s.await(ctx, "", state.Run(doc, s.Now(), ids...), "")
}

func (s *Session) waits() bool { return s.Wait > 0 && s.CIBFile == "" }

// await waits until the cluster has done what it can for a goal. What was missed is an error that begins with otherwise.
func (s *Session) await(ctx context.Context, version string, goal *state.Goal, otherwise string) error {
	if !s.waits() {
		return nil
	}
	want, err := cib.ParseVersion(orZero(version))
	if err != nil {
		return err
	}
	crm := s.CRM()
	defer crm.Close()
	defer slowwait.Begin(ctx, slowwait.Wait{For: "the cluster to finish its actions; see: hcs status"})()
	deadline := time.Now().Add(s.Wait)
	quiet, reached, heard := 0, 0, time.Now()
	for polls := 1; ; polls++ {
		st, err := DCStatus(ctx, crm)
		if err == nil || !away(ctx, crm, err) {
			heard = time.Now()
		} else if time.Since(heard) >= awayLimit {
			return Fail(Code(err), "%v\nThe change stays in effect, but this node cannot follow its progress; check "+
				"on another node with: hcs status", err)
		}
		over := time.Now().After(deadline)
		if err == nil && idle(st, want) {
			quiet++
		} else {
			quiet = 0
		}
		if quiet >= quietPolls || over || err == nil && quiet == 0 && polls%lookEvery == 0 && taken(st, want) {
			d, current, failed := s.diagnosis(ctx, st)
			left := failed != nil || len(goal.Left(d)) > 0
			if reached++; left || !current {
				reached = 0
			}
			switch {
			case failed != nil && over:
				return failed
			case current && quiet >= quietPolls && (!left || quiet >= stalledPolls), reached >= quietPolls:
				for _, text := range goal.ListWarnings(d) {
					s.Warn("%s", text)
				}
				return notDone(otherwise, goal.Missed(d))
			case over:
				return Fail(api.CodeTimeout, "%s", strings.Join(append(goal.Missed(d), fmt.Sprintf(
					"the cluster has not finished after %s (%s). The change stays in effect and the cluster keeps "+
						"working on it; watch it with: hcs status --watch",
					s.Wait, busyWith(st, err))), "\n"))
			}
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// away reports whether an error is because this node's crmd does not run or stands still. If that of the DC does, the cluster
// gets another DC, and the wait goes on.
func away(ctx context.Context, crm *ipc.Client, err error) bool {
	gone := func(err error) bool { return NotRunning(err) || Code(err) == api.CodeTimeout }
	return gone(err) && gone(crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, nil))
}

// notDone makes an error of what did not come about.
func notDone(otherwise string, missed []string) error {
	if len(missed) == 0 {
		return nil
	}
	return Fail(api.CodeError, "%s%s", otherwise, strings.Join(missed, "\n"))
}

// diagnosis judges the resources as this node's copy of the CIB has them, and reports whether that is as new as what
// the DC has.
func (s *Session) diagnosis(ctx context.Context, st *api.CRMStatus) (*state.Diagnosis, bool, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, false, err
	}
	d, err := state.Diagnose(doc, s.Now())
	if err != nil {
		s.Warn("cannot tell whether the resources reached their target state: %v", err)
	}
	if st == nil || st.View.Stale {
		return d, false, nil
	}
	have, err := cib.ParseVersion(st.CIBVersion)
	return d, err != nil || cib.VersionOf(doc).Compare(have) >= 0, nil
}

func orZero(version string) string {
	if version == "" {
		return "0.0.0"
	}
	return version
}

func idle(st *api.CRMStatus, want cib.Version) bool {
	return st.State == "S_IDLE" && st.Pending == 0 && taken(st, want)
}

// taken reports whether the DC has a version of the configuration.
func taken(st *api.CRMStatus, want cib.Version) bool {
	have, err := cib.ParseVersion(st.CIBVersion)
	return err == nil && (have.SameConfiguration(want) || have.Compare(want) >= 0)
}

func busyWith(st *api.CRMStatus, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case st == nil:
		return "there is no DC"
	case len(st.Unfenced) > 0:
		return Unfenced(st)
	case st.Pending > 0:
		return "transition " + itoa(st.Transition) + " has " + itoa(st.Pending) + " actions left"
	}
	return "the DC " + st.DC + " is in state " + st.State
}

// Unfenced names a node that could not be fenced, with the reason, "" when there is none. Much of what the cluster has to do may wait for that.
func Unfenced(st *api.CRMStatus) string {
	for _, n := range slices.Sorted(maps.Keys(st.Unfenced)) {
		return n + " could not be fenced: " + st.Unfenced[n]
	}
	return ""
}

// DCStatus is the state of the DC's crmd.
func DCStatus(ctx context.Context, crm *ipc.Client) (*api.CRMStatus, error) {
	var st api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err != nil {
		return nil, err
	}
	if st.DC == "" {
		return nil, errors.New("there is no DC at the moment")
	}
	if st.DC == st.Node {
		return &st, nil
	}
	var dc api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus+"?node="+url.QueryEscape(st.DC), nil, &dc); err != nil {
		return nil, err
	}
	return &dc, nil
}

// Until calls done until it is true or the time is over, and reports which.
func Until(ctx context.Context, limit time.Duration, done func() bool) bool {
	defer slowwait.Begin(ctx, slowwait.Wait{For: "the change to take effect; see: hcs status"})()
	deadline := time.Now().Add(limit)
	for !done() {
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return false
		}
	}
	return true
}
