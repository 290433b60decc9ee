package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/admission"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

func renew(s *session.Session) *cobra.Command {
	var r admission.Request
	var all bool
	return verb.New(verb.Verb{
		Use: "renew [ADDRESS[:PORT]]", Short: "Renew the certificate of this node, or of all nodes, now",
		Min: 0, Max: 1,
		Long: `Certificates are renewed automatically, years before they expire. Use this command if that has
failed on a node. Nothing is interrupted. It also works while the node is stopped.

With ADDRESS, the cluster node at that address issues this node's certificate, and sends the current heartbeat key
and cluster file. This readmits a node that was away too long to catch up, or that lacks the key of the cluster's
CA. This node must be stopped. Get the token with hcs cluster token on another node.`,
		Examples: `  hcs cluster renew --all
  hcs cluster renew 10.0.0.1 --token q5w2ka.… --ca-hash sha256:…`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "every node of the cluster")
			f.StringVar(&r.Token, "token", "", "with ADDRESS: the join `token`")
			f.StringVar(&r.CAHash, "ca-hash", "", "with ADDRESS: the `hash` of the cluster's CA certificate, printed with the token")
		},
		Run: func(ctx context.Context, args []string) error {
			if !configured(s) {
				return session.Fail(api.CodeConfig, "this machine belongs to no cluster: there is no %s", s.Dirs.ClusterFile())
			}
			if len(args) == 0 {
				if r.Token != "" || r.CAHash != "" {
					return session.Fail(api.CodeUsage, "--token and --ca-hash need the ADDRESS of another node")
				}
				return renewBySelf(ctx, s, all)
			}
			if all || r.Token == "" || r.CAHash == "" {
				return session.Fail(api.CodeUsage, "ADDRESS renews only this node, and needs --token and --ca-hash; "+
					"get them with hcs cluster token on another node")
			}
			r.Addr = withPort(args[0])
			return renewByToken(ctx, s, r)
		},
	})
}

// renewBySelf has crmd renew the certificate, or does it while crmd does not run.
func renewBySelf(ctx context.Context, s *session.Session, all bool) error {
	crm := s.CRM()
	defer crm.Close()
	var list []api.Renewal
	err := crm.Call(ctx, http.MethodPost, api.PathRenew, api.RenewRequest{All: all}, &list)
	switch {
	case err == nil:
		return renewed(s, list)
	case !session.NotRunning(err):
		return err
	case all:
		return session.Fail(session.Code(err), "cannot reach the other nodes, because crmd is not running here: %v",
			err)
	}
	if err := pki.Renew(ctx, s.Dirs.PKI(), time.Now(), nil); err != nil {
		return denied(err)
	}
	return renewedHere(s)
}

// denied has the exit code for users who may not change the files.
func denied(err error) error {
	if errors.Is(err, os.ErrPermission) {
		return session.Fail(api.CodePermission,
			"Permission denied: only root may change a certificate while crmd is not running: %v", err)
	}
	return err
}

func renewByToken(ctx context.Context, s *session.Session, r admission.Request) error {
	if err := checkStopped(ctx, s); err != nil {
		return err
	}
	id, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return denied(err)
	}
	if have := pki.Hash(id.CA); !strings.EqualFold(have, strings.TrimSpace(r.CAHash)) {
		return session.Fail(api.CodeConfig, "this node belongs to another cluster: its CA fingerprint is %s, but "+
			"the token is for %s. Run hcs cluster destroy, then hcs cluster join", have, r.CAHash)
	}
	text, err := os.ReadFile(s.Dirs.ClusterFile())
	if err != nil {
		return denied(err)
	}
	file, err := clusterfile.Parse(s.Dirs.ClusterFile(), text)
	if err != nil {
		return session.Fail(api.CodeConfig, "%v", err)
	}
	self := file.Node(id.Name)
	if self == nil {
		return session.Fail(api.CodeConfig, "this node's certificate is for %s, which is not in %s", id.Name, s.Dirs.ClusterFile())
	}
	r.Node = id.Name
	for _, a := range self.Links {
		r.Links = append(r.Links, a.String())
	}
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	m, err := admission.Join(ctx, r)
	if err != nil {
		return err
	}
	if err := m.Renew(s.Dirs); err != nil {
		return fmt.Errorf("cannot install the new certificate: %w. The token has been used; create a new one",
			denied(err))
	}
	return renewedHere(s)
}

func renewedHere(s *session.Session) error {
	id, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return err
	}
	return renewed(s, []api.Renewal{{Node: id.Name, Ends: id.Ends().UnixMilli(), CAEnds: id.CAEnds.UnixMilli()}})
}

// renewed prints what became of each node, and fails when one has no new certificate.
func renewed(s *session.Session, list []api.Renewal) error {
	var failed []string
	for _, r := range list {
		if r.Error != "" {
			failed = append(failed, fmt.Sprintf("cannot renew the certificate of %s: %s", r.Node, r.Error))
			continue
		}
		s.Say("%s has a new certificate, valid until %s.", r.Node, render.Millis(r.Ends).UTC().Format(time.DateOnly))
	}
	if s.JSON {
		if err := s.PrintJSON(list); err != nil {
			return err
		}
	}
	if len(failed) > 0 {
		return session.Fail(api.CodeError, "%s", strings.Join(failed, "\n"))
	}
	return nil
}
