package broker

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/user"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/access"
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const maxLabel = 64

// AdminHandler serves "hcs web". Users manage their own logins, and administrators see and revoke everybody's.
func (b *Broker) AdminHandler() *ipc.Mux {
	mux := ipc.NewMux(access.Told(b.cfg.Dirs))
	mux.Handle(ipc.Anyone, "GET "+protocol.PathStatus, func(w http.ResponseWriter, _ *http.Request) {
		site := *b.site.Load()
		site.Unreached = *b.unreached.Load()
		ipc.Reply(w, site)
	})
	mux.Handle(ipc.Judged, "POST "+api.PathWebLogins, func(w http.ResponseWriter, r *http.Request) {
		own, err := b.receiveLogins(r)
		finish(w, own, err)
	})
	mux.Handle(ipc.Judged, "POST "+protocol.PathLogins, func(w http.ResponseWriter, r *http.Request) {
		grant, err := b.createLogin(r)
		finish(w, grant, err)
	})
	mux.Handle(ipc.Judged, "GET "+protocol.PathLogins, func(w http.ResponseWriter, r *http.Request) {
		ipc.Reply(w, b.cfg.Logins.List(time.Now(), matchManaged(r)))
	})
	mux.Handle(ipc.Judged, "DELETE "+protocol.PathLogins, func(w http.ResponseWriter, r *http.Request) {
		revoked, err := b.revokeLogins(r)
		finish(w, revoked, err)
	})
	return mux
}

// matchManaged selects the logins that the caller may list and revoke.
func matchManaged(r *http.Request) func(protocol.Login) bool {
	_, local := ipc.Peer(r.Context())
	caller := ipc.Who(r.Context()).User
	isAdmin := ipc.Require(r.Context(), ipc.Administrator) == nil
	return func(l protocol.Login) bool { return local && (isAdmin || l.User == caller) }
}

// createLogin takes the user from the kernel's credentials of the connection, never from the request.
func (b *Broker) createLogin(r *http.Request) (protocol.Grant, error) {
	var req protocol.LoginRequest
	if err := ipc.Read(r, &req); err != nil {
		return protocol.Grant{}, err
	}
	if len(req.Label) > maxLabel || strings.ContainsFunc(req.Label, unicode.IsControl) {
		return protocol.Grant{}, ipc.Errorf(api.CodeUsage, "invalid --label: use one line of up to %d bytes", maxLabel)
	}
	cred, local := ipc.Peer(r.Context())
	if !local {
		return protocol.Grant{}, ipc.Errorf(api.CodePermission, "cannot create a login: the caller is unknown")
	}
	auditUID, _ := os.ReadFile(fmt.Sprintf("/proc/%d/loginuid", cred.PID)) // absent without kernel auditing
	login := protocol.Login{Kind: req.Kind, User: ipc.Who(r.Context()).User, UID: cred.UID, ReadOnly: req.ReadOnly,
		Label: req.Label, AuditUID: strings.TrimSpace(string(auditUID))}
	if u, err := user.LookupId(login.AuditUID); err == nil {
		login.AuditUser = u.Username
	}
	if _, err := b.cfg.Lookup(login); err != nil {
		return protocol.Grant{}, err
	}
	grant, err := b.cfg.Logins.Create(time.Now(), login, req.Lifetime)
	if err == nil {
		b.cfg.Log.Info("created a login", "user", grant.User, "login", grant.ID, "kind", grant.Kind,
			"read_only", grant.ReadOnly)
		b.publishLogins(context.Background())
	}
	return grant, err
}

func (b *Broker) revokeLogins(r *http.Request) ([]protocol.Login, error) {
	isManaged, id, all := matchManaged(r), r.URL.Query().Get("id"), r.URL.Query().Has("all")
	b.exchangeLogins(context.Background()) // another node may know a login that this one has missed
	revoked, err := b.cfg.Logins.Revoke(time.Now(), func(l protocol.Login) bool {
		return isManaged(l) && (all || l.ID == id)
	})
	if err != nil {
		return nil, err
	}
	if len(revoked) == 0 && !all {
		return nil, ipc.Errorf(api.CodeNoSuchObject,
			"cannot revoke %q: there is no such login that you may revoke; see hcs web logins", id)
	}
	b.cfg.Log.Info("revoked logins", "by", ipc.Who(r.Context()).User, "count", len(revoked))
	b.publishLogins(context.Background())
	return revoked, nil
}
