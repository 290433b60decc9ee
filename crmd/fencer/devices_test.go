package fencer

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

type leftActive []string

func (l leftActive) ListLeftActive() []string { return l }

func TestPush_ResendsWhatChangesWithoutANewConfiguration(t *testing.T) {
	socket, received := filepath.Join(t.TempDir(), "s"), make(chan api.FenceConfig, 1)
	listener, err := ipc.Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	fenced := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var config api.FenceConfig
		if err := json.NewDecoder(r.Body).Decode(&config); err != nil {
			t.Error(err)
		}
		received <- config
		ipc.Reply(w, nil)
	})
	log := slog.New(slog.DiscardHandler)
	var server sync.WaitGroup
	server.Go(func() { _ = ipc.Serve(t.Context(), listener, fenced, log) })
	t.Cleanup(server.Wait)
	f := New(socket, log)
	f.Node = "n2"
	defer f.Close()

	conf, err := cibxml.Parse(`<configuration><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
		<resources><primitive id="power" class="stonith" type="fence_x">
		<instance_attributes id="a"><nvpair id="a1" name="ip" value="main"/></instance_attributes>
		<instance_attributes id="b" score="1">
		<rule id="r"><expression id="e" attribute="route" operation="eq" value="b"/></rule>
		<nvpair id="b1" name="ip" value="backup"/></instance_attributes></primitive></resources></configuration>`)
	if err != nil {
		t.Fatal(err)
	}
	var last pushed
	for i, step := range []struct{ route, want string }{{"a", "main"}, {"a", ""}, {"c", ""}, {"b", "backup"}} {
		status, err := cibxml.Parse(`<status><node_state uname="n2"><transient_attributes><instance_attributes>
			<nvpair name="route" value="` + step.route + `"/></instance_attributes></transient_attributes>
			</node_state></status>`)
		if err != nil {
			t.Fatal(err)
		}
		doc := cibxml.New("cib", "num_updates", strconv.Itoa(i)).Append(conf, status)
		if last, err = f.push(t.Context(), last, doc, nil); err != nil {
			t.Fatal(err)
		}
		got := ""
		if len(received) > 0 {
			got = (<-received).Devices[0].Params["ip"]
		}
		if got != step.want {
			t.Errorf("step %d sent %q, want %q", i, got, step.want)
		}
	}
	doc := cibxml.New("cib").Append(conf)
	for _, nodes := range [][]string{{"n1"}, nil} {
		f.Shutdowns = leftActive(nodes)
		if last, err = f.push(t.Context(), last, doc, nil); err != nil {
			t.Fatal(err)
		}
		if len(received) == 0 || !slices.Equal((<-received).LeftActive, nodes) {
			t.Errorf("fenced was not told that %q have left resources running", nodes)
		}
	}
}
