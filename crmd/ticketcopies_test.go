package crmd

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// handlerTransport answers requests in memory.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

// replaceSnapshot publishes a snapshot.
func replaceSnapshot(snaps *snapshots, s snapshot) {
	s.next = make(chan struct{})
	if old := snaps.latest.Swap(&s); old != nil {
		close(old.next)
	}
}

func buildSnapshot(isQuorate bool, pendingFences int, members ...string) snapshot {
	s := snapshot{pendingFences: pendingFences}
	s.status.View.Quorum.Quorate = isQuorate
	for _, name := range members {
		s.status.View.Members = append(s.status.View.Members, api.Member{Name: name})
	}
	return s
}

// startMember returns a crmd that behaves as its name says.
func startMember(name string, revision int64) http.Handler {
	snaps := &snapshots{}
	replaceSnapshot(snaps, snapshot{tickets: revision - 1})
	mux := http.NewServeMux()
	switch began := time.Now(); name {
	case "older":
		return ipc.NewMux(nil)
	case "current":
		replaceSnapshot(snaps, snapshot{tickets: revision})
	case "slow":
		time.AfterFunc(2*time.Second, func() { replaceSnapshot(snaps, snapshot{tickets: revision + 1}) })
	case "restarting":
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if time.Since(began) < time.Second {
				ipc.Fail(w, errStopping)
			}
		})
	}
	mux.HandleFunc("GET "+pathTickets, snaps.serveTicketRevision)
	return mux
}

func TestTicketCopies_AwaitAMajority(t *testing.T) {
	const revision, viewChange = 7, 3 * time.Second
	quorate := func(members ...string) snapshot { return buildSnapshot(true, 0, members...) }
	for _, c := range []struct {
		name         string
		first, later snapshot // later is published at viewChange, if it has members
		wait         time.Duration
		code         int
	}{
		{name: "a single node", first: quorate("dc")},
		{name: "a silent member of three", first: quorate("dc", "current", "silent")},
		{name: "a slow member", first: quorate("dc", "slow", "silent"), wait: 2 * time.Second},
		{name: "a restarting member", first: quorate("dc", "restarting"), wait: time.Second},
		{name: "an older version", first: quorate("dc", "older")},
		{name: "a silent member of two", first: quorate("dc", "silent"), wait: dcWait, code: api.CodeTimeout},
		{name: "half of the members", first: quorate("dc", "current", "silent", "silent too"), wait: dcWait,
			code: api.CodeTimeout},
		{name: "a member is fenced", first: quorate("dc", "silent"), later: quorate("dc"), wait: viewChange},
		{name: "a member is lost", first: quorate("dc", "silent"), later: buildSnapshot(true, 1, "dc"), wait: dcWait,
			code: api.CodeTimeout},
		{name: "a member joins", first: quorate("dc", "silent"), later: quorate("dc", "silent", "current"),
			wait: viewChange},
		{name: "quorum is lost", first: quorate("dc", "silent", "silent too"), later: buildSnapshot(false, 2, "dc"),
			wait: viewChange, code: api.CodeNoQuorum},
		{name: "there is no quorum", first: buildSnapshot(false, 2, "dc")},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				snaps, members := &snapshots{}, make(map[string]*ipc.Client)
				for _, m := range append(c.first.status.View.Members, c.later.status.View.Members...) {
					members[m.Name] = ipc.NewClientOn(m.Name, handlerTransport{startMember(m.Name, revision)})
				}
				replaceSnapshot(snaps, c.first)
				if len(c.later.status.View.Members) > 0 {
					time.AfterFunc(viewChange, func() { replaceSnapshot(snaps, c.later) })
				}
				copies := ticketCopies{"dc", snaps, func(node string) *ipc.Client { return members[node] }}
				began := time.Now()
				err := copies.awaitMajority(t.Context(), revision)
				refusal := &ipc.Error{}
				if err != nil && !errors.As(err, &refusal) || refusal.Code != c.code || time.Since(began) != c.wait {
					t.Errorf("%v after %s, want code %d after %s", err, time.Since(began), c.code, c.wait)
				}
			})
		})
	}
}

func (n *testNode) writeTicket(granted string) error {
	_, err := n.cib(api.CIBRequest{Op: "modify", Section: "status", AllowCreate: true, Client: "crm_ticket",
		Input: `<status><tickets><ticket_state id="T" granted="` + granted + `"/></tickets></status>`})
	return err
}

func TestCluster_AcknowledgedTicketIsOnAnotherNode(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	for i := range 20 {
		granted := []string{"true", "false"}[i%2]
		if err := c.node("n1").writeTicket(granted); err != nil {
			t.Fatal(err)
		}
		ticket := c.node("n2").d.snaps.doc().Child("status").Child("tickets").Find("ticket_state", "T")
		if ticket.Get("granted") != granted {
			t.Fatalf("write %d of granted=%s was acknowledged, and n2 has %q", i, granted, ticket.Get("granted"))
		}
	}
}

// A repeated write changes nothing on the DC, but is no safer than the first.
func TestCluster_TicketWriteWaitsForTheFenceOfALostNode(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.schedule = planner.Schedule
	c.up()
	dc := c.node("n1")
	if _, err := dc.cib(api.CIBRequest{Op: "replace", Section: "resources", Client: "test",
		Input: `<resources><primitive id="power" class="stonith" type="fence_dummy"/></resources>`}); err != nil {
		t.Fatal(err)
	}
	c.together()
	fence := make(chan struct{})
	dc.mu.Lock()
	dc.shoots, dc.refuse = func() {
		select {
		case <-fence:
		case <-t.Context().Done():
		}
	}, true
	dc.mu.Unlock()
	c.node("n2").kill()
	c.views("n1")
	c.until("n2 is to be fenced", func() bool { s := dc.d.snaps.load(); return s.leads && s.pendingFences == 1 })
	for range 2 {
		if err := dc.writeTicket("false"); err == nil || !strings.Contains(err.Error(), "is lost if n1 fails now") {
			t.Fatalf("during the fence race: %v", err)
		}
	}
	close(fence)
	if err := dc.writeTicket("false"); err != nil {
		t.Fatalf("after the fence has failed: %v", err)
	}
}
