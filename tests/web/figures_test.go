package web

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/bench/scheduling"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// TestFigures logs measurements, and asserts no durations.
func TestFigures(t *testing.T) {
	if os.Getenv("HOLDFAST_WEB") == "" {
		t.Skip("part of make web")
	}
	x := trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3},
		Before: "while :; do hcs web serve; sleep 1; done &"})
	w := &world{Trial: x, n1: x.Node("n1"), url: fmt.Sprintf("https://%s:5443", x.Node("n1").Addr(0)),
		client: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}}
	x.Power.Behave("", power.Behaviour{KeepOff: true})
	x.Must(w.n1.WriteFile("/tmp/shop.toml", []byte(x.File+resources), 0o600))
	w.sh(`hcs apply --yes --no-agents /tmp/shop.toml; hcs constraint location app prefers n3; hcs web enable`)
	token := w.sh("hcs web token")
	const memory = `for p in $(pgrep -f 'hcs web (serve|https)$'); do
		grep -E 'VmRSS|RssAnon' /proc/$p/status; done | xargs`
	w.want(200, token, "GET /", "")
	t.Log("memory after a page:", w.sh(memory))
	t.Log("memory when idle:", w.sh("sleep 12; "+memory))
	for range 3 {
		for _, pages := range []int{0, 50} {
			t.Logf("failover with %d pages: %d ms from the loss to the recovery",
				pages, w.measureFailover(token, pages))
		}
	}
	x.Must(w.n1.WriteFile("/tmp/large.xml", []byte(scheduling.Cluster(2000, 32)), 0o600))
	w.sh(`mkdir /tmp/holdfast; cd /tmp; crm_simulate -Q -S -x large.xml -O holdfast/cib.xml
		echo {} >holdfast/status.json; tar czf bundle.tar.gz holdfast`)
	laptop := w.openBundle()
	for _, state := range []string{"first load", "cached"} {
		began := time.Now()
		size := len(laptop.want(200, "", "GET /", ""))
		t.Logf("overview of 32 nodes and 2,000 resources from a bundle, %s: %s, %d bytes",
			state, time.Since(began), size)
	}
}

func (w *world) measureFailover(token string, pages int) int64 {
	n3 := w.Node("n3")
	w.Must(n3.PowerOn(w.Ctx))
	w.Until("app on n3", func(ctx context.Context) (bool, error) { return w.Running(ctx)["app"] == "n3", nil })
	w.Idle()
	ctx, cancel := context.WithCancel(w.Ctx)
	var loaded, closed sync.WaitGroup
	defer closed.Wait()
	defer cancel()
	loaded.Add(pages)
	for range pages {
		closed.Go(func() { w.followOverview(ctx, token, sync.OnceFunc(loaded.Done)) })
	}
	loaded.Wait()
	cut := time.Now().UnixMilli()
	w.Must(n3.PowerOff())
	var list []api.Incident
	w.Until("the recovery", func(ctx context.Context) (bool, error) {
		var raw json.RawMessage
		err := w.n1.Client("crmd").Call(ctx, "GET", api.PathIncidents+"?kind=node-lost", nil, &raw)
		return err == nil && json.Unmarshal(raw, &list) == nil && len(list) > 0 && list[0].Started > cut &&
			list[0].State == api.IncidentRecovered, err
	})
	return list[0].Ended - list[0].Started
}

// followOverview loads the page again for each event, as a browser does.
func (w *world) followOverview(ctx context.Context, token string, loaded func()) {
	defer loaded()
	get := func(path string) io.ReadCloser {
		req, _ := http.NewRequestWithContext(ctx, "GET", w.url+path, nil) // the URL is valid
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := w.client.Do(req)
		if err != nil {
			return http.NoBody
		}
		return resp.Body
	}
	events := get("/api/v1/events")
	defer events.Close()
	for lines := bufio.NewScanner(events); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "data:") {
			page := get("/")
			_, _ = io.Copy(io.Discard, page)
			page.Close()
			loaded()
		}
	}
}
