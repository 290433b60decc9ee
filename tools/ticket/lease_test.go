package ticket

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// runAgainstCRM runs crm_ticket against a crmd that has the granted ticket T, and drops the connection of its first
// write. It returns the exit status and the writes.
func runAgainstCRM(t *testing.T, boothConfig, args string) (int, []string) {
	dir, err := os.MkdirTemp("", "ticket") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	dirs := paths.Dirs{Run: dir}
	if err := os.WriteFile(filepath.Join(dir, "booth.conf"), []byte(boothConfig), 0o644); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("unix", dirs.Socket("crmd"))
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var writes []string
	server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request api.CIBRequest
		if json.NewDecoder(r.Body).Decode(&request) != nil || request.Op == "query" {
			ipc.Reply(w, api.CIBReply{Version: "0.1.0",
				XML: `<cib><status><tickets><ticket_state id="T" granted="true"/></tickets></status></cib>`})
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if writes = append(writes, request.Input); len(writes) == 1 {
			panic(http.ErrAbortHandler)
		}
		ipc.Reply(w, api.CIBReply{Version: "0.1.1"})
	})}
	go server.Serve(listener)
	defer server.Close()
	getenv := func(name string) string { return map[string]string{"HOLDFAST_BOOTH_DIR": dir}[name] }
	code := run(t.Context(), &cli.Env{Name: "crm_ticket", Args: strings.Fields(args), Stdout: io.Discard,
		Stderr: io.Discard, Getenv: getenv, Dirs: dirs})
	mu.Lock()
	defer mu.Unlock()
	return code, writes
}

func TestBoothsRevocation_IsRetriedAndDescribed(t *testing.T) {
	for config, want := range map[string]string{
		"site = 10.77.0.1\nticket = T":           `mode="automatic" site="10.77.0.1" local="false"`,
		"ticket = T\nmode = manual":              `mode="manual" site=""`,
		"site = 10.77.0.1\nticket = another-one": `mode="" site=""`,
	} {
		code, writes := runAgainstCRM(t, config, "-t T -r --force -S owner -v1102844285 -S expires -v1000 -S term -v1")
		if code != 0 || len(writes) < 2 || !strings.Contains(writes[1], `granted="false"`) ||
			!strings.Contains(writes[1], want) {
			t.Errorf("exit status %d, writes %q; want a second write with %s", code, writes, want)
		}
	}
}

func TestSetAttribute_DoesNotRepeatAGrantThatMayBeStale(t *testing.T) {
	if _, writes := runAgainstCRM(t, "", "-t T -S color -v red"); len(writes) != 1 ||
		writes[0] != `<tickets><ticket_state id="T" color="red"/></tickets>` {
		t.Errorf("writes: %q", writes)
	}
}

func TestDeleteAttribute_DoesNotUndoARenewalOrARevocation(t *testing.T) {
	old := cibxml.New("ticket_state", "id", "T", "granted", "true", "expires", "1600", "color", "red")
	write := (&call{ticket: "T", remove: []string{"color"}}).buildWrite(old, time.Now())
	for current, want := range map[*cibxml.Element]int{
		old:                              api.CodeOK,
		old.WithAttr("granted", "false"): api.CodeNoSuchObject,
		old.WithAttr("expires", "1900"):  api.CodeNoSuchObject,
	} {
		doc := cibxml.New("cib").Append(cibxml.New("status").Append(cibxml.New("tickets").Append(current)))
		if _, err := cib.Apply(doc, write); cli.ExitCode(err) != want {
			t.Errorf("%s: %v, want exit status %d", current, err, want)
		}
	}
}
