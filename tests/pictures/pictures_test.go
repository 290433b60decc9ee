package main

import (
	"encoding/xml"
	"fmt"
	"strings"
	"testing"
	"time"
)

func wantSVG(t *testing.T, picture string, parts ...string) {
	t.Helper()
	if err := xml.Unmarshal([]byte(picture), new(struct{})); err != nil {
		t.Errorf("invalid XML: %v", err)
	}
	for _, part := range parts {
		if !strings.Contains(picture, part) {
			t.Errorf("no %q in:\n%s", part, picture)
		}
	}
}

func TestChart_ScalesTheBarsToTheLongest(t *testing.T) {
	output := ""
	for _, row := range chartRows {
		if _, err := drawChart(strings.NewReader(output)); err == nil || !strings.Contains(err.Error(), row.name) {
			t.Errorf("without %s: %v", row.name, err)
		}
		output += fmt.Sprintf(`{"name":%q,"median":1000,"peer":{"median":4000}}`+"\n", row.name)
	}
	picture, err := drawChart(strings.NewReader(output))
	if err != nil {
		t.Fatal(err)
	}
	wantSVG(t, picture, `width="100" `, `width="400" `, "Holdfast 1.0 s", "Pacemaker 4.0 s")
}

func TestRecording_RevealsEachLineAtItsTime(t *testing.T) {
	var now time.Time
	tick := func() time.Time { now = now.Add(5 * time.Second); return now }
	lines, err := record(strings.NewReader("first\na <b> & c\n"), tick)
	if err != nil {
		t.Fatal(err)
	}
	wantSVG(t, drawRecording(lines), "a &lt;b&gt; &amp; c", "reveal 20.00s",
		"reveal{0.00%{transform:translateY(-16px)}25.00%{transform:translateY(0px)}}")
}
