package cluster

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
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
)

// defaultPort is crmd's port unless the cluster file says otherwise.
const defaultPort = "5420"

// joinLimit bounds the exchange with the cluster.
const joinLimit = time.Minute

func join(s *session.Session) *cobra.Command {
	var r admission.Request
	var o startOptions
	return verb.New(verb.Verb{
		Use: "join ADDRESS[:PORT]", Short: "Join this machine to a cluster", Min: 1, Max: 1,
		Long: `ADDRESS is the address of any node of the cluster. The token comes from hcs cluster token on that
node. It works once, and expires. --ca-hash verifies the identity of the cluster.`,
		Examples: "  hcs cluster join 10.0.0.1 --token q5w2ka.… --ca-hash sha256:…",
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&r.Token, "token", "", "the join `token`")
			f.StringVar(&r.CAHash, "ca-hash", "", "the `hash` of the cluster's CA certificate, printed with the token")
			f.StringVar(&r.Node, "node", "", "this machine's node `name`; the default is its host name")
			f.StringSliceVar(&r.Links, "link", nil,
				"this machine's `address` on each link, in link order; the default is the one that reaches ADDRESS")
			startFlags(f, &o)
		},
		Run: func(ctx context.Context, args []string) error {
			if r.Token == "" || r.CAHash == "" {
				return session.Fail(api.CodeUsage, "--token and --ca-hash are required; to get the whole command, "+
					"run on a cluster node: hcs cluster token")
			}
			r.Addr = withPort(args[0])
			return joinCluster(ctx, s, r, o)
		},
	})
}

// withPort is an address with crmd's port, unless it has one.
func withPort(addr string) string {
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return net.JoinHostPort(strings.Trim(addr, "[]"), defaultPort)
	}
	return addr
}

func joinCluster(ctx context.Context, s *session.Session, r admission.Request, o startOptions) (err error) {
	if configured(s) {
		return session.Fail(api.CodeExists, "%s exists: this machine already belongs to a cluster. hcs cluster "+
			"destroy removes it.", s.Dirs.ClusterFile())
	}
	if r.Node == "" {
		if r.Node, err = hostname(); err != nil {
			return err
		}
	}
	if len(r.Links) == 0 {
		own, err := ownAddress(r.Addr)
		if err != nil {
			return err
		}
		r.Links = []string{own}
	}
	if err := o.check(s, r.Node, parseAddresses(r.Links)); err != nil {
		return err
	}
	jctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	m, err := admission.Join(jctx, r)
	if err != nil {
		return err
	}
	if err := m.Write(s.Dirs); err != nil {
		return fmt.Errorf("cannot join the cluster: %w", err)
	}
	made := Made{Cluster: clusterName(m.File.Text), Node: r.Node}
	s.Say("This machine is node %s of the cluster %s.", r.Node, made.Cluster)
	made.Enabled = configureBoot(ctx, s, o.enable)
	if o.noStart {
		s.Say("Start it with: hcs cluster start")
		return done(s, made)
	}
	if err := startStack(ctx, s, o.limit); err != nil {
		return err
	}
	if !awaitJoin(ctx, s) {
		s.Warn("%s", notJoinedWarning)
	}
	if err := awaitNodeUnit(ctx, s); err != nil {
		return err
	}
	made.Started = true
	s.Say("It is running. Check the cluster with: hcs status")
	return done(s, made)
}

// ownAddress is the address from which this machine reaches another one.
func ownAddress(addr string) (string, error) {
	c, err := net.Dial("udp", addr) // sends nothing; the kernel chooses the way
	if err != nil {
		return "", session.Fail(api.CodeError, "cannot reach %s: %v; give this machine's address with --link ADDRESS",
			addr, err)
	}
	defer c.Close()
	host, _, err := net.SplitHostPort(c.LocalAddr().String())
	return host, err
}

// next prints what to do after init.
func next(ctx context.Context, s *session.Session, made Made, text string) error {
	made.Started = true
	command, err := joinCommand(ctx, s, text, made.Node, "", tokenTTL)
	if err != nil {
		s.Say("It is running. To let other machines join: hcs cluster token (%v)", err)
		return done(s, made)
	}
	made.Join = command
	s.Say("It is running. Check it with: hcs status\n\nAnother machine can join within %s with:\n\n  %s\n",
		render.Span(tokenTTL), command)
	s.Say("Each machine needs its own token: hcs cluster token creates another one.")
	return done(s, made)
}

// joinCommand makes a token and writes the command that uses it. remote names a remote node, "" for a cluster node.
func joinCommand(ctx context.Context, s *session.Session, text, node, remote string,
	ttl time.Duration) (string, error) {
	crm := s.CRM()
	defer crm.Close()
	var t api.Token
	request := api.TokenRequest{TTL: ttl.Milliseconds(), Remote: remote}
	if err := crm.Call(ctx, http.MethodPost, api.PathTokens, request, &t); err != nil {
		return "", err
	}
	addr := "ADDRESS"
	if f, err := clusterfile.Parse("", []byte(text)); err == nil {
		if n := f.Node(node); n != nil && len(n.Links) > 0 {
			addr = n.Links[0].String()
			if f.Cluster.CRMPort != 0 && fmt.Sprint(f.Cluster.CRMPort) != defaultPort {
				addr = net.JoinHostPort(addr, fmt.Sprint(f.Cluster.CRMPort))
			}
		}
	}
	command := "hcs cluster join " + addr
	if remote != "" {
		command = "holdfast-remote join " + addr + " --node " + remote
	}
	return fmt.Sprintf("%s --token %s --ca-hash %s", command, admission.FormatToken(t), t.CAHash), nil
}

// remoteName matches the id of a connection resource, which is the name of its node.
var remoteName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9._-]*$`)

func token(s *session.Session) *cobra.Command {
	var ttl time.Duration
	var list bool
	var remove, remote string
	return verb.New(verb.Verb{
		Use: "token", Short: "Create a token with which a machine can join", Min: 0, Max: 0,
		Long: `Prints the command to run on the new machine. A token works only once, and expires after --ttl.
With --remote, the machine gets only the certificate of that remote or guest node, and no key of the cluster.`,
		Flags: func(f *pflag.FlagSet) {
			ttl = tokenTTL
			verb.Span(f, &ttl, "ttl", "how long the token is valid")
			f.StringVar(&remote, "remote", "", "create the token for the remote or guest node of this `name`")
			f.BoolVar(&list, "list", false, "list the valid tokens instead")
			f.StringVar(&remove, "delete", "", "revoke the token with this `id` instead")
		},
		Run: func(ctx context.Context, _ []string) error {
			crm := s.CRM()
			defer crm.Close()
			switch {
			case remove != "":
				if err := crm.Call(ctx, http.MethodDelete, api.PathTokens+"?id="+remove, nil, nil); err != nil {
					return err
				}
				s.Say("Revoked the token %s.", remove)
				return nil
			case list:
				return listTokens(ctx, s)
			}
			var file api.ClusterFile
			if err := crm.Call(ctx, http.MethodGet, api.PathFile, nil, &file); err != nil {
				return err
			}
			st, err := crmStatus(ctx, s)
			if err != nil {
				return err
			}
			isMember := func(n api.ConfiguredNode) bool { return strings.EqualFold(n.Name, remote) }
			if remote != "" && (!remoteName.MatchString(remote) || slices.ContainsFunc(st.View.Nodes, isMember)) {
				return session.Fail(api.CodeUsage, "invalid --remote %q: use letters, digits, '.', '-' and '_', begin "+
					"with a letter, and do not use the name of a cluster node", remote)
			}
			command, err := joinCommand(ctx, s, file.Text, st.Node, remote, ttl)
			if err != nil {
				return err
			}
			s.Say("%s", command)
			if s.JSON {
				return s.PrintJSON(map[string]string{"join": command})
			}
			return nil
		},
	})
}

func listTokens(ctx context.Context, s *session.Session) error {
	crm := s.CRM()
	defer crm.Close()
	list := []api.Token{}
	if err := crm.Call(ctx, http.MethodGet, api.PathTokens, nil, &list); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(list)
	}
	if len(list) == 0 {
		s.Say("There are no valid tokens.")
		return nil
	}
	t := render.NewTable(s, "token", "valid for")
	for _, x := range list {
		t.Text(x.ID, render.Span(render.Millis(x.Expires).Sub(s.Now())))
	}
	t.Write(s.Out)
	return nil
}
