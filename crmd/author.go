package crmd

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// origin is the node on which the client of a request runs.
func (t toDC) origin(r *http.Request) string { return cmp.Or(mesh.Peer(r.Context()), t.node) }

// forUser records changes under the name of a user for whom root or pcsd acts.
func (t toDC) forUser(name string) toDC {
	t.user = name
	return t
}

// maxWrappers is how far above a client pcs or crmsh is looked for: they run cibadmin directly or through a shell.
const maxWrappers = 2

// author identifies a local client. The command comes from /proc, so no tool has to report it.
func (t toDC) author(r *http.Request) revision.Origin {
	o := revision.Origin{Author: api.Author{User: cmp.Or(t.user, ipc.Who(r.Context()).User), Node: t.node}}
	cred, local := ipc.Peer(r.Context())
	if !local || cred.PID == 0 { // 0 is a process of another PID namespace
		return o
	}
	o.PID = int(cred.PID)
	o.Args, _ = revision.TypedCommand(proc.Cmdline(o.PID))
	if cred.UID == 0 { // other users must not pass their changes off as an agent's
		o.Agent, _ = proc.Environ(o.PID, "OCF_RESOURCE_INSTANCE")
	}
	if o.Agent != "" {
		return o
	}
	if login := ipc.LoginUser(o.PID); login != o.User {
		o.Login = login
	}
	for pid, n := o.PID, 0; n < maxWrappers; n++ {
		p, err := proc.Read(pid)
		if err != nil {
			break
		}
		pid = p.PPID
		if args, frontEnd := revision.TypedCommand(proc.Cmdline(pid)); frontEnd {
			o.PID, o.Args = pid, args
			break
		}
	}
	return o
}

// clusterRequest names a change that crmd makes by itself, with its purpose for the history.
func clusterRequest(node, purpose string) string {
	return revision.RequestName(rand.Text(), revision.Origin{
		Author: api.Author{User: "hacluster", Node: node, Cluster: true}, Args: strings.Fields("crmd: " + purpose)})
}

// onBehalfOf stamps a write that crmd composes with the author of the request that asked for it.
func onBehalfOf(request string, cmd cib.Command) cib.Command {
	if o, ok := revision.ParseOrigin(request); ok && !o.Cluster && len(o.Args) > 0 {
		cmd.User, cmd.Client, cmd.Origin = o.User, o.Args[0], o.Node
	}
	return cmd
}
