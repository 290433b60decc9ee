// Package healthcheck is the command "health-check": the HTTP port on which load balancers ask for a resource's role.
package healthcheck

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/internal/fileedit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

const (
	section = "health_check"
	subject = "health checks"
)

// Command is "health-check".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("health-check", "Answer the HTTP health checks of load balancers",
		"Each node answers Patroni's paths, such as /primary and /replica, with 200 or 503. The settings are in the "+
			"section [health_check] of the cluster file.",
		status(s), enable(s), disable(s)), "status")
}

func enable(s *session.Session) *cobra.Command {
	var listen, port string
	return verb.New(verb.Verb{
		Use: "enable [RESOURCE]", Short: "Open the port for health checks on every node", Min: 0, Max: 1,
		Complete: complete.Each(complete.Resources(s)),
		Long: `RESOURCE is what /primary, /replica and the other paths refer to. Without it, that is the only promotable
clone. Every resource is also available as /resource/ID/primary and so on. Settings that are not given stay as they are.

The port has no authentication. It shows the names and roles of resources, and changes nothing.`,
		Examples: "  hcs health-check enable\n  hcs health-check enable shop --listen 0.0.0.0 --port 8008",
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&listen, "listen", "",
				"the `address`; the default, \"node\", is each node's address on its first link")
			f.StringVar(&port, "port", "", "the TCP `port`; by default 8008")
		},
		Run: func(ctx context.Context, args []string) error {
			var settings []clusterfile.Setting
			if port != "" {
				n, err := strconv.ParseUint(port, 10, 16)
				if err != nil || n == 0 {
					return session.Fail(api.CodeUsage, "invalid --port %q: use a number from 1 to 65535", port)
				}
				settings = append(settings, clusterfile.Setting{Key: "port", Value: strconv.FormatUint(n, 10)})
			}
			if len(args) > 0 {
				if err := checkResource(ctx, s, args[0]); err != nil {
					return err
				}
				settings = append(settings, clusterfile.Setting{Key: "resource", Value: strconv.Quote(args[0])})
			}
			return change(ctx, s, "Enabled health checks. To see the answers: hcs health-check status",
				func(f *fileedit.File) string {
					address := strconv.Quote(cmp.Or(listen, f.Parsed.HealthCheck.Listen, "node"))
					text := clusterfile.Set(f.Text, section, []clusterfile.Setting{{Key: "listen", Value: address}})
					return clusterfile.Set(text, section, settings)
				})
		},
	})
}

func disable(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "disable", Short: "Close the port for health checks on every node", Min: 0, Max: 0,
		Long: "A load balancer that still checks the port then considers every node down.",
		Run: func(ctx context.Context, _ []string) error {
			return change(ctx, s, "Disabled health checks.", func(f *fileedit.File) string {
				if !f.Parsed.HealthCheck.Configured {
					return f.Text
				}
				return clusterfile.Replace(f.Text, section, "")
			})
		},
	})
}

func change(ctx context.Context, s *session.Session, done string, edit func(*fileedit.File) string) error {
	_, changed, err := fileedit.Change(ctx, s, subject, func(f *fileedit.File) (string, error) { return edit(f), nil })
	if err != nil {
		return err
	}
	if changed {
		s.Say("%s", done)
	}
	if s.JSON {
		return s.PrintJSON(map[string]bool{"changed": changed})
	}
	return nil
}

func checkResource(ctx context.Context, s *session.Session, id string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(edit.Resources(doc.Child("configuration")), id) {
		return session.Fail(api.CodeNoSuchObject, "there is no resource %s", id)
	}
	return nil
}
