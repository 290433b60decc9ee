package logins

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

func TestLink_WorksOnceAndExpires(t *testing.T) {
	path, now := t.TempDir()+"/logins.json", time.Now()
	s, _ := Open(path)
	link, err := s.Create(now, protocol.Login{Kind: protocol.Link, ReadOnly: true}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Find(now, link.Secret); err == nil {
		t.Error("a link works as a session")
	}
	if _, err := s.Redeem(now.Add(LinkLifetime), link.Secret); err == nil {
		t.Error("an expired link works")
	}
	session, _ := s.Redeem(now, link.Secret)
	if s, err = Open(path); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Redeem(now, link.Secret); err == nil {
		t.Error("a link works again after a restart")
	}
	if login, err := s.Find(now.Add(time.Minute), session.Secret); err != nil || !login.ReadOnly {
		t.Errorf("the session: %+v, %v", login, err)
	}
	if _, err := s.Find(now.Add(time.Hour), session.Secret); err == nil {
		t.Error("an expired session works")
	}
}
