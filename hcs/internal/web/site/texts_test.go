package site

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

func TestSplitAdvice_FindsWholeCommandsOnly(t *testing.T) {
	for advice, want := range map[string]string{
		"see hcs stonith history; if n1 is off: hcs stonith confirm n1": "/fencing [stonith|confirm|n1]",
		"After fixing the cause: hcs resource cleanup db --node n2.":    "[resource|cleanup|db|--node|n2]",
		"hcs resource cleanup db lets it come back to n1.":              "[resource|cleanup|db]",
		`hcs stonith update pdu pcmk_host_map="n1:1;n2:2"; otherwise`:   "[stonith|update|pdu|pcmk_host_map=n1:1;n2:2]",
		"hcs resource enable a b. Then wait (hcs doctor), and look":     "[resource|enable|a|b] /what-if",
		"hcs resource defaults maintenance=":                            "[resource|defaults|maintenance=]",
		"correct the device: hcs stonith update DEVICE":                 "/fencing",
		"why: hcs explain n1; run there: hcs cluster start":             "/explain/n1",
		"Move the services away (hcs node standby NODE)":                "",
		"hcs resource delete db --force":                                "",
		"hcs resource update db password=(secret)":                      "",
		"use `hcs stonith confirm n1` now":                              "[stonith|confirm|n1]",
		"run hcs on a node":                                             "",
	} {
		var offers []string
		text := ""
		for _, f := range splitAdvice(advice) {
			if text += f.Text; f.Args != nil {
				offers = append(offers, "["+strings.Join(f.Args, "|")+"]")
			} else if f.Page != "" {
				offers = append(offers, f.Page)
			}
		}
		if got := strings.Join(offers, " "); got != want || text != advice {
			t.Errorf("%s\n got %s in %s\nwant %s", advice, got, text, want)
		}
	}
}

func TestDescribeNote_HasNoRawScores(t *testing.T) {
	for _, c := range [][3]string{
		{"score", "n2: 100 (a), -INFINITY (in a group (g) with vip)", "db cannot run on n2 (in a group (g) with vip)."},
		{"score", "n2: 100 (a), -30 (b)", "db prefers n2 (a: +100; b: -30)."},
		{"score", "may not run on any node: no ticket", "db may not run on any node: no ticket."},
		{"place", "goes to n3: its score there is INFINITY, the best (n1 0)",
			"db goes to n3, the node that it prefers most."},
		{"place", "stays on n3: its score there is 0, as on n1, and it runs there",
			"db stays on n3: it ranks the same on n1, and it runs there."},
		{"action", "Move from n3 to n2", "db: Move from n3 to n2."},
	} {
		if got := describeNote(api.Note{Subject: "db", Stage: c[0], Why: c[1]}); got != c[2] {
			t.Errorf("got %q, want %q", got, c[2])
		}
	}
	got := describeScore("db", forecast.NodeScore{Node: "n3", Reasons: []string{"INFINITY: a move", "1: b"}})
	if want := "db is pinned to n3 (a move)."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDrawTimeline_LabelsARoundAxisAboveThePeak(t *testing.T) {
	samples := []protocol.Sample{{At: 11_000, HeartbeatDelay: 58}, {At: 12_000}, {At: 19_000, HeartbeatDelay: 3}}
	vitals := protocol.Vitals{Nodes: []protocol.NodeVitals{{Node: "n1", Samples: samples}}}
	c := drawTimeline(10_000, 20_000, nil, vitals).Charts[3]
	if got, want := fmt.Sprint(c.Axis, c.Lines[0].Path), "[100 ms 50 ms 0 ms]M1.0 58L2.0 0M9.0 3"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
