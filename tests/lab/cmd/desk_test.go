package main

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

func TestMain(m *testing.M) {
	if os.Getenv(playEnv) != "" {
		main()
	}
	holdfast.Main(m.Run)
}

// TestDesk_DoesWhatItsHelpSays types at the prompt of a room without a cluster, as `make play` opens it.
func TestDesk_DoesWhatItsHelpSays(t *testing.T) {
	software, err := holdfast.Software()
	if err != nil {
		t.Fatal(err)
	}
	c := lab.Start(t, lab.Options{Nodes: 3, Links: 2, Software: software})
	if err := c.PowerOnAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	d := desk{c: c, out: &out}
	hears := "ping -c3 -i0.2 -W1 "
	for _, step := range []struct {
		typed string
		says  string // part of what is printed, or of the error
		fails bool
	}{
		{"status", "n3 " + c.Node("n3").Addr(0).String() + ": inside", false},
		{"help", "partition", false},
		{"n1# " + hears + "n2", " 0% packet loss", false},
		{"partition n1,n3 n2", "", false},
		{"n1# " + hears + "n2", "exit status 1", true},
		{"n1# " + hears + c.Node("n2").Addr(1).String(), "exit status 1", true},
		{"n1# " + hears + "n3", " 0% packet loss", false},
		{"heal", "", false},
		{"deafen n1 n2", "", false},
		{"n2# " + hears + c.Node("n1").Addr(1).String(), "exit status 1", true},
		{"heal", "", false},
		{"n1# " + hears + "n2", " 0% packet loss", false},
		{"pull n1 1", "", false},
		{"n1# cat /sys/class/net/eth1/carrier", "0\n", false},
		{"plug n1 1", "", false},
		{"n1# cat /sys/class/net/eth1/carrier", "1\n", false},
		{"pull n1 2", "there is no link 2", true},
		{"console n1", "no daemon of n1 has written anything", true},
		{"n1# mkdir -p /var/lib/holdfast; echo started >/var/lib/holdfast/node.log", "", false},
		{"console n1", "started", false},
		{"n1# sleep 1000 >/dev/null 2>&1 & true", "", false},
		{"kill n1 sleep", "", false},
		{"kill n1 crmd", "there is no process crmd on n1", true},
		{"freeze n1 n2", "", false},
		{"thaw n1 n2", "", false},
		{"exec n1 hostname", "n1\n", false},
		{"off n1 n2", "", false},
		{"status", "n2 " + c.Node("n2").Addr(0).String() + ": off", false},
		{"off n1", "n1 is off already", true},
		{"freeze n1", "n1 is off already", true},
		{"kill n1 sleep", "n1 is off", true},
		{"on n1 n2", "", false},
		{"lab> on n1", "", false},
		{"lab> n1# hostname", "n1\n", false},
		{"overlaps", "nothing ran in more places", false},
		{"on n9", "there is no node n9; there are n1, n2, n3", true},
		{"heal n1", "usage: heal", true},
		{"pull", "usage: pull NODE [LINK]", true},
		{"dance", "there is no command", true},
	} {
		out.Reset()
		err := d.do(t.Context(), strings.Fields(step.typed))
		said := out.String()
		if err != nil {
			said += err.Error()
		}
		if (err != nil) != step.fails || !strings.Contains(said, step.says) {
			t.Errorf("%s: says %q (error: %v), want %q (error: %v)", step.typed, said, err != nil, step.says, step.fails)
		}
	}
}
