package web

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/bundle"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/site"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/tasks"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func openCommand(s *session.Session, main tasks.Main) *cobra.Command {
	var port uint16
	return verb.New(verb.Verb{
		Use: "open BUNDLE", Short: "Show a support bundle in a browser, without a cluster", Min: 1, Max: 1,
		Long: `BUNDLE is a file of hcs incidents bundle. The command prints a single-use link, and serves on 127.0.0.1
until it is interrupted.`,
		Examples: "  hcs web open holdfast-20241017-104512.tar.gz",
		Flags:    func(f *pflag.FlagSet) { f.Uint16Var(&port, "port", 0, "the TCP `port`; by default a free one") },
		Run: func(ctx context.Context, args []string) error {
			if s.CIBFile != "" {
				return session.Fail(api.CodeUsage, "a bundle has its own CIB; leave out --cib")
			}
			b, err := bundle.Read(args[0])
			if err != nil {
				return session.Fail(api.CodeNoInput, "%v", err)
			}
			store, err := logins.Open("")
			if err != nil {
				return err
			}
			link, err := store.Create(time.Now(), protocol.Login{Kind: protocol.Link, ReadOnly: true}, longLifetime)
			if err != nil {
				return err
			}
			listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				return err
			}
			defer listener.Close()
			return b.Serve(ctx, *s, main, store, func(ctx context.Context, socket string) error {
				url := formatLink("http://"+listener.Addr().String(), link.Secret)
				s.Say("Open this link. It works once. Ctrl-C stops the server.\n\n  %s", url)
				if s.JSON {
					if err := s.PrintJSON(granted{link, url}); err != nil {
						return err
					}
				}
				handler := site.NewHandler(site.Config{Broker: socket, Instance: listener.Addr().String()})
				return site.Serve(ctx, listener, handler, nil, newLog(s))
			})
		},
	})
}
