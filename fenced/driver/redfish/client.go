package redfish

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/internal/dial"
)

const (
	// maxBody bounds what is read of an answer; a system's description is some 10 kB.
	maxBody = 4 << 20
	// farewell bounds the end of a session: cards have few of them, so that it is worth the time.
	farewell = 3 * time.Second
)

// client is a session with a card.
type client struct {
	address        string
	http           *http.Client
	request        time.Duration // bounds each request; 0 leaves it to the context
	deadline       time.Time     // of the whole call, including the logout
	user, password string
	// token is the session's; with basic every request carries the password instead.
	token, session string
	basic          bool
	sessions       string // where to log in; "" if the BMC has no sessions, or after the attempt
	systems        string // the collection of systems
	accounts       string // the account service, "" for none
}

func newClient(address string, t *tls.Config, user, password string, request time.Duration) *client {
	transport := &http.Transport{TLSClientConfig: t, Proxy: nil, DisableCompression: true, MaxConnsPerHost: 1,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return dial.Default.Dial(ctx, network, address, request)
		}}
	return &client{address: address, user: user, password: password, request: request, http: &http.Client{
		Transport: transport, CheckRedirect: redirect}}
}

// redirect follows where a card only wants the path written otherwise, such as with a slash at the end. Elsewhere
// the session would be carried away, and a POST that becomes a GET would seem to have done something.
func redirect(next *http.Request, via []*http.Request) error {
	first := via[0]
	if len(via) > 3 || next.URL.Scheme != first.URL.Scheme || next.URL.Host != first.URL.Host || next.Method != first.Method {
		return http.ErrUseLastResponse
	}
	return nil
}

// begin reads the service root without credentials, which shows quickly whether the BMC is there. From then on each
// request carries the password, as with fence_redfish, and may take as long as limit.
func (c *client) begin(ctx context.Context, root string, limit time.Duration) error {
	var service struct {
		Systems struct {
			ID string `json:"@odata.id"`
		}
		AccountService link
		Links          struct {
			Sessions struct {
				ID string `json:"@odata.id"`
			}
		}
	}
	root = strings.TrimSuffix(root, "/") + "/"
	_, err := c.send(ctx, http.MethodGet, root, nil, &service)
	c.basic, c.request = true, limit
	if hasStatus(err, http.StatusUnauthorized) || hasStatus(err, http.StatusForbidden) {
		_, err = c.send(ctx, http.MethodGet, root, nil, &service)
	}
	c.systems, c.accounts, c.sessions = service.Systems.ID, service.AccountService.ID, service.Links.Sessions.ID
	return err
}

func hasStatus(err error, code int) bool {
	var status *statusError
	return errors.As(err, &status) && status.code == code
}

// do performs a request. Sessions are scarce and can leak, so it opens one only if basic authentication is refused.
func (c *client) do(ctx context.Context, method, path string, in, out any) (http.Header, error) {
	header, err := c.send(ctx, method, path, in, out)
	if c.sessions == "" || !hasStatus(err, http.StatusUnauthorized) {
		return header, err
	}
	var created link
	c.basic = false
	credentials := map[string]string{"UserName": c.user, "Password": c.password}
	header, err = c.send(ctx, http.MethodPost, c.sessions, credentials, &created)
	c.basic, c.sessions = true, ""
	if header == nil { // the body is optional
		return nil, err
	}
	c.token, c.session = header.Get("X-Auth-Token"), cmp.Or(header.Get("Location"), created.ID)
	return c.send(ctx, method, path, in, out)
}

// end closes the session.
func (c *client) end() {
	if c.session != "" {
		ctx, cancel := context.WithTimeout(context.Background(), min(farewell, time.Until(c.deadline)))
		defer cancel()
		path := c.session
		if u, err := url.Parse(path); err == nil {
			path = u.Path // some cards answer with a whole URL
		}
		_, _ = c.do(ctx, http.MethodDelete, path, nil, nil) // the card ends it by itself after its timeout
	}
	c.http.CloseIdleConnections()
}

// send performs one request. It returns the header of every successful response, even if the body is invalid.
func (c *client) send(ctx context.Context, method, path string, in, out any) (http.Header, error) {
	if c.request > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.request)
		defer cancel()
	}
	var body io.Reader
	if in != nil {
		raw, err := json.Marshal(in)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(ctx, method, "https://"+c.address+path, body)
	if err != nil {
		return nil, c.problem(method, path, err)
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set("OData-Version", "4.0")
	if in != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.token != "" {
		req.Header.Set("X-Auth-Token", c.token)
	} else if c.basic {
		req.SetBasicAuth(c.user, c.password)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, c.problem(method, path, err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if err != nil {
		return nil, c.problem(method, path, err)
	}
	if resp.StatusCode/100 != 2 {
		return nil, c.problem(method, path, newStatusError(resp.StatusCode, raw))
	}
	if out != nil {
		// Cards have numbers where the standard has text; what matters is looked at by the caller.
		var kind *json.UnmarshalTypeError
		if err := json.Unmarshal(raw, out); err != nil && !(errors.As(err, &kind) && kind.Field != "") {
			return resp.Header, c.problem(method, path, &nonsenseError{err})
		}
	}
	return resp.Header, nil
}

// nonsenseError tells that an answer is not what Redfish says.
type nonsenseError struct{ err error }

func (e *nonsenseError) Error() string { return e.err.Error() }

// statusError is an answer that is not a success.
type statusError struct {
	code int
	id   string // of the message, such as Base.1.8.SessionLimitExceeded
	text string
}

func newStatusError(code int, body []byte) *statusError {
	e := &statusError{code: code}
	var r struct {
		Error struct {
			Message  string
			Extended []struct{ MessageID, Message string } `json:"@Message.ExtendedInfo"`
		}
	}
	if json.Unmarshal(body, &r) == nil {
		if e.text = r.Error.Message; len(r.Error.Extended) > 0 {
			e.id, e.text = r.Error.Extended[0].MessageID, r.Error.Extended[0].Message
		}
	}
	return e
}

func (e *statusError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%d %s. %s", e.code, http.StatusText(e.code), e.text))
}

// full reports whether the card has no session free.
func (e *statusError) full() bool {
	return strings.Contains(e.id, "SessionLimitExceeded") || strings.Contains(e.id, "CreateLimitReached") || strings.Contains(e.id, "RAC0218") || e.code == http.StatusServiceUnavailable && e.id == ""
}

func (e *statusError) busy() bool {
	return e.code == http.StatusConflict || e.code == http.StatusServiceUnavailable ||
		e.code == http.StatusTooManyRequests
}

// problem says what is wrong with the card and what to do about it.
func (c *client) problem(method, path string, err error) error {
	p := &native.Problem{Subject: "BMC " + c.address, Err: err}
	set := func(cause, remedy string) error { p.Cause, p.Remedy = cause, remedy; return p }
	var (
		status    *statusError
		pin       *pinError
		authority x509.UnknownAuthorityError
		name      x509.HostnameError
		expired   x509.CertificateInvalidError
		lookup    *net.DNSError
		nonsense  *nonsenseError
		record    tls.RecordHeaderError
		timeout   net.Error
	)
	switch {
	case errors.As(err, &pin):
		return set("its certificate differs from the one that was pinned", "find out why: if the certificate "+
			"was renewed, set ssl_fingerprint to the new one; otherwise somebody may be impersonating the BMC")
	case errors.As(err, &authority):
		what := ""
		if authority.Cert != nil {
			what = " (now " + Fingerprint(authority.Cert) + ")"
		}
		return set("its certificate is not signed by a trusted CA", "pin it with ssl_fingerprint"+what+" "+
			"after verifying it on the BMC itself, or set ssl_ca to its CA certificate")
	case errors.As(err, &name):
		return set("its certificate is for another name", "use that name as ip, or pin the certificate by ssl_fingerprint")
	case errors.As(err, &expired):
		return set("its certificate is not valid", "renew it on the BMC, or pin it by ssl_fingerprint")
	case errors.As(err, &record):
		return set("it does not speak TLS there", "check the port, and enable HTTPS on the BMC")
	case errors.As(err, &lookup):
		p.Transient = !lookup.IsNotFound
		return set("its name cannot be resolved", "use its address, so that fencing does not depend on a name server")
	case errors.Is(err, unix.ECONNREFUSED):
		return set("nothing listens there", "check the port, and enable the web server or Redfish on the BMC")
	case errors.Is(err, unix.EHOSTUNREACH), errors.Is(err, unix.ENETUNREACH):
		return set("it cannot be reached", "check address, route and firewall")
	case errors.As(err, &nonsense):
		return set(fmt.Sprintf("its response to %s %s is invalid",
			method, path), "check redfish_uri and systems_uri; update its firmware")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, unix.ECONNRESET):
		p.Transient, p.Silent = method == http.MethodGet, true
		return set("it has closed the connection", "restart the BMC if this persists")
	case errors.As(err, &status):
		p.Transient = status.full() || status.busy()
		return set(status.cause(c.user, method, path))
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), errors.As(err, &timeout) && timeout.Timeout():
		p.Silent = true
		return set("it does not answer", "check its network; a BMC cannot answer if its machine has no power: add a "+
			"second fencing level. If it is only slow, raise login_timeout or shell_timeout")
	}
	return set(fmt.Sprintf("%s %s failed", method, path),
		"check the BMC's log; driver=legacy runs the external agent instead")
}

// cause says what an answer means and what to do about it.
func (e *statusError) cause(user, method, path string) (cause, remedy string) {
	switch {
	case e.full():
		return "it has no free session",
			"close other programs' sessions, or wait until they expire; restart the BMC if it leaks sessions"
	case e.code == http.StatusUnauthorized:
		return fmt.Sprintf("it refuses user %q with this password", user), "check the parameters username and password, and that the user is not locked"
	case e.code == http.StatusForbidden:
		return fmt.Sprintf("user %q may not do this", user),
			"give the user the role Operator or Administrator on the BMC"
	case e.code == http.StatusNotFound:
		return path + " does not exist", "check systems_uri and redfish_uri"
	case e.busy():
		return fmt.Sprintf("it cannot accept %s %s now", method, path), "try again; restart the BMC if this persists"
	case e.code/100 == 3:
		return path + " has moved", "check systems_uri and redfish_uri"
	}
	return fmt.Sprintf("it refuses %s %s", method, path), "check the BMC's log"
}
