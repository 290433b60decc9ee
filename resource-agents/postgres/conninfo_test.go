package postgres

import (
	"strings"
	"testing"
)

func TestConninfo_IsParsedAsByLibpq(t *testing.T) {
	for _, c := range []struct{ conninfo, value, rest string }{
		{"host=a", "", "host=a"},
		{"service=a host=b service=c", "c", "host=b"},
		{"service = 'a b'\thost=b", "a b", "host=b"},
		{`service=a\ b\\`, `a b\`, ""},
		{`password='x\' service=a' service=''`, "", `password='x\' service=a'`},
		{"krbservice=a", "", "krbservice=a"},
	} {
		value := readConninfoValue(c.conninfo, "service")
		rest := strings.TrimSpace(removeConninfoKeys(c.conninfo, "service"))
		if value != c.value || rest != c.rest {
			t.Errorf("%q: got %q and %q, want %q and %q", c.conninfo, value, rest, c.value, c.rest)
		}
	}
}

func TestFindService(t *testing.T) {
	const file = "# [a]\r\n[ab]\r\nuser=x\r\n [a] \r\nuser=y\r\n[empty]\r\n[a]\r\nuser=second\r\n[last]\r\nuser=z"
	for name, want := range map[string]string{"a": "user=y\n", "empty": "", "last": "user=z\n"} {
		if got, isFound := findService(file, name); got != want || !isFound {
			t.Errorf("%s: got %q, %v; want %q", name, got, isFound, want)
		}
	}
	if _, isFound := findService(file, "b"); isFound {
		t.Error("found a service that the file lacks")
	}
}

// A primary_conninfo from another setup names the primary. After a failover, all replicas looked for it there.
func TestConninfo_DoesNotChooseTheServer(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.params["conninfo"] = "host=" + nodeA + " hostaddr=" + nodeA
	c.form()
	c.ask(nodeA, "create table t (n int)")
	c.diverge()
	c.mustResync("")
	c.awaitMembers(nodeA, nodeB)
}
