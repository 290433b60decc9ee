package tasks

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

func TestDescribeInterruption_NamesWhatTakesThePageAway(t *testing.T) {
	const file = "[web]\nlisten = 'node'\n[[node]]\nname = 'n1'\nlinks = ['10.0.0.1']\n"
	for _, c := range []struct {
		effect     session.Effect
		file, want string
	}{
		{session.Effect{Verb: "Fence", From: "n1"}, file, "n1 serves this page"},
		{session.Effect{Verb: "Fence", From: "n2"}, file, ""},
		{session.Effect{Verb: "Stop", Resource: "vip", From: "n1"}, file, "when vip is stopped"},
		{session.Effect{Verb: "Move", Resource: "vip", From: "n1", To: "n2"}, file, "until vip runs again"},
		{session.Effect{Verb: "Stop", Resource: "db", From: "n1"}, file, ""},
		{session.Effect{}, file[strings.Index(file, "[[node"):], "switches the web interface off"},
		{session.Effect{}, strings.Replace(file, "\n", "\nport = 443\n", 1), "address may change"},
		{session.Effect{}, strings.Replace(file, "'n1'", "'n9'", 1), "removes n1"},
	} {
		changes := []outline.Change{{Kind: clusterFileKind, Settings: outline.FileDiff(file, c.file)}}
		got := describeInterruption(protocol.Via{Node: "n1", Address: "10.0.0.100"}, []string{"vip"},
			[]session.Effect{c.effect}, changes)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
