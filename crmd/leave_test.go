package crmd

import (
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

func TestLeave_ARepeatedShutdownWarnsOfNothing(t *testing.T) {
	t.Parallel()
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	accept := func(w http.ResponseWriter, _ *http.Request) { ipc.Reply(w, nil) }
	corosyncd := &http.Server{Handler: http.HandlerFunc(accept)}
	go corosyncd.Serve(listener) // until Close
	var log strings.Builder
	d := departure{corosync: ipc.NewClient(socket), log: slog.New(slog.NewTextHandler(&log, nil))}
	defer d.corosync.Close()

	d.goodbye(t.Context())
	corosyncd.Close()
	if d.goodbye(t.Context()); log.Len() > 0 {
		t.Errorf("the node has left cleanly, but crmd logs: %s", &log)
	}
}

// The DC runs the primary of a database and leaves. Another instance is promoted, and all that are left are told so: replicas begin
// to follow the new primary then.
func TestLeave_TheDCEndsWhatItHasBegun(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.schedule = planner.Schedule
	c.up()
	n1 := c.node("n1")
	n1.setOption("stonith-enabled", "false")
	for _, x := range [][2]string{
		{"resources", `<resources><clone id="c"><meta_attributes id="cm"><nvpair id="cm-n" name="notify" value="true"/><nvpair id="cm-p" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="test" type="Journal"/></clone></resources>`},
		{"constraints", `<constraints><rsc_location id="l1" rsc="c" role="Promoted" node="n1" score="30"/><rsc_location id="l2" rsc="c" role="Promoted" node="n2" score="20"/></constraints>`},
	} {
		if _, err := n1.cib(api.CIBRequest{Op: "replace", Section: x[0], Input: x[1], Client: "test"}); err != nil {
			t.Fatal(err)
		}
	}
	told := []string{"post-promote db n1", "post-promote db n2", "post-promote db n3"}
	has := func(lines []string) bool {
		text := c.journalText()
		for _, l := range lines {
			if !strings.Contains(text, l) {
				return false
			}
		}
		return true
	}
	c.until("n1 is the primary, and n1 leads", func() bool {
		return has(append(told, "promote db n1")) && c.dc() == n1 && n1.status().State == "S_IDLE"
	})
	before := len(c.journalText())
	if err := n1.client.Call(t.Context(), "POST", api.PathShutdown, api.ShutdownRequest{}, nil); err != nil {
		t.Fatal(err)
	}
	c.until("n1 says goodbye", func() bool { n1.mu.Lock(); defer n1.mu.Unlock(); return n1.left })
	since := c.journalText()[before:]
	for _, want := range []string{", stop db n1", ", promote db n2", told[1], told[2]} {
		if !strings.Contains(since, want) {
			t.Errorf("when the DC has left, this was not done: %s\n%s", want, since)
		}
	}
}
