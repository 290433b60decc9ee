package postgres

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// stack is the cluster stack of this node, as far as the agent asks it.
type stack interface {
	// query returns the element at an XPath of the CIB.
	query(ctx context.Context, xpath string) (string, error)
	// change carries out an operation of cibadmin on the element at an XPath.
	change(ctx context.Context, op, xpath string, in *cibxml.Element) error
	// attributes returns what the nodes have for the present attribute with that name.
	attributes(ctx context.Context, name string) ([]attribute, error)
	// publish sets the present attribute of a node, and deletes it for "". A private one makes no new plan.
	publish(ctx context.Context, node, name, value string, private bool) error
	// persist sets a cluster-wide attribute that outlasts a power cut, if the stack has those.
	persist(ctx context.Context, name, value string) error
	// members are the nodes that this one can hear, and whether they may act.
	members(ctx context.Context) (nodes []string, quorate bool, err error)
}

type attribute struct{ node, value string }

// askLimit is how long the stack may take for an answer.
const askLimit = 20 * time.Second

// newStack finds out which stack this node has.
func newStack() stack {
	socket := paths.FromEnv().Socket("crmd")
	if _, err := os.Stat(socket); err != nil {
		return commands{}
	}
	return daemon{ipc.NewClient(socket)}
}

// daemon asks this node's crmd directly. An action asks a dozen times, and a program for each question would take most of its time.
type daemon struct{ crm *ipc.Client }

// client is the name by which the configuration remembers who has changed it.
const client = "ocf:holdfast:postgres"

func (d daemon) call(ctx context.Context, method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	return d.crm.Call(ctx, method, path, in, out)
}

func (d daemon) query(ctx context.Context, xpath string) (string, error) {
	var reply api.CIBReply
	err := d.call(ctx, http.MethodPost, api.PathCIB, api.CIBRequest{Op: "query", XPath: xpath, Client: client}, &reply)
	return reply.XML, err
}

func (d daemon) change(ctx context.Context, op, xpath string, in *cibxml.Element) error {
	return d.call(ctx, http.MethodPost, api.PathCIB, api.CIBRequest{Op: op, XPath: xpath, Input: in.Compact(), Client: client}, nil)
}

func (d daemon) attributes(ctx context.Context, name string) (list []attribute, err error) {
	var values []api.AttrValue
	err = d.call(ctx, http.MethodGet, api.PathAttrs+"?"+url.Values{"name": {name}}.Encode(), nil, &values)
	if refused := (*ipc.Error)(nil); errors.As(err, &refused) && refused.Code == api.CodeNoSuchObject {
		return nil, nil
	}
	for _, v := range values {
		list = append(list, attribute{v.Node, v.Value})
	}
	return list, err
}

func (d daemon) publish(ctx context.Context, node, name, value string, private bool) error {
	u := api.AttrUpdate{Op: "update", Node: node, Name: name, Value: value, Dampen: -1, Private: private}
	if value == "" {
		u.Op = "delete"
	}
	return d.call(ctx, http.MethodPost, api.PathAttrs, u, nil)
}

func (d daemon) persist(ctx context.Context, name, value string) error {
	return d.publish(ctx, api.ClusterScope, name, value, true)
}

func (d daemon) members(ctx context.Context) (nodes []string, quorate bool, err error) {
	var s api.CRMStatus
	err = d.call(ctx, http.MethodGet, api.PathCRMStatus, nil, &s)
	for _, m := range s.View.Members {
		nodes = append(nodes, m.Name)
	}
	return nodes, s.View.Quorum.Quorate, err
}

// isNeededForQuorum reports whether the other members have too few votes without a node. A tie-breaker is not foreseen.
func (d daemon) isNeededForQuorum(ctx context.Context, node string) bool {
	var s api.CRMStatus
	if d.call(ctx, http.MethodGet, api.PathCRMStatus, nil, &s) != nil {
		return false
	}
	q := s.View.Quorum
	return !slices.Contains(q.Flags, "AutoTieBreaker") && slices.ContainsFunc(s.View.Members,
		func(m api.Member) bool { return m.Name == node && q.Votes-m.Votes < q.Needed })
}

// commands are those that every stack with Pacemaker's tools has.
type commands struct{}

// run runs one of them. It is not told that an agent calls, since it would then only speak of this node.
func (commands) run(ctx context.Context, name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.WaitDelay = time.Second
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "OCF_") {
			cmd.Env = append(cmd.Env, v)
		}
	}
	return output(cmd)
}

func (c commands) query(ctx context.Context, xpath string) (string, error) {
	return c.run(ctx, "cibadmin", "--query", "--xpath", xpath)
}

func (c commands) change(ctx context.Context, op, xpath string, in *cibxml.Element) error {
	if op == "create" { // Pacemaker would ignore the XPath; this fails too if the property exists
		op, xpath = "modify", fmt.Sprintf(`%s[not(nvpair[@id="%s"])]`, xpath, in.ID())
		in = cibxml.New("cluster_property_set", "id", propertySet).Append(in)
	}
	_, err := c.run(ctx, "cibadmin", "--"+op, "--xpath", xpath, "--xml-text", in.Compact())
	return err
}

func (c commands) attributes(ctx context.Context, name string) (list []attribute, err error) {
	out, err := c.run(ctx, "attrd_updater", "--query", "--all", "--name", name)
	if err != nil {
		if strings.Contains(err.Error(), "does not exist") {
			return nil, nil
		}
		return nil, err
	}
	return parseAttributes(out), nil
}

func parseAttributes(out string) (list []attribute) {
	for line := range strings.Lines(out) {
		if f := strings.Split(line, `"`); len(f) >= 6 { // name="..." host="..." value="..."
			list = append(list, attribute{f[3], f[5]})
		}
	}
	return list
}

func (c commands) publish(ctx context.Context, node, name, value string, private bool) error {
	args := []string{"--node", node, "--name", name, "--update", value}
	if value == "" {
		args = []string{"--node", node, "--name", name, "--delete"}
	}
	if private {
		args = append(args, "--private")
	}
	_, err := c.run(ctx, "attrd_updater", args...)
	return err
}

func (commands) persist(context.Context, string, string) error { return nil }

func (c commands) members(ctx context.Context) (nodes []string, quorate bool, err error) {
	here, err := c.run(ctx, "crm_node", "--partition")
	if err != nil {
		return nil, false, err
	}
	quorum, err := c.run(ctx, "crm_node", "--quorum")
	if err != nil {
		return nil, false, fmt.Errorf("cannot get the quorum state: %w", err)
	}
	return strings.Fields(here), quorum == "1", nil
}
