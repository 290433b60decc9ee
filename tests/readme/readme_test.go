package readme

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

// run is a list of pages whose commands are typed one after the other on the same machines. The service answers at the
// end of each page.
type run struct {
	name  string
	nodes int
	// needs is a file of this machine without which the run is skipped; files are put on n1 before it, and what an old
	// cluster has left running there is started.
	needs string
	files map[string]string
	left  []string
	pages []string
}

var runs = []run{
	{"three nodes", 3, "", nil, nil, []string{"README.md", "docs/timeouts.md", "docs/monitoring.md", "docs/throttle.md", "docs/fencing.md", "docs/compatibility.md",
		"docs/security.md", "docs/upgrade.md", "docs/certificates.md", "docs/history.md", "docs/recovery.md"}},
	{"everyday work", 3, "", nil, nil, []string{"README.md", "docs/agents.md", "docs/resources.md",
		"docs/troubleshooting.md", "docs/operations.md"}},
	{"database", 3, "/usr/lib/postgresql", nil, nil, []string{"README.md", "docs/databases.md"}},
	{"recovery of two nodes", 2, "", nil, nil, []string{"README.md", "docs/recovery.md"}},
	{"two nodes", 2, "/usr/lib/ocf/resource.d/heartbeat/anything", map[string]string{
		"testdata/corosync.conf": "/etc/corosync/corosync.conf", "testdata/cib.xml": "/var/lib/pacemaker/cib/cib.xml",
	}, []string{
		agent + "vip OCF_RESKEY_ip=10.77.0.200 OCF_RESKEY_cidr_netmask=24 $OCF_ROOT/resource.d/heartbeat/IPaddr2 start",
		agent + "site OCF_RESKEY_binfile=/usr/sbin/holdfast-hello OCF_RESKEY_cmdline_options=10.77.0.200:80 $OCF_ROOT/resource.d/heartbeat/anything start",
	}, []string{"docs/from-pacemaker.md", "docs/two-nodes.md"}},
}

// agent is what an agent of a resource gets, whose name follows.
const agent = "export OCF_ROOT=/usr/lib/ocf; OCF_RESOURCE_INSTANCE="

func TestREADME_EveryStepWorks(t *testing.T) {
	t.Parallel()
	followPages(t, run{nodes: 3, pages: []string{"README.md"}})
}

func TestPages_EveryStepWorks(t *testing.T) {
	for _, r := range runs {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			followPages(t, r)
		})
	}
}

func followPages(t *testing.T, r run) {
	if why := room.Missing(); why != "" {
		t.Skipf("no lab on this machine: %s", why)
	}
	software, err := holdfast.Software()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(r.needs); r.needs != "" && err != nil {
		t.Skipf("%s is not installed", r.needs)
	}
	c := lab.Start(t, lab.Options{Nodes: r.nodes, Software: software})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	d := desk{t: t, c: c, net: strings.TrimSuffix(c.Node("n1").Addr(0).String(), "1")}
	for from, to := range r.files {
		raw, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Node("n1").WriteFile(to, []byte(d.here(string(raw))), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, start := range r.left {
		if err := d.command(step{line: "n1# " + start}); err != nil {
			t.Fatal(err)
		}
	}
	left := d.server()
	for i, page := range r.pages {
		d.follow(page)
		if now := d.server(); i == 0 && left != 0 && now != left {
			t.Errorf("%s: the service on n1 has process %d and not %d any more: it did not keep running", page, now, left)
		}
	}
}

// desk is the prompt of the play room.
type desk struct {
	t *testing.T
	c *lab.Cluster
	// net is the beginning of the machines' addresses, which stands for that of the pages.
	net         string
	token, hash string
}

// playNet is the beginning of the addresses in the play room.
const playNet = "10.77.0."

func (d *desk) here(text string) string { return strings.ReplaceAll(text, playNet, d.net) }

var (
	printed = regexp.MustCompile(`--token (\S+) --ca-hash (\S+)`)
	onNode  = regexp.MustCompile(`^(n[1-3])# (.*)$`)
)

// follow types what a page says.
func (d *desk) follow(page string) {
	d.t.Helper()
	list, err := blocks(page)
	if err != nil {
		d.t.Fatal(err)
	}
	began, steps := time.Now(), 0
	for _, b := range list {
		if b.info != "console" {
			continue
		}
		todo := b.listSteps()
		if len(d.c.Nodes()) == 2 {
			todo = adaptToTwoNodes(todo)
		}
		for _, s := range todo {
			steps++
			if order, ok := strings.CutPrefix(s.line, "lab> "); ok {
				err = d.order(strings.Fields(order))
			} else {
				err = d.command(s)
			}
			if err != nil {
				d.t.Fatalf("%s: %s: %v", s.at, s.line, err)
			}
		}
	}
	if steps == 0 {
		d.t.Fatalf("%s has no steps", page)
	}
	err = holdfast.Poll(d.t.Context(), "the service answers at the end of "+page, 2*time.Minute, d.answers)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Logf("%s: %d steps in %v", page, steps, time.Since(began).Round(time.Second))
}

// command runs a line for a machine.
func (d *desk) command(s step) error {
	m := onNode.FindStringSubmatch(s.line)
	if m == nil {
		return fmt.Errorf("this is neither for a machine nor for the lab")
	}
	command := strings.NewReplacer("TOKEN", d.token, "HASH", d.hash).Replace(d.here(m[2]))
	command = replaceMissingPython(d.t, command)
	r, err := d.c.Node(m[1]).Run(d.t.Context(), "sh", "-c", command)
	if err != nil || r.Code != 0 {
		return fmt.Errorf("%v, status %d\n%s%s", err, r.Code, r.Stdout, r.Stderr)
	}
	d.t.Logf("%s\n%s", s.line, r.Stdout)
	if missing := s.findMissingColumns(r.Stdout); len(missing) > 0 {
		return fmt.Errorf("the page shows the columns %v, which the output lacks", missing)
	}
	if p := printed.FindStringSubmatch(r.Stdout); p != nil {
		d.token, d.hash = p[1], p[2]
	}
	return nil
}

var pythonServer = regexp.MustCompile(`python3 -m http.server -b (\S+) -d \S+ (\d+)`)

// replaceMissingPython lets the lab's web server stand in for Python's, which `make test` does not install.
func replaceMissingPython(t *testing.T, command string) string {
	if _, err := os.Stat("/usr/bin/python3"); err == nil || !pythonServer.MatchString(command) {
		return command
	}
	testtier.SkipPart(t, "python3", "python3 is not installed")
	return pythonServer.ReplaceAllString(command, "holdfast-hello $1:$2")
}

// server is the process of the service on n1, 0 if it is not there.
func (d *desk) server() int {
	list, err := d.c.Node("n1").Processes()
	if err != nil {
		d.t.Fatal(err)
	}
	for _, p := range list {
		if p.Name == "holdfast-hello" {
			return p.PID
		}
	}
	return 0
}

// answers reports whether the web server answers on the cluster's address.
func (d *desk) answers(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+d.c.Net.Float(0).String(), nil)
	if err != nil {
		return false, err
	}
	req.Close = true
	r, err := http.DefaultClient.Do(req)
	if err != nil {
		return false, err
	}
	defer r.Body.Close()
	_, err = io.Copy(io.Discard, r.Body)
	return r.StatusCode == http.StatusOK, err
}
