// Package site is the unprivileged half of the web interface: the pages, the JSON API and their assets.
package site

import (
	"context"
	"crypto/tls"
	"embed"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/netutil"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

//go:embed templates assets
var files embed.FS

const (
	maxConnections = 512
	maxStreams     = 128
	maxBody        = 8 << 20
	reconnectDelay = 250 * time.Millisecond
	contentPolicy  = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

// Config is what the handler is made with.
type Config struct {
	// Broker is the path of the broker's socket.
	Broker string
	// Instance keeps apart the cookies of servers that share a host name. It is the same on all nodes, so that a
	// session follows a floating address.
	Instance string
	// FormerInstance names the cookie that earlier versions have set, which is still read.
	FormerInstance string
	// Secure is set for HTTPS.
	Secure bool
}

type server struct {
	broker               *ipc.Client
	cookie, formerCookie string
	secure               bool
	streams              chan struct{} // semaphore
}

// request is a request of somebody who is logged in.
type request struct {
	*http.Request
	protocol.Identity
	server *server
	secret string
}

// NewHandler returns all routes. Only the login page and the assets work without a login.
func NewHandler(cfg Config) http.Handler {
	s := &server{broker: ipc.NewClient(cfg.Broker), secure: cfg.Secure, streams: make(chan struct{}, maxStreams),
		cookie: nameCookie(cfg.Instance, cfg.Secure), formerCookie: nameCookie(cfg.FormerInstance, cfg.Secure)}
	mux := http.NewServeMux()
	mux.Handle("GET /assets/{file}", http.FileServerFS(files))
	mux.HandleFunc("GET /login", func(w http.ResponseWriter, _ *http.Request) { renderLogin(w, http.StatusOK, "") })
	mux.HandleFunc("POST /login", s.login)
	for _, r := range listRoutes() {
		mux.HandleFunc(r.method+" "+r.path, s.requireLogin(r))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range map[string]string{"Content-Security-Policy": contentPolicy,
			"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "Referrer-Policy": "same-origin"} {
			w.Header().Set(name, value)
		}
		if isCrossSite(r) {
			writeError(w, ipc.Errorf(api.CodePermission, "Permission denied: the request comes from another site"))
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// isCrossSite lets other sites do two things only: link to a page, and load the logo, as other nodes do.
func isCrossSite(r *http.Request) bool {
	if from := r.Header.Get("Sec-Fetch-Site"); from == "cross-site" || from == "same-site" {
		isPage := r.Header.Get("Sec-Fetch-Dest") == "document" && !isAPI(r.URL.Path)
		return r.Method != http.MethodGet || !isPage && r.URL.Path != "/assets/logo.svg"
	}
	origin := r.Header.Get("Origin")
	return origin != "" && origin != "https://"+r.Host && origin != "http://"+r.Host
}

func isAPI(path string) bool { return strings.HasPrefix(path, "/api/") }

// Serve answers until ctx ends. Without a certificate it speaks plain HTTP.
func Serve(ctx context.Context, l net.Listener, h http.Handler, cert *tls.Certificate, log *slog.Logger) (err error) {
	srv := &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
	defer context.AfterFunc(ctx, func() { srv.Close() })()
	if l = netutil.LimitListener(l, maxConnections); cert == nil {
		err = srv.Serve(l)
	} else {
		srv.TLSConfig = &tls.Config{Certificates: []tls.Certificate{*cert}, MinVersion: tls.VersionTLS12}
		err = srv.ServeTLS(l, "", "")
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func call[T any](ctx context.Context, s *server, path string, req protocol.Request) (out T, err error) {
	err = s.broker.Call(ctx, http.MethodPost, path, req, &out)
	return out, err
}

func perform[T any](r *request, task protocol.Task) (T, error) {
	return call[T](r.Context(), r.server, protocol.PathTask, protocol.Request{Secret: r.secret, Task: task})
}

func ask[T any](r *request, q protocol.Query) (T, error) {
	return perform[T](r, protocol.Task{Query: &q})
}

// readBody insists on JSON, which a form of another site cannot send.
func readBody[T any](w http.ResponseWriter, r *http.Request, limit int64) (body T, err error) {
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
		return body, ipc.Errorf(api.CodeUsage, "invalid Content-Type: use application/json")
	}
	deadline := http.NewResponseController(w)
	_ = deadline.SetReadDeadline(time.Now().Add(time.Minute)) // fails only for a connection that is gone
	r.Body = http.MaxBytesReader(w, r.Body, limit)
	if err = ipc.Read(r, &body); err == nil {
		_ = deadline.SetReadDeadline(time.Time{})
	}
	return body, err
}

func mapStatus(err error) int {
	switch session.Code(err) {
	case protocol.CodeUnauthenticated:
		return http.StatusUnauthorized
	case api.CodePermission:
		return http.StatusForbidden
	case api.CodeUsage, api.CodeBadData:
		return http.StatusBadRequest
	case api.CodeNoSuchObject:
		return http.StatusNotFound
	case api.CodeOld:
		return http.StatusConflict
	case api.CodeNotConnected, api.CodeTimeout:
		return http.StatusServiceUnavailable
	}
	return http.StatusUnprocessableEntity
}

func writeError(w http.ResponseWriter, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(mapStatus(err))
	_ = json.NewEncoder(w).Encode(protocol.Failure{Error: ipc.Errorf(session.Code(err), "%v", err)})
}

// streamPulses sends an event for each change, and at least every few seconds, so that a page notices a dead node.
func streamPulses(w http.ResponseWriter, r *request) error {
	select {
	case r.server.streams <- struct{}{}:
		defer func() { <-r.server.streams }()
	default:
		return ipc.Errorf(api.CodeNotConnected, "cannot follow the cluster: %d pages are open already", maxStreams)
	}
	w.Header().Set("Content-Type", "text/event-stream")
	// A browser drops the stream whenever its host's network changes, and by default reconnects after 3 s.
	fmt.Fprintf(w, "retry: %d\n", reconnectDelay.Milliseconds())
	stream := http.NewResponseController(w)
	for pulse, err := r.Pulse, error(nil); err == nil; {
		raw, _ := json.Marshal(pulse) // of plain values
		_ = stream.SetWriteDeadline(time.Now().Add(30 * time.Second))
		fmt.Fprintf(w, "data: %s\n\n", raw)
		if err = stream.Flush(); err == nil {
			pulse, err = call[protocol.Pulse](r.Context(), r.server, protocol.PathPulse,
				protocol.Request{Secret: r.secret, After: pulse.Key()})
		}
	}
	return nil
}
