package qdevice

import (
	"context"
	"encoding/base64"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/qdevice/credentials"
)

func encode64(raw []byte) string           { return base64.StdEncoding.EncodeToString(raw) }
func decode64(text string) ([]byte, error) { return base64.StdEncoding.DecodeString(text) }

// quote quotes a word for a shell.
func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// modelWords accepts the words that pcs has here: model net, or net.
func modelWords(args []string) error {
	switch strings.Join(args, " ") {
	case "", "model net", "net":
		return nil
	}
	return session.Fail(api.CodeUsage, "%q: the only model of a quorum device is net", strings.Join(args, " "))
}

func setup(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "setup [model net]", Short: "Create the certificates of a quorum device server on this machine",
		Min: 0, Max: 2,
		Long: "Creates a CA and the server's certificate. The machine must not be a node of a cluster that it " +
			"arbitrates for.",
		Run: func(_ context.Context, args []string) error {
			if err := modelWords(args); err != nil {
				return err
			}
			dir := s.Dirs.Qnetd()
			err := credentials.Setup(dir)
			if errors.Is(err, credentials.ErrExists) {
				return session.Fail(api.CodeExists, "%v; hcs qdevice renew renews the server's certificate, hcs "+
					"qdevice destroy removes everything", err)
			}
			if err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("Created the CA %s and the server's certificate. Start the server: hcs qdevice serve",
				credentials.CAPath(dir))
			if s.JSON {
				return s.PrintJSON(map[string]string{"ca": credentials.CAPath(dir)})
			}
			return nil
		},
	})
}

func renew(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "renew", Short: "Renew the quorum device server's certificate, under the same CA", Min: 0, Max: 0,
		Long: "A running server uses it for new connections. Nothing has to be done on the clusters.",
		Run: func(_ context.Context, _ []string) error {
			if err := credentials.RenewServer(s.Dirs.Qnetd()); err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("The server has a new certificate.")
			return nil
		},
	})
}

func signCommand(s *session.Session) *cobra.Command {
	out := ""
	return verb.New(verb.Verb{
		Use: "sign CLUSTER REQUEST", Short: "Sign the certificate request of a cluster", Min: 2, Max: 2,
		Long: `CLUSTER is the name of the cluster in its configuration. The certificate is valid for this name only. The request can also come from
corosync-qdevice-net-certutil -r. The certificate is written as DER, which both kinds of clusters accept.`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVarP(&out, "output", "o", "", "`file` for the certificate; the default is cluster-CLUSTER.crt")
		},
		Run: func(_ context.Context, args []string) error {
			raw, err := os.ReadFile(args[1])
			if err != nil {
				return session.Fail(api.CodeNoInput, "%v", err)
			}
			der, err := credentials.Sign(s.Dirs.Qnetd(), args[0], raw)
			if err != nil {
				return session.Fail(api.CodeConfig, "%v", err)
			}
			if out == "" {
				out = "cluster-" + args[0] + ".crt"
			}
			if err := atomicfile.Write(out, der, 0o644); err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("Wrote the certificate of cluster %s to %s. The cluster also needs the CA certificate: %s",
				args[0], out, credentials.CAPath(s.Dirs.Qnetd()))
			if s.JSON {
				return s.PrintJSON(map[string]string{"certificate": out, "ca": credentials.CAPath(s.Dirs.Qnetd())})
			}
			return nil
		},
	})
}

func destroy(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "destroy [model net]", Short: "Remove the CA and certificates of the quorum device server", Min: 0, Max: 2,
		Long: "Stop the server first. The certificates that it signed become invalid, even if you set up a new server.",
		Run: func(_ context.Context, args []string) error {
			if err := modelWords(args); err != nil {
				return err
			}
			dir := s.Dirs.Qnetd()
			if err := s.Confirm("Remove " + dir + " with the CA of the quorum device server?"); err != nil {
				return err
			}
			if err := os.RemoveAll(dir); err != nil {
				return session.Fail(api.CodeCantCreate, "%v", err)
			}
			s.Say("Removed %s.", dir)
			return nil
		},
	})
}
