package cluster

import (
	"context"
	"net/http"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// authkey changes the key of the heartbeats on every member. Its operand is pcs's, where there is a second key.
func authkey(s *session.Session) *cobra.Command {
	var force bool
	return verb.New(verb.Verb{
		Use: "authkey corosync [FILE]", Short: "Rotate the heartbeat key on every node, while the cluster is running",
		Min: 1, Max: 2,
		Long: "The new key is first copied to every member, then activated, and only then is the old key removed, " +
			"so no member is lost. If a member cannot be updated, the old key stays. FILE contains a key of 64 " +
			"hexadecimal digits; without FILE a key is generated.",
		Examples: "# change the key\nhcs cluster authkey corosync",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false,
				"rotate even if a node is down; that node cannot rejoin until it has the new key")
		},
		Complete: func(_ context.Context, args []string) []string {
			if len(args) == 0 {
				return []string{"corosync"}
			}
			return nil
		},
		Run: func(ctx context.Context, args []string) error {
			if args[0] != "corosync" {
				return session.Fail(api.CodeUsage,
					"hcs cluster authkey: unknown key %q; the only one is corosync, the heartbeat key", args[0])
			}
			in := api.KeyChange{Force: force}
			if len(args) > 1 {
				raw, err := os.ReadFile(args[1])
				if err != nil {
					return session.Fail(api.CodeNoSuchObject, "cannot read the new key: %v", err)
				}
				in.Key = strings.TrimSpace(string(raw))
			}
			corosync := s.Corosync()
			defer corosync.Close()
			var st api.KeyStatus
			if err := corosync.Call(ctx, http.MethodPost, api.PathKey, in, &st); err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(st)
			}
			s.Say("Every member uses the new key %s.", st.Key)
			if len(st.Absent) > 0 {
				s.Say("These nodes lack it: %s. Copy %s to them before they start again.",
					strings.Join(st.Absent, ", "), s.Dirs.GossipKey())
			}
			return nil
		},
	})
}
