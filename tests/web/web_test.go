// Package web tests the web interface on a lab cluster, with an HTTP client and with Chromium.
package web

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

const password = "correct-horse"

const resources = `
[[stonith]]
id = "power"
agent = "fence_lab"
params = { pcmk_host_list = "n1 n2 n3", pcmk_host_check = "static-list" }

[[resource]]
id = "app"
agent = "ocf:lab:journal"
description = "shop backend"
params = { password = "` + password + `" }
meta = { resource-stickiness = 100 }
op.monitor = { interval = "30s", timeout = "120s" }

[[resource]]
id = "queue"
agent = "ocf:lab:journal"
meta = { resource-stickiness = 100 }
op.monitor = { interval = "30s", timeout = "120s" }
`

// scenery fills the screenshots.
const scenery = `
[[group]]
id = "frontend"
meta = { resource-stickiness = 100 }

[[resource]]
id = "vip"
agent = "ocf:lab:journal"
group = "frontend"
op.monitor = { interval = "30s" }

[[resource]]
id = "proxy"
agent = "ocf:lab:journal"
group = "frontend"
op.monitor = { interval = "30s" }
`

// idleHost hides the load of the machine that makes the screenshots from the nodes.
const idleHost = `echo 0.42 0.40 0.38 1/200 1000 >/tmp/loadavg; mount --bind /tmp/loadavg /proc/loadavg
	mkdir -p /tmp/pressure; mount --bind /tmp/pressure /proc/pressure
	for kind in cpu memory io; do echo some avg10=1.50 avg60=1.50 avg300=1.50 total=1000 >/tmp/pressure/$kind; done
`

type world struct {
	*trial.Trial
	n1     *lab.Node
	url    string
	client *http.Client
}

func (w *world) sh(script string) string {
	w.T.Helper()
	out, err := w.n1.Exec(w.Ctx, "sh", "-ec", script)
	w.Must(err)
	return strings.TrimSpace(out)
}

func (w *world) request(token, route, body string, header ...string) (int, string) {
	w.T.Helper()
	method, path, _ := strings.Cut(route, " ")
	req, err := http.NewRequestWithContext(w.Ctx, method, w.url+path, strings.NewReader(body))
	w.Must(err)
	req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	if header != nil {
		req.Header.Set(header[0], header[1])
	}
	resp, err := w.client.Do(req)
	w.Must(err)
	defer resp.Body.Close()
	if !strings.HasPrefix(resp.Header.Get("Content-Security-Policy"), "default-src 'none'") {
		w.T.Errorf("%s has no content security policy", route)
	}
	if resp.Header.Get("Content-Type") == "text/event-stream" {
		return resp.StatusCode, ""
	}
	text, err := io.ReadAll(resp.Body)
	w.Must(err)
	if strings.Contains(string(text), password) || strings.Contains(string(text), "<marquee") {
		w.T.Errorf("%s shows a secret or markup: %s", route, text)
	}
	return resp.StatusCode, string(text)
}

func (w *world) want(status int, token, route, body string, header ...string) string {
	w.T.Helper()
	got, text := w.request(token, route, body, header...)
	if got != status {
		w.T.Errorf("%s %v: status %d, want %d: %.600s", route, header, got, status, text)
	}
	return text
}

// startWorld forms a cluster whose nodes run a script before they start, and serve the page once it is enabled.
func startWorld(t *testing.T, nodes int, before string) *world {
	if *update {
		before += idleHost
	}
	x := trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: nodes},
		Before: before + `grep -q ^haclient: /etc/group || echo haclient:x:4200: >>/etc/group
			while :; do hcs web serve; sleep 1; done &`})
	x.Power.Behave("", power.Behaviour{KeepOff: true})
	w, roots := (&world{Trial: x}).on("n1"), x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(w.sh("cat /etc/holdfast/pki/ca.crt")))
	w.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	return w
}

// on returns the world as seen from another node, which takes the place of n1.
func (w *world) on(name string) *world {
	return &world{w.Trial, w.Node(name), fmt.Sprintf("https://%s:5443", w.Node(name).Addr(0)), w.client}
}

func (w *world) apply(file string) {
	w.Must(w.n1.WriteFile("/tmp/shop.toml", []byte(w.File+file), 0o600))
	w.sh(`hcs apply --yes --no-agents /tmp/shop.toml; hcs constraint order app then queue; hcs web enable`)
	w.AllRun(strings.Count(file, "[[resource]]"))
	w.Idle()
}

// awaitLoginExchange waits until a new login reaches every node.
func (w *world) awaitLoginExchange() {
	w.Until("the web interface on every node", func(context.Context) (bool, error) {
		out := w.sh("hcs web token --ttl 1s 2>&1 >/dev/null")
		return out == "", errors.New(out)
	})
}

// logIn opens a new link, and returns its secret.
func (w *world) logIn(b *browser) string {
	var link struct{ URL, Secret string }
	w.Must(json.Unmarshal([]byte(w.sh("hcs --json web login")), &link))
	w.Must(chromedp.Do(b.ctx, chromedp.Navigate(link.URL))) // a link works once, so it cannot be retried
	b.await("#live.good")
	if got := b.run("location.href"); got != w.url+"/" {
		w.T.Errorf("the login has led to %s", got)
	}
	return link.Secret
}

func TestWeb(t *testing.T) {
	chromium, file := findChromium(t), resources
	if *update {
		file += scenery
	}
	w := startWorld(t, 3, "")
	w.apply(file)
	w.awaitLoginExchange()
	if *update {
		w.sh("hcs constraint order app then frontend")
	} else { // their failures and markup do not belong in the screenshots
		w.checkMarkup()
		w.checkCommands()
	}
	w.checkRoutes()
	if !room.Mapped() {
		w.checkPrivileges()
	}
	w.checkBrowser(startBrowser(w.Trial, chromium))
}

// checkRoutes takes the API's routes from its OpenAPI description, so that none can be left out.
func (w *world) checkRoutes() {
	admin, reader := w.sh("hcs web token"), w.sh("hcs web token --read-only")
	var description struct {
		Paths map[string]map[string]json.RawMessage
	}
	w.Must(json.Unmarshal([]byte(w.want(200, reader, "GET /api/v1/openapi.json", "")), &description))
	routes := []string{"GET /", "GET /resources", "GET /explain/app", "GET /explain/n1", "GET /incidents",
		"GET /incidents/{id}", "GET /what-if", "GET /config", "GET /config/{id}", "GET /alarms", "GET /fencing"}
	for _, path := range slices.Sorted(maps.Keys(description.Paths)) {
		for method := range description.Paths[path] {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	var incidents []struct{ ID string }
	w.Until("an incident", func(context.Context) (bool, error) {
		err := json.Unmarshal([]byte(w.sh("hcs --json incidents")), &incidents)
		return len(incidents) > 0, err
	})
	revision := strings.Fields(w.sh("hcs config history | grep ^revision | tail -n 3"))[1]
	ids := strings.NewReplacer("explain/{id}", "explain/app", "incidents/{id}", "incidents/"+incidents[0].ID,
		"{id}", revision)
	const standby = `{"verb":"standby","node":"n3"}`
	for _, route := range routes {
		route = ids.Replace(route)
		if text := w.want(401, "", route, standby); strings.Contains(text, "n1") {
			w.T.Errorf("%s shows the cluster without a login: %s", route, text)
		}
		w.want(403, admin, route, standby, "Sec-Fetch-Site", "cross-site")
		w.want(403, admin, route, standby, "Origin", "https://other.invalid")
		if strings.HasPrefix(route, "GET") {
			w.want(200, reader, route, "")
		} else if route != "POST /api/v1/logout" {
			w.want(403, reader, route, standby)
		}
	}
	if !strings.Contains(w.sh("crm_standby -G -N n3"), "value=off") {
		w.T.Error("a refused request changed the cluster")
	}
	for _, action := range []string{standby, `{"verb":"fence","node":"n3"}`, `{"verb":"cleanup","resource":"app"}`,
		`{"verb":"resource-maintenance","resource":"app"}`, `{"verb":"maintenance"}`,
		`{"verb":"rollback","revision":"` + revision + `"}`} {
		w.want(200, admin, "POST /api/v1/plan", action)
	}
	w.want(400, admin, "POST /api/v1/actions", `{"verb":"standby","node":"--all"}`)
	w.want(409, admin, "POST /api/v1/actions", `{"verb":"standby","node":"n3","plan":"outdated"}`)
	var file struct{ Text, Base string }
	w.Must(json.Unmarshal([]byte(w.want(200, admin, "GET /api/v1/config", "")), &file))
	edit, _ := json.Marshal(map[string]string{"verb": "apply", "base": file.Base,
		"text": strings.Replace(file.Text, "shop backend", "edited backend", 1)})
	w.want(200, admin, "POST /api/v1/actions", string(edit))
	if cib := w.sh("cibadmin -Q"); !strings.Contains(cib, "edited") || !strings.Contains(cib, password) {
		w.T.Errorf("the edit or the secret is lost: %s", cib)
	}
	if strings.Contains(w.sh("cat /var/lib/holdfast/web/logins.json"), admin) {
		w.T.Error("a token is stored in clear")
	}
	w.on("n2").want(200, admin, "GET /api/v1/overview", "")
	w.on("n3").sh("hcs web revoke --all")
	w.on("n2").want(401, admin, "GET /api/v1/overview", "")
	w.want(401, admin, "GET /api/v1/overview", "")
}

func (w *world) checkPrivileges() {
	got := w.sh(`p=$(pgrep -f 'hcs web https$'); echo $(ps -o uid= $p) $(ls /proc/$p/root)`)
	if got != "65534 broker.sock" {
		w.T.Errorf("uid and root directory of the web server: %s", got)
	}
	token := w.sh(`g=$(getent group haclient | cut -d: -f3); echo "alice:x:4201:$g::/:/bin/sh" >>/etc/passwd
		{ hcs acl role create operator read xpath /cib write id queue; hcs acl user create alice operator
		hcs acl enable; } >&2; setpriv --reuid 4201 --regid $g --clear-groups hcs web token`)
	w.want(200, token, "GET /", "")
	w.want(403, token, "POST /api/v1/actions", `{"verb":"disable","resource":"app"}`)
	w.want(200, token, "POST /api/v1/actions", `{"verb":"resource-maintenance","resource":"queue"}`)
	w.want(200, token, "POST /api/v1/actions", `{"verb":"resource-unmaintenance","resource":"queue"}`)
	w.Until("alice in the history", func(context.Context) (bool, error) {
		return strings.Contains(w.sh("hcs config history --limit 1"), "alice"), nil
	})
	// Each node looks her up by name: she has another uid on n2, and no account on n3.
	w.on("n2").sh(`echo "alice:x:4202:$(getent group haclient | cut -d: -f3)::/:/bin/sh" >>/etc/passwd`)
	w.on("n2").want(200, token, "GET /", "")
	w.on("n2").want(403, token, "POST /api/v1/actions", `{"verb":"disable","resource":"app"}`)
	w.on("n3").want(401, token, "GET /", "")
	w.sh("sed -i /^alice:/d /etc/passwd")
	w.want(401, token, "GET /", "")
}

func (w *world) checkBundle() {
	w.sh("rm -f /tmp/bundle.tar.gz; hcs incidents bundle --no-logs --to /tmp/bundle.tar.gz")
	laptop := w.openBundle()
	for _, page := range []string{"", "resources", "explain/app", "incidents", "alarms", "fencing", "what-if",
		"config"} {
		laptop.want(200, "", "GET /"+page, "")
	}
}

// openBundle opens n1's /tmp/bundle.tar.gz on the machine of the test, where no cluster runs.
func (w *world) openBundle() *world {
	raw, err := w.n1.ReadFile("/tmp/bundle.tar.gz")
	w.Must(err)
	path := w.T.TempDir() + "/bundle.tar.gz"
	w.Must(os.WriteFile(path, raw, 0o600))
	cmd := exec.CommandContext(w.Ctx, "../../bin/lab/programs/hcs", "--json", "web", "open", path)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.StdoutPipe()
	w.Must(errors.Join(err, cmd.Start()))
	w.T.Cleanup(func() { _ = cmd.Wait() })
	var link struct{ URL, Secret string }
	w.Must(json.NewDecoder(out).Decode(&link))
	jar, _ := cookiejar.New(nil)
	url, _, _ := strings.Cut(link.URL, "/login")
	laptop := &world{Trial: w.Trial, url: url, client: &http.Client{Jar: jar}}
	laptop.want(200, "", "POST /login", `{"secret":"`+link.Secret+`"}`)
	return laptop
}
