package site

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

func nameCookie(instance string, secure bool) string {
	name := fmt.Sprintf("holdfast-%.4x", sha256.Sum256([]byte(instance)))
	if secure {
		return "__Host-" + name
	}
	return name
}

func (s *server) setCookie(w http.ResponseWriter, secret string, maxAge int) {
	http.SetCookie(w, &http.Cookie{Name: s.cookie, Value: secret, Path: "/", MaxAge: maxAge, HttpOnly: true,
		Secure: s.secure, SameSite: http.SameSiteLaxMode})
}

// readSecret returns the token or the session of a request, or "".
func (s *server) readSecret(r *http.Request) string {
	if token, isToken := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); isToken {
		return token
	}
	for _, name := range []string{s.cookie, s.formerCookie} {
		if cookie, err := r.Cookie(name); err == nil {
			return cookie.Value
		}
	}
	return ""
}

func (s *server) identify(r *http.Request, secret string) (protocol.Identity, error) {
	return call[protocol.Identity](r.Context(), s, protocol.PathIdentify, protocol.Request{Secret: secret})
}

func (s *server) requireLogin(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		secret := s.readSecret(r)
		id, err := s.identify(r, secret)
		if err == nil {
			err = route.serve(w, &request{r, id, s, secret})
		}
		switch {
		case err == nil:
		case session.Code(err) != protocol.CodeUnauthenticated || isAPI(route.path):
			writeError(w, err)
		case secret == "":
			renderLogin(w, http.StatusUnauthorized, "")
		default:
			renderLogin(w, http.StatusUnauthorized, err.Error())
		}
	}
}

// loginReply leaves out the secret, which only the cookie carries.
type loginReply struct {
	protocol.Login
	protocol.Handover
}

// login redeems a link or a ticket.
func (s *server) login(w http.ResponseWriter, r *http.Request) {
	body, err := readBody[struct{ Secret string }](w, r, 1<<10)
	if err != nil {
		writeError(w, err)
		return
	}
	entry, err := call[protocol.Entry](r.Context(), s, protocol.PathRedeem, protocol.Request{Secret: body.Secret})
	if err == nil {
		s.setCookie(w, entry.Secret, int(time.Until(entry.Expires).Seconds()))
		ipc.Reply(w, loginReply{entry.Login, entry.Handover})
		return
	}
	if logins.IsTicket(body.Secret) { // a browser that has used its ticket before has the cookie
		if id, failed := s.identify(r, s.readSecret(r)); failed == nil {
			ipc.Reply(w, loginReply{id.Login, id.Handover})
			return
		}
	}
	writeError(w, err)
}

// renderLogin shows nothing of the cluster. Its script may load the logo of any node, to learn which are reachable.
func renderLogin(w http.ResponseWriter, status int, problem string) {
	w.Header().Set("Content-Security-Policy", strings.Replace(contentPolicy, "img-src", "img-src https:", 1))
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_ = templates().ExecuteTemplate(w, "login", problem) // fails only if the browser has left
}
