package upgrade

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// settings are one of each kind of thing that a cluster stores.
const settings = `
	hcs resource create p ocf:lab:journal promotable
	hcs constraint location j1 prefers n2=50
	hcs constraint order web then j2
	hcs constraint colocation add j1 with web -- -100
	hcs constraint ticket add T1 j2 loss-policy=stop
	crm_ticket --ticket T1 --grant --force
	hcs property set cluster-recheck-interval=10min
	hcs acl role create readers read xpath /cib
	hcs acl user create ann readers
	hcs property set enable-acl=true
	hcs node attribute n2 rack=7
	crm_resource --ban -r j2 -N n2
	hcs alert create path=/bin/true id=told
	hcs tag create both j1 j2
	crm_resource -r j1 --fail -N n2
	hcs node standby n2
	hcs cluster token >/dev/null`

// kept is what a node shows of what it has stored, by what it is.
func (w *world) kept(n *lab.Node) map[string]string {
	w.T.Helper()
	return map[string]string{
		"configuration": w.sh(n, "cibadmin -Q -o configuration"),
		"cluster file":  w.sh(n, "cat /etc/holdfast/cluster.toml"),
		"keys":          w.sh(n, "cd /etc/holdfast && sha256sum gossip.key pki/*"),
		"members":       w.sh(n, "crm_node -l"),
		"join tokens":   w.sh(n, "hcs cluster token --list --json"),
	}
}

// events are the identities of what a node remembers.
func (w *world) events(n *lab.Node) (list []string) {
	w.T.Helper()
	for _, command := range []string{"hcs incidents --json", "hcs stonith history --json"} {
		var all []struct {
			ID     string
			Target string
			Action string
			State  string
		}
		if err := json.Unmarshal([]byte(w.sh(n, command)), &all); err != nil {
			w.T.Fatalf("%s: %v", command, err)
		}
		for _, e := range all {
			if e.Target != "" {
				e.ID += " " + e.Action + " " + e.Target + " " + e.State
			}
			list = append(list, e.ID)
		}
	}
	return list
}

// memory is what the nodes of a cluster show of what they have stored, by their names.
type memory struct {
	Kept   map[string]map[string]string
	Events map[string][]string
}

func (w *world) remember() memory {
	w.T.Helper()
	m := memory{map[string]map[string]string{}, map[string][]string{}}
	for _, n := range w.Nodes() {
		m.Kept[n.Name], m.Events[n.Name] = w.kept(n), w.events(n)
	}
	return m
}

// opens starts the present version on what is stored, and proves that everything is there and works.
func (w *world) opens(was memory) {
	w.T.Helper()
	for _, n := range w.Nodes() {
		w.Must(holdfast.Install(w.Ctx, n, holdfast.Present))
	}
	for _, n := range w.Nodes() {
		w.sh(n, "hcs cluster start")
	}
	w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
	w.runs("vip", "site", "j1", "all", "p")
	now := w.remember()
	for _, n := range w.Names() {
		for what, text := range was.Kept[n] {
			if now.Kept[n][what] != text {
				w.T.Errorf("%s: the %s was\n%s\nand is\n%s", n, what, text, now.Kept[n][what])
			}
		}
		for _, e := range was.Events[n] {
			if !slices.Contains(now.Events[n], e) {
				w.T.Errorf("%s has forgotten %s", n, e)
			}
		}
	}
	w.Once()
}

// What a baseline has stored, the present one opens whole: after an orderly stop, and after a power cut of all nodes.
func TestStored_EverythingIsThere(t *testing.T) { forEachBaseline(t, testStoredState) }

func testStoredState(t *testing.T, baseline string) {
	for _, c := range []struct {
		name  string
		nodes int
		stop  func(w *world)
	}{
		{"three nodes, stopped", 3, func(w *world) {
			w.sh(w.Node("n1"), "hcs cluster stop --all --yes") // it waits only for its own node
			for _, n := range w.Nodes() {
				w.sh(n, "flock --timeout 60 /run/holdfast/node.lock true")
			}
		}},
		{"two nodes, power cut", 2, func(w *world) {
			for _, n := range w.Nodes() {
				w.Must(n.PowerOff())
			}
			w.Must(w.Cluster.Cluster.PowerOnAll(w.Ctx))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := form(t, baseline, c.nodes)
			w.service()
			victim := w.Nodes()[c.nodes-1]
			w.Must(victim.PowerOff())
			w.Until("the lost node is fenced and on again", powered(victim))
			w.join(victim)
			w.sh(w.Node("n1"), settings)
			w.Idle()
			const listTokens = "hcs cluster token --list --json" // a token is the last write of the settings
			for _, n := range w.Nodes() {
				w.Until(n.Name+" has applied every write", func(context.Context) (bool, error) {
					return w.sh(n, listTokens) == w.sh(w.Node("n1"), listTokens), nil
				})
			}
			was := w.remember()
			if len(was.Events["n1"]) < 5 {
				t.Fatalf("n1 remembers only %v", was.Events["n1"])
			}
			c.stop(w)
			if dir := os.Getenv("HOLDFAST_STORE"); dir != "" && c.nodes == 2 && baseline == baselines[0] {
				w.store(dir, was)
			}
			w.opens(was)
		})
	}
}

// stored are the directories in which a node keeps what outlives it.
const stored = "etc/holdfast var/lib/holdfast"

// store writes what the nodes have stored to a directory, for TestTestdata.
func (w *world) store(dir string, was memory) {
	w.T.Helper()
	for _, kept := range was.Kept {
		delete(kept, "join tokens") // they expire
	}
	raw, err := json.MarshalIndent(was, "", " ")
	w.Must(err)
	w.Must(os.WriteFile(filepath.Join(dir, "memory.json"), append(raw, '\n'), 0o644))
	for _, n := range w.Nodes() {
		w.sh(n, "tar -C / --exclude=node.log --exclude=lock -czf /run/stored "+stored)
		raw, err := n.ReadFile("/run/stored")
		w.Must(err)
		w.Must(os.WriteFile(filepath.Join(dir, n.Name+".tar.gz"), raw, 0o644))
	}
}

// testdata holds what two nodes of the first version had stored when their power was cut, with keys that were made for it:
// HOLDFAST_STORE=testdata make upgrade writes it.
func TestTestdata_OpensWhole(t *testing.T) {
	software, err := holdfast.Versions(holdfast.Present, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := machines(t, 2, 0, software)
	raw, err := os.ReadFile("testdata/memory.json")
	w.Must(err)
	var was memory
	w.Must(json.Unmarshal(raw, &was))
	if file := was.Kept["n1"]["cluster file"]; !strings.Contains(file, w.Node("n1").Addr(0).String()) {
		t.Fatalf("the lab's nodes have other addresses than those that are stored:\n%s", file)
	}
	for _, n := range w.Nodes() {
		raw, err := os.ReadFile("testdata/" + n.Name + ".tar.gz")
		w.Must(err)
		w.Must(n.WriteFile("/run/stored", raw, 0o600))
		w.sh(n, "tar -C / -xzf /run/stored")
	}
	w.advanceIncidents(time.Now())
	w.opens(was)
}

// timestamp matches a JSON value that is a Unix time in milliseconds.
var timestamp = regexp.MustCompile(`":\d{13}\b`)

// advanceIncidents shifts the times in the stored incidents so that the oldest is an hour before now. crmd would
// otherwise delete them once testdata is older than the retention period. Only digits change, so the format stays.
func (w *world) advanceIncidents(now time.Time) {
	w.T.Helper()
	const list = "ls /var/lib/holdfast/crmd/incidents/*.json"
	const layout = "20060102-150405" // the prefix of an incident's file name
	oldest, err := time.Parse(layout, filepath.Base(strings.Fields(w.sh(w.Node("n1"), list))[0])[:len(layout)])
	w.Must(err)
	shift := now.Add(-time.Hour).Sub(oldest).Milliseconds()
	for _, n := range w.Nodes() {
		for file := range strings.FieldsSeq(w.sh(n, list)) {
			raw, err := n.ReadFile(file)
			w.Must(err)
			w.Must(n.WriteFile(file, timestamp.ReplaceAllFunc(raw, func(match []byte) []byte {
				at, err := strconv.ParseInt(string(match[len(`":`):]), 10, 64)
				w.Must(err)
				return strconv.AppendInt([]byte(`":`), at+shift, 10)
			}), 0o640))
		}
	}
}
