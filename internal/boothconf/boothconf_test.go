package boothconf

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const example = `# two sites
site = "10.77.0.1" # Berlin
site=10.77.0.2
arbitrator = arbiter.example
ticket = "__defaults__"
  expire = 120
  acquire-after = 30
  mode = MANUAL
ticket = 'a'
  timeout = 500ms
# about b
ticket = b
  mode = automatic
  acquire-after = 60
port = 9930
`

func parseExample(t *testing.T) *Config {
	c, err := Parse(example)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The inheritance and the ids are those that boothd 1.0-283 shows.
func TestParse(t *testing.T) {
	c := parseExample(t)
	want := []Ticket{
		{Name: "a", Manual: true, Expire: 2 * time.Minute, Timeout: 500 * time.Millisecond, Retries: 10},
		{Name: "b", Expire: 2 * time.Minute, AcquireAfter: time.Minute, Timeout: 5 * time.Second, Retries: 10},
	}
	if diff := cmp.Diff(want, c.Tickets); diff != "" || c.String() != example {
		t.Errorf("%s\n%s", diff, c)
	}
	for owner, want := range map[int64]string{1102844285: "10.77.0.1", 1488273607: "10.77.0.2", 0: ""} {
		if got := c.FindSite(owner); got != want {
			t.Errorf("owner %d is %q, want %q", owner, got, want)
		}
	}
}

func TestParse_NamesTheInvalidLine(t *testing.T) {
	for _, line := range []string{"site", "site =", `site = "a`, `site = "a" b`, "= a", "expire = 1m", "retries = 2"} {
		if _, err := Parse("ticket = a\n" + line); err == nil || !strings.HasPrefix(err.Error(), "line 2: invalid") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestRemoveTicket_KeepsCommentsAndGlobalSettings(t *testing.T) {
	for name, gone := range map[string]string{
		"a": "ticket = 'a'\n  timeout = 500ms\n",
		"b": "ticket = b\n  mode = automatic\n  acquire-after = 60\n",
	} {
		c, err := parseExample(t).RemoveTicket(name)
		if err != nil || c.String() != strings.Replace(example, gone, "", 1) {
			t.Errorf("without %s (%v):\n%s", name, err, c)
		}
	}
}

func TestAddTicket_RefusesWhatWouldBreakBoothd(t *testing.T) {
	for _, o := range []Option{
		{"site", "10.0.0.9"}, {"weights", "1\nsite = 10.0.0.9"}, {"#x", "1"}, {"expire", ""}, {"expire", "0"},
		{"expire", "10"}, {"mode", "both"}, {"renewal-freq", "120"},
	} {
		options := []Option{{"mode", "automatic"}, o}
		if _, err := parseExample(t).AddTicket("c", options, true); err == nil {
			t.Errorf("%q is accepted", o)
		}
	}
}

func TestDir_TouchesOnlyTheFilesOfTheName(t *testing.T) {
	d := Dir(t.TempDir())
	other := t.TempDir() + "/secret"
	if err := os.WriteFile(other, []byte("not booth's key"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, f := range []Files{{Name: "../a"}, {Name: ""}, {Name: "a", Config: "site", Key: []byte("12345678")}} {
		err := d.Write(f)
		if written, _ := os.ReadDir(string(d)); err == nil || len(written) > 0 {
			t.Errorf("%+v: error %v, files %v", f, err, written)
		}
	}
	for authFile, want := range map[string]string{other: "", d.KeyPath("a"): "12345678"} {
		if err := d.Write(Files{"a", "authfile = " + authFile, []byte("12345678")}); err != nil {
			t.Fatal(err)
		}
		if f, err := d.Read("a"); err != nil || string(f.Key) != want {
			t.Errorf("with authfile %s, the key is %q (%v)", authFile, f.Key, err)
		}
	}
}
