// Package web is the command "web": the cluster in a browser. docs/web.md describes its processes and their privileges.
package web

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/internal/fileedit"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/service"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/tasks"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const (
	section = "web"
	subject = "the settings of the web interface"
	// startTimeout is how long enable waits for this node to serve.
	startTimeout = 30 * time.Second
)

// Command is "web". main runs other commands of hcs, from which the pages get everything that they show.
func Command(s *session.Session, main tasks.Main) *cobra.Command {
	return verb.Default(verb.Noun("web", "Show and operate the cluster in a browser",
		"Every node serves the web interface and its JSON API over HTTPS. A login has the rights of the user who "+
			"created it, and is valid on all nodes. The settings are section [web] of the cluster file.",
		statusCommand(s), enableCommand(s), disableCommand(s), loginCommand(s), tokenCommand(s), loginsCommand(s),
		revokeCommand(s), openCommand(s, main), serveCommand(s), httpsCommand(s), helperCommand(s, main)), "status")
}

// callBroker asks this node's broker.
func callBroker[In, Out any](ctx context.Context, s *session.Session, method, path string, in In) (out Out, err error) {
	if s.CIBFile != "" {
		return out, session.Fail(api.CodeUsage, "logins are not part of a CIB; leave out --cib")
	}
	client := ipc.NewImpatientClient(protocol.AdminSocket(s.Dirs), ipc.PersonWaits)
	defer client.Close()
	if err = client.Call(ctx, method, path, in, &out); session.NotRunning(err) {
		err = session.Fail(api.CodeUnsatisfied, "the web interface does not run on this node; see: hcs web status")
	}
	return out, err
}

// fetchSite returns an error unless this node serves the interface.
func fetchSite(ctx context.Context, s *session.Session) (protocol.Site, error) {
	site, err := callBroker[struct{}, protocol.Site](ctx, s, http.MethodGet, protocol.PathStatus, struct{}{})
	if err == nil && site.URL == "" {
		err = session.Fail(api.CodeUnsatisfied, "the web interface does not run on this node: %s",
			cmp.Or(site.Problem, "it is off; see hcs web enable"))
	}
	return site, err
}

// report is what status, enable and disable print with --json.
type report struct {
	Enabled bool            `json:"enabled"`
	Nodes   []protocol.Peer `json:"nodes"`
	// Local is this node's interface, if it runs.
	Local *protocol.Site `json:"local,omitempty"`
}

func printReport(ctx context.Context, s *session.Session, f *clusterfile.File, local bool) error {
	r := report{Enabled: f.Web.Listen != "", Nodes: []protocol.Peer{}}
	table := render.NewTable(s, "node", "address")
	var problem error
	if r.Enabled {
		for i, n := range f.Nodes {
			r.Nodes = append(r.Nodes, protocol.Peer{Node: n.Name, URL: f.Web.URL(&f.Nodes[i])})
			table.Text(n.Name, r.Nodes[i].URL)
		}
		site, err := callBroker[struct{}, protocol.Site](ctx, s, http.MethodGet, protocol.PathStatus, struct{}{})
		switch {
		case local:
		case err == nil && site.Problem != "":
			problem = session.Fail(api.CodeError, "cannot serve the web interface as configured: %s", site.Problem)
		case err != nil || site.URL == "":
			problem = session.Fail(api.CodeError, "the web interface is enabled, but does not run on this node; see "+
				"journalctl -u holdfast-web, or the log of hcs node run")
		default:
			r.Local = &site
		}
	}
	if err := table.Print(r, "The web interface is off. To switch it on: hcs web enable"); err != nil {
		return err
	}
	if r.Local != nil {
		s.Say("\nCertificate of %s: SHA-256 %s\nFor a login link: hcs web login", r.Local.Node, r.Local.Fingerprint)
	}
	return problem
}

func statusCommand(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "status", Short: "Show the addresses of the web interface, and whether this node serves it",
		Run: func(ctx context.Context, _ []string) error {
			f, err := fileedit.Load(ctx, s, subject)
			if err != nil {
				return err
			}
			return printReport(ctx, s, f.Parsed, false)
		},
	})
}

func enableCommand(s *session.Session) *cobra.Command {
	var listen, port, certificate, key, name string
	return verb.New(verb.Verb{
		Use: "enable", Short: "Serve the web interface on every node, and print its addresses",
		Long: `Without --certificate, the cluster's CA issues a certificate for each node's addresses. Settings that are
not given stay as they are.`,
		Examples: `  hcs web enable
  hcs web enable --listen 0.0.0.0 --certificate /etc/ssl/shop.pem --key /etc/ssl/private/shop.key`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&listen, "listen", "", "the `address`; by default \"node\", each node's own on its first link")
			f.StringVar(&port, "port", "", "the TCP `port`; by default 5443")
			f.StringVar(&certificate, "certificate", "", "your own certificate chain, a PEM `file` on every node")
			f.StringVar(&key, "key", "", "its private key, a PEM `file` on every node")
			f.StringVar(&name, "name", "", "one more DNS `name` or address for the issued certificate")
		},
		Run: func(ctx context.Context, _ []string) error {
			var settings []clusterfile.Setting
			if port != "" {
				n, err := strconv.ParseUint(port, 10, 16)
				if err != nil || n == 0 {
					return session.Fail(api.CodeUsage, "invalid --port %q: use a number from 1 to 65535", port)
				}
				settings = append(settings, clusterfile.Setting{Key: "port", Value: strconv.FormatUint(n, 10)})
			}
			for _, x := range [][2]string{{"certificate", certificate}, {"key", key}, {"name", name}} {
				if x[1] != "" {
					settings = append(settings, clusterfile.Setting{Key: x[0], Value: strconv.Quote(x[1])})
				}
			}
			var text string
			old, _, err := fileedit.Change(ctx, s, subject, func(f *fileedit.File) (string, error) {
				address := strconv.Quote(cmp.Or(listen, f.Parsed.Web.Listen, "node"))
				text = clusterfile.Set(f.Text, section, []clusterfile.Setting{{Key: "listen", Value: address}})
				text = clusterfile.Set(text, section, settings)
				return text, nil
			})
			if err != nil {
				return err
			}
			f, err := clusterfile.Parse("the cluster file", []byte(text))
			if err != nil {
				return err
			}
			if !old.Local {
				awaitSettings(ctx, s, f.Web)
			}
			return printReport(ctx, s, f, old.Local)
		},
	})
}

// awaitSettings waits until this node's service has tried the settings.
func awaitSettings(ctx context.Context, s *session.Session, want clusterfile.Web) {
	session.Until(ctx, startTimeout, func() bool {
		site, err := callBroker[struct{}, protocol.Site](ctx, s, http.MethodGet, protocol.PathStatus, struct{}{})
		return err == nil && site.Settings == want
	})
}

func disableCommand(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "disable", Short: "Stop the web interface on every node, and revoke its logins",
		Long: "If the interface is enabled again, a node that was down learns of the revocations when it returns.",
		Run: func(ctx context.Context, _ []string) error {
			old, changed, err := fileedit.Change(ctx, s, subject, func(f *fileedit.File) (string, error) {
				if !f.Parsed.Web.Configured {
					return f.Text, nil
				}
				return clusterfile.Replace(f.Text, section, ""), nil
			})
			if err != nil {
				return err
			}
			if changed && !old.Local {
				session.Until(ctx, startTimeout, func() bool { _, err := fetchSite(ctx, s); return err != nil })
			}
			return printReport(ctx, s, &clusterfile.File{}, true)
		},
	})
}

// newHidden makes a command that only Holdfast itself runs.
func newHidden(name, short string, run func(ctx context.Context) error) *cobra.Command {
	c := verb.New(verb.Verb{Use: name, Short: short,
		Run: func(ctx context.Context, _ []string) error { return run(ctx) }})
	c.Hidden = true
	return c
}

func newLog(s *session.Session) *slog.Logger { return slog.New(slog.NewTextHandler(s.Err, nil)) }

func serveCommand(s *session.Session) *cobra.Command {
	return newHidden("serve", "Run the web interface of this node", func(ctx context.Context) error {
		return (&service.Service{Dirs: s.Dirs, Program: s.Program, Log: newLog(s)}).Run(ctx)
	})
}

func httpsCommand(s *session.Session) *cobra.Command {
	return newHidden("https", "Run the unprivileged web server", func(ctx context.Context) error {
		return service.ServeHTTPS(ctx, s.In, s.Out, newLog(s))
	})
}

func helperCommand(s *session.Session, main tasks.Main) *cobra.Command {
	return newHidden("helper", "Perform one task of the web interface", func(ctx context.Context) error {
		var task protocol.Task
		if err := json.NewDecoder(s.In).Decode(&task); err != nil {
			return session.Fail(api.CodeBadData, "invalid task: %v", err)
		}
		document, err := tasks.Perform(ctx, s, main, task)
		if err == nil {
			_, err = s.Out.Write(document)
		}
		return err
	})
}
