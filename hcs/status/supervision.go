package status

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// supervised asks the nodes where a resource is active how its processes are watched. A node that does not answer
// is left out.
func supervised(ctx context.Context, crm *ipc.Client, r *state.Resource) []api.Supervision {
	var out []api.Supervision
	if r == nil {
		return nil
	}
	for _, place := range r.Active {
		var list []api.Supervision
		if crm.Call(ctx, http.MethodGet, api.PathSupervise+"?node="+url.QueryEscape(place.Node), nil, &list) != nil {
			continue
		}
		for _, x := range list {
			if x.Resource == r.ID {
				out = append(out, x)
			}
		}
	}
	return out
}

// supervision writes the budget of a hang: from the moment at which a process stands still to the service elsewhere.
func supervision(s *session.Session, x api.Supervision) {
	switch {
	case len(x.Processes) == 0:
		s.Say("  none of its processes is known; set pidfile in [supervise.%s]", x.Resource)
		return
	case x.Spared != "":
		s.Say("  %s: a hang only raises an alarm", x.Spared)
		return
	}
	for _, p := range x.Processes {
		main := ""
		if p.Main {
			main = ", the main one"
		}
		s.Say("  process %s[%d]%s, state %s for %s", p.Comm, p.PID, main, p.State, render.Span(time.Duration(p.For)*time.Millisecond))
	}
	sum := int64(0)
	for _, b := range x.Budget {
		s.Say("  at most %6s  %s", time.Duration(b.Max)*time.Millisecond, b.Name)
		sum += b.Max
	}
	word := map[string]string{"failover": "it runs elsewhere", "restart": "it runs again",
		"alarm": "an alarm is raised"}[x.OnHang]
	s.Say("  %s", fmt.Sprintf("at most %s in total until %s (on_hang = %s)",
		time.Duration(sum)*time.Millisecond, word, x.OnHang))
	if x.Uninterruptible > 0 {
		s.Say("  a process in uninterruptible sleep (state D) is detected after %s; it cannot be killed, so its "+
			"stop fails and the node is fenced",
			render.Span(time.Duration(x.Uninterruptible)*time.Millisecond))
	}
}
