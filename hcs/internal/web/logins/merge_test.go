package logins

import (
	"os"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

var start = time.Date(2026, 1, 14, 10, 0, 0, 0, time.UTC)

func matchAll(protocol.Login) bool { return true }

func send(t *testing.T, now time.Time, from, to *Store) bool {
	t.Helper()
	changed, err := to.Merge(now, from.Export(now))
	if err != nil {
		t.Fatal(err)
	}
	return changed
}

// shareLink returns two nodes that know one link.
func shareLink(t *testing.T) (n1, n2 *Store, link string) {
	n1, n2 = &Store{}, &Store{}
	grant, err := n1.Create(start, protocol.Login{Kind: protocol.Link, AuditUID: "1000"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	send(t, start, n1, n2)
	return n1, n2, grant.Secret
}

func TestMerge_SpreadsASessionAndItsRevocation(t *testing.T) {
	n1, n2, link := shareLink(t)
	session, _ := n1.Redeem(start, link)
	send(t, start, n2, n1)
	send(t, start, n1, n2)
	if login, err := n2.Find(start, session.Secret); err != nil || login.AuditUID != "" {
		t.Errorf("the session on the other node: %+v, %v", login, err)
	}
	if _, err := n2.Redeem(start, link); err == nil {
		t.Error("the link works again on the other node")
	}
	if _, err := n2.Revoke(start, matchAll); err != nil {
		t.Fatal(err)
	}
	send(t, start, n1, n2) // n1 was down, and returns with the session
	send(t, start, n2, n1)
	for _, n := range []*Store{n1, n2} {
		if _, err := n.Find(start, session.Secret); err == nil || len(n.List(start, matchAll)) > 0 {
			t.Error("the revoked session is valid")
		}
	}
	if send(t, start, n1, n2) || send(t, start, n2, n1) {
		t.Error("the exchange does not end")
	}
	if got := string(n1.Export(start.Add(time.Hour))); got != "[]" {
		t.Errorf("the tombstone outlives the session: %s", got)
	}
}

func TestMerge_RevokesALinkThatWasOpenedTwice(t *testing.T) {
	n1, n2, link := shareLink(t)
	first, _ := n1.Redeem(start, link)
	second, _ := n2.Redeem(start, link)
	send(t, start, n1, n2)
	send(t, start, n2, n1)
	_, err1 := n1.Find(start, first.Secret)
	if _, err2 := n2.Find(start, second.Secret); err1 == nil || err2 == nil {
		t.Errorf("a session is left: %v, %v", err1, err2)
	}
}

func TestMerge_RevokesTheSessionOfARevokedLink(t *testing.T) {
	n1, n2, link := shareLink(t)
	session, _ := n1.Redeem(start, link)
	if _, err := n2.Revoke(start, matchAll); err != nil {
		t.Fatal(err)
	}
	later := start.Add(2 * LinkLifetime)
	send(t, later, n2, n1)
	if _, err := n1.Find(later, session.Secret); err == nil {
		t.Error("the session is valid")
	}
}

func TestTicket_WorksOnceOnItsNode(t *testing.T) {
	n1, n2, link := shareLink(t)
	session, _ := n1.Redeem(start, link)
	send(t, start, n1, n2)
	ticket := SealTicket(session.ID, session.Secret, "n2")
	for _, bad := range []string{SealTicket(session.ID, session.Secret, "n3"), SealTicket(session.ID, "other", "n2"),
		session.ID + ".", session.ID + ".!", "."} {
		if _, err := n2.RedeemTicket(start, bad, "n2"); err == nil {
			t.Errorf("%q works", bad)
		}
	}
	if _, err := n2.RedeemTicket(start.Add(time.Hour), ticket, "n2"); err == nil {
		t.Error("the ticket outlives its session")
	}
	got, err := n2.RedeemTicket(start, ticket, "n2")
	if err != nil || got.Secret != session.Secret || !got.Expires.Equal(session.Expires) {
		t.Errorf("the ticket yields %+v, %v", got, err)
	}
	send(t, start, n1, n2)
	if _, err := n2.RedeemTicket(start, ticket, "n2"); err == nil {
		t.Error("the ticket works twice")
	}
}

func TestOpen_KeepsTheLoginsOfAnEarlierVersion(t *testing.T) {
	path := t.TempDir() + "/logins.json"
	stored := `[{"id":"abcdefgh","kind":"session","user":"root","uid":0,"read_only":false,
		"created":"2026-01-14T09:00:00Z","expires":"2026-01-14T21:00:00Z","audit_uid":"1000",
		"hash":"` + hashSecret("OLD") + `","lifetime":43200000000000}]`
	if err := os.WriteFile(path, []byte(stored), 0o600); err != nil {
		t.Fatal(err)
	}
	n1, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	n2 := &Store{}
	send(t, start, n1, n2)
	if login, err := n1.Find(start, "OLD"); err != nil || login.AuditUID != "1000" {
		t.Errorf("on its node: %+v, %v", login, err)
	}
	if _, err := n2.RedeemTicket(start, SealTicket("abcdefgh", "OLD", "n2"), "n2"); err != nil {
		t.Errorf("on another node: %v", err)
	}
}
