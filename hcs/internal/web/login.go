package web

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

const (
	sessionLifetime = 12 * time.Hour
	// longLifetime is for wall screens and scripts.
	longLifetime = 30 * 24 * time.Hour
)

// granted is what login and token print with --json.
type granted struct {
	protocol.Grant
	URL string `json:"url"`
}

func addLoginFlags(f *pflag.FlagSet, req *protocol.LoginRequest, ttl string) {
	f.BoolVar(&req.ReadOnly, "read-only", false, "allow no changes")
	f.StringVar(&req.Label, "label", "", "a `text` by which to recognize it in hcs web logins")
	verb.Span(f, &req.Lifetime, "ttl", ttl)
}

func createLogin(ctx context.Context, s *session.Session, req protocol.LoginRequest) (granted, error) {
	site, err := fetchSite(ctx, s)
	if err != nil {
		return granted{}, err
	}
	if req.Lifetime == 0 {
		req.Lifetime = longLifetime
		if req.Kind == protocol.Link && !req.ReadOnly {
			req.Lifetime = sessionLifetime
		}
	}
	grant, err := callBroker[protocol.LoginRequest, protocol.Grant](ctx, s, http.MethodPost, protocol.PathLogins, req)
	if err == nil {
		warnOfUnreached(ctx, s, "the login is not valid there yet")
	}
	return granted{grant, site.URL}, err
}

// warnOfUnreached names the nodes that a change of the logins has not reached. They fetch it when they can.
func warnOfUnreached(ctx context.Context, s *session.Session, consequence string) {
	if site, _ := fetchSite(ctx, s); len(site.Unreached) > 0 {
		s.Warn("cannot reach the web interface of %s: %s", strings.Join(site.Unreached, ", "), consequence)
	}
}

// formatLink puts the secret into the fragment, which neither proxies nor link previews of chat programs get.
func formatLink(base, secret string) string { return base + "/login#" + secret }

func loginCommand(s *session.Session) *cobra.Command {
	req := protocol.LoginRequest{Kind: protocol.Link}
	return verb.New(verb.Verb{
		Use: "login", Short: "Print a single-use link that logs a browser in as you",
		Long: `The link works once, within 5 minutes. The login is valid on every node that has your account. Your ACL
role applies to everything that the browser does, and changes are recorded under your name.`,
		Examples: "  hcs web login\n  hcs web login --read-only --label 'wall screen'",
		Flags: func(f *pflag.FlagSet) {
			addLoginFlags(f, &req, "how long the browser stays logged in; by default 12h, or 30 days if read-only")
		},
		Run: func(ctx context.Context, _ []string) error {
			g, err := createLogin(ctx, s, req)
			if err != nil {
				return err
			}
			if g.URL = formatLink(g.URL, g.Secret); s.JSON {
				return s.PrintJSON(g)
			}
			s.Say("Open this link within %s. It works once, and logs in as %s (%s).\n\n  %s",
				render.Span(logins.LinkLifetime), g.User, describeAccess(g.Login), g.URL)
			return nil
		},
	})
}

func tokenCommand(s *session.Session) *cobra.Command {
	req := protocol.LoginRequest{Kind: protocol.Token}
	return verb.New(verb.Verb{
		Use: "token", Short: "Print a token with your rights for the JSON API",
		Long: `Send it as the header "Authorization: Bearer TOKEN". It is valid on every node.
/api/v1/openapi.json describes the API.`,
		Examples: "  hcs web token --read-only --label monitoring",
		Flags: func(f *pflag.FlagSet) {
			addLoginFlags(f, &req, "how long the token is valid; by default 30 days")
		},
		Run: func(ctx context.Context, _ []string) error {
			g, err := createLogin(ctx, s, req)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(g)
			}
			s.Say("%s", g.Secret)
			return nil
		},
	})
}

func describeAccess(l protocol.Login) string {
	if l.ReadOnly {
		return "read-only"
	}
	return "read-write"
}

func loginsCommand(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "logins", Short: "List the links, sessions and tokens that are valid",
		Long: "An administrator sees those of all users.",
		Run: func(ctx context.Context, _ []string) error {
			list, err := callBroker[struct{}, []protocol.Login](ctx, s, http.MethodGet, protocol.PathLogins, struct{}{})
			if err != nil {
				return err
			}
			table := render.NewTable(s, "id", "kind", "user", "access", "expires", "label")
			for _, l := range list {
				table.Text(l.ID, string(l.Kind), l.User, describeAccess(l),
					l.Expires.In(s.Now().Location()).Format(time.DateTime), l.Label)
			}
			return table.Print(list, "There are no logins.")
		},
	})
}

func revokeCommand(s *session.Session) *cobra.Command {
	var all bool
	return verb.New(verb.Verb{
		Use: "revoke [ID]", Short: "Revoke a link, session or token on all nodes", Max: 1,
		Long: "Its open pages are logged out within seconds. An administrator can revoke those of all users.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "revoke everything that hcs web logins lists")
		},
		Run: func(ctx context.Context, args []string) error {
			if all == (len(args) == 1) {
				return session.Fail(api.CodeUsage, "give either an ID from hcs web logins, or --all")
			}
			query := url.Values{"id": args}
			if all {
				query.Set("all", "1")
			}
			revoked, err := callBroker[struct{}, []protocol.Login](ctx, s, http.MethodDelete,
				protocol.PathLogins+"?"+query.Encode(), struct{}{})
			if err != nil {
				return err
			}
			warnOfUnreached(ctx, s, "the revocation applies there once the nodes are connected again")
			if s.JSON {
				return s.PrintJSON(revoked)
			}
			s.Say("Revoked %s.", render.Plural(len(revoked), "login", "logins"))
			return nil
		},
	})
}
