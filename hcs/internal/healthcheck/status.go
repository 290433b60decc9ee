package healthcheck

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/internal/fileedit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// answer is what one node has responded.
type answer struct {
	api.HealthCheck
	URL    string `json:"url"`
	Status int    `json:"status"` // 0 without a response
}

const requestTimeout = 5 * time.Second

func status(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "status [PATH]", Short: "Send a health check to every node, and show the answers", Min: 0, Max: 1,
		Long:     "The requests go over the network, as those of a load balancer do. PATH is /primary by default.",
		Examples: "  hcs health-check status\n  hcs health-check status '/resource/shop/replica?lag=16MB'",
		Run: func(ctx context.Context, args []string) error {
			path := "/primary"
			if len(args) > 0 {
				path = args[0]
			}
			if !strings.HasPrefix(path, "/") {
				return session.Fail(api.CodeUsage, "invalid path %q: use one such as /replica", path)
			}
			f, err := fileedit.Load(ctx, s, subject)
			if err != nil {
				return err
			}
			answers := checkNodes(ctx, f.Parsed, path)
			t := render.NewTable(s, "node", "url", "status", "role", "reason")
			for _, a := range answers {
				code := "none"
				if a.Status != 0 {
					code = strconv.Itoa(a.Status)
				}
				t.Text(a.Node, a.URL, code, a.Role, a.Reason)
			}
			if err := t.Print(answers, "Health checks are off. To turn them on: hcs health-check enable"); err != nil {
				return err
			}
			warnOfListener(ctx, s)
			return nil
		},
	})
}

// warnOfListener says why this node cannot listen. The table only shows that it does not answer.
func warnOfListener(ctx context.Context, s *session.Session) {
	crm := s.CRM()
	defer crm.Close()
	var l api.HealthCheckListener
	if crm.Call(ctx, http.MethodGet, api.PathHealthCheck, nil, &l) == nil && l.Error != "" {
		s.Warn("this node cannot listen for health checks: %s", l.Error)
	}
}

func checkNodes(ctx context.Context, f *clusterfile.File, path string) []answer {
	if f.HealthCheck.Listen == "" {
		return []answer{}
	}
	answers := make([]answer, len(f.Nodes))
	var all sync.WaitGroup
	for i, n := range f.Nodes {
		h := f.HealthCheck
		if a, err := netip.ParseAddr(h.Listen); err == nil && a.IsUnspecified() {
			h.Listen = "node"
		}
		all.Go(func() {
			a := answer{URL: "http://" + h.Address(n.Links) + path}
			if err := a.fetch(ctx); err != nil {
				a.Reason = err.Error()
			} else if a.Node != n.Name { // for example with listen = "127.0.0.1"
				a = answer{URL: a.URL, HealthCheck: api.HealthCheck{Reason: "this address reaches " + a.Node}}
			}
			a.Node = n.Name
			answers[i] = a
		})
	}
	all.Wait()
	return answers
}

func (a *answer) fetch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, a.URL, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request) // no proxy, and no redirects
	if err != nil {
		return err
	}
	defer response.Body.Close()
	a.Status = response.StatusCode
	if json.NewDecoder(io.LimitReader(response.Body, 64<<10)).Decode(&a.HealthCheck) != nil || a.Node == "" {
		a.HealthCheck = api.HealthCheck{}
		return errors.New("another program answers on this port")
	}
	return nil
}
