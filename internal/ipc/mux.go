package ipc

import (
	"context"
	"fmt"
	"net/http"
)

// Right is what a caller must be allowed to do for a request, in addition to opening the socket.
type Right uint8

const (
	undeclared Right = iota
	// Anyone may make the request: it changes nothing, and its answer contains nothing of the configuration.
	Anyone
	// Judged: the handler itself decides, depending on what the request names. The answer contains only what the caller may
	// read.
	Judged
	// Reader: the caller may read the configuration, even if some parts are denied.
	Reader
	// Administrator: the caller may write the whole configuration.
	Administrator
)

func (r Right) String() string {
	return [...]string{"undeclared", "anyone", "judged", "reader", "administrator"}[r]
}

// Gate decides whether a caller has a right. The error says why not.
type Gate func(who Caller, needs Right) error

// OnlySelf is the gate of a daemon that accepts requests only from root and from the user as whom it runs.
func OnlySelf(who Caller, _ Right) error {
	if who.Self {
		return nil
	}
	return Errorf(codeDenied, "Permission denied: only root may do this")
}

// Route is one request that a socket answers.
type Route struct {
	Pattern string // as http.ServeMux has it
	Needs   Right
}

// Mux is an http.ServeMux that asks its gate before each request. A route cannot be added without naming the right that it
// needs.
type Mux struct {
	mux    *http.ServeMux
	gate   Gate
	routes []Route
}

// NewMux makes a Mux without routes.
func NewMux(gate Gate) *Mux { return &Mux{mux: http.NewServeMux(), gate: gate} }

// Handle adds a route.
func (m *Mux) Handle(needs Right, pattern string, h http.HandlerFunc) {
	if needs == undeclared || needs > Administrator {
		panic(fmt.Sprintf("route %s declares no required permission", pattern))
	}
	m.routes = append(m.routes, Route{pattern, needs})
	m.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		if needs != Anyone && needs != Judged {
			if err := m.gate(Who(r.Context()), needs); err != nil {
				Fail(w, err)
				return
			}
		}
		h(w, r.WithContext(context.WithValue(r.Context(), gateKey{}, m.gate)))
	})
}

// Routes lists the routes in the order in which they were added.
func (m *Mux) Routes() []Route { return m.routes }

func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, received(r)) }

type gateKey struct{}

// Require is for the handlers of Judged routes. It refuses a request whose caller does not have a right.
func Require(ctx context.Context, needs Right) error {
	gate, ok := ctx.Value(gateKey{}).(Gate)
	if !ok {
		return Errorf(codeDenied, "Permission denied: cannot determine the caller's permissions")
	}
	return gate(Who(ctx), needs)
}
