package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/testport"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// The nodes of a testCluster are loopback addresses.
const (
	nodeA = "127.0.0.1"
	nodeB = "127.0.0.2"
	nodeC = "127.0.0.3"

	testResource = "holdfast-test"
)

// testCluster stands in for the cluster stack. It calls the agent's actions on real servers, which share a WAL archive
// and have their postgresql.conf outside the data directory.
type testCluster struct {
	*pair
	nodes []string
	meta  map[string]string
	// fallbacks are the addresses of the nodes whose names do not answer.
	fallbacks map[string]string

	mu          sync.Mutex
	online      []string
	sites       map[string]string    // by node
	attrs       map[[2]string]string // by node and name
	properties  map[string]*cibxml.Element
	removed     bool // the resource is no longer configured
	constraints string
}

// newMachines makes the database of nodeA. Nothing runs.
func newMachines(t *testing.T, settings string, nodes ...string) *testCluster {
	t.Helper()
	p := newServer(t, strconv.Itoa(testport.Reserve(t)), "wal_retrieve_retry_interval=200ms\n"+settings,
		"--wal-segsize=1")
	c := &testCluster{pair: p, nodes: nodes, online: slices.Clone(nodes), meta: map[string]string{},
		attrs: map[[2]string]string{}, properties: map[string]*cibxml.Element{}}
	installAgent(t, filepath.Dir(p.own))
	c.params = map[string]string{"disk_limit": "100"}
	for _, node := range nodes {
		p.run("mkdir", c.dir(node))
		p.run("cp", p.own+"/postgresql.conf", c.conf(node))
		c.configure(node, "listen_addresses='"+node+"'\nunix_socket_directories='"+c.dir(node)+"'")
		t.Cleanup(func() { c.powerOff(node) })
	}
	p.run("rm", p.own+"/postgresql.conf")
	p.run("mv", p.own, c.data(nodeA))
	if c.readMajorVersion() == 13 { // a requirement of docs/databases.md
		for _, node := range nodes {
			c.configure(node, "wal_keep_size=64MB")
		}
	}
	return c
}

// newCluster starts nodeA as the primary, with a table t, and the other nodes as synchronous replicas.
func newCluster(t *testing.T, settings string, nodes ...string) *testCluster {
	t.Helper()
	c := newMachines(t, settings, nodes...)
	c.form()
	c.ask(nodeA, "create table t (n int)")
	return c
}

func (c *testCluster) form() {
	c.t.Helper()
	for _, node := range c.nodes {
		c.must(node, "start")
	}
	c.promote(nodeA)
	c.awaitMembers(c.nodes...)
}

// dir is named after the end of a long name, because the path of a socket is limited.
func (c *testCluster) dir(node string) string {
	return filepath.Dir(c.own) + "/" + node[max(0, len(node)-16):]
}

func (c *testCluster) data(node string) string { return c.dir(node) + "/data" }
func (c *testCluster) conf(node string) string { return c.dir(node) + "/postgresql.conf" }

func (c *testCluster) readMajorVersion() int { return (&instance{data: c.data(nodeA)}).dir().major() }

func (c *testCluster) configure(node, line string) {
	c.t.Helper()
	if err := appendFile(c.conf(node), line+"\n"); err != nil {
		c.t.Fatal(err)
	}
}

func (c *testCluster) query(_ context.Context, xpath string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.formatSection(filepath.Base(xpath))
}

func (c *testCluster) formatSection(name string) (string, error) {
	switch name {
	case "configuration":
		nodes, _ := c.formatSection("nodes")
		resources, _ := c.formatSection("resources")
		constraints := "<constraints>" + c.constraints + "</constraints>"
		return "<configuration>" + nodes + resources + constraints + "</configuration>", nil
	case "crm_config":
		set := cibxml.New("cluster_property_set").Append(slices.Collect(maps.Values(c.properties))...)
		return cibxml.New("crm_config").Append(set).Compact(), nil
	case "resources":
		if c.removed {
			return "<resources/>", nil
		}
		return `<resources><clone id="c"><primitive id="` + testResource + `"/></clone></resources>`, nil
	case "nodes":
		nodes := ""
		for _, node := range c.nodes {
			nodes += fmt.Sprintf(`<node uname=%q><instance_attributes><nvpair name="site" value=%q/>`+
				`</instance_attributes></node>`, node, c.sites[node])
		}
		return "<nodes>" + nodes + "</nodes>", nil
	}
	return "", errors.New("no such object")
}

func (c *testCluster) change(_ context.Context, _, _ string, in *cibxml.Element) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.properties[in.Get("name")] = in
	return nil
}

func (c *testCluster) attributes(_ context.Context, name string) (list []attribute, err error) {
	for _, node := range append(slices.Clone(c.nodes), api.ClusterScope) {
		if value := c.attr(node, name); value != "" {
			list = append(list, attribute{node, value})
		}
	}
	return list, nil
}

func (c *testCluster) publish(_ context.Context, node, name, value string, _ bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.attrs[[2]string{node, name}] = value
	return nil
}

func (c *testCluster) persist(ctx context.Context, name, value string) error {
	return c.publish(ctx, api.ClusterScope, name, value, true)
}

func (c *testCluster) members(context.Context) ([]string, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.online), true, nil
}

func (c *testCluster) attr(node, name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.attrs[[2]string{node, name}]
}

func (c *testCluster) score(node string) int {
	n, _ := strconv.Atoi(c.attr(node, "master-"+testResource))
	return n
}

func (c *testCluster) health(node string) arbitration.Health {
	h, _ := arbitration.ParseHealth(c.attr(node, arbitration.HealthAttribute(testResource)))
	return h
}

func (c *testCluster) record() arbitration.Record {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, _, _ := arbitration.ParseRecord(c.properties[arbitration.Property(testResource)].Get("value"))
	return r
}

// call runs an action on a node, and returns its result.
func (c *testCluster) call(node, action string, run func(context.Context, *instance) error) (result error) {
	c.t.Helper()
	began = time.Now()
	env := map[string]string{"OCF_RESOURCE_INSTANCE": testResource, "HA_RSCTMP": c.dir(node)}
	set := func(prefix string, values map[string]string) {
		for name, value := range values {
			env["OCF_RESKEY_"+prefix+name] = value
		}
	}
	set("", map[string]string{"pgdata": c.data(node), "config_file": c.conf(node), "port": c.port,
		"bindir": c.programs})
	set("CRM_meta_", map[string]string{"on_node": node, "interval": "5000", "timeout": "120000"})
	set("", c.params)
	set("CRM_meta_", c.meta)
	a := Agent()
	a.Validate = nil
	a.Actions = []ocf.Action{{Name: action, Run: with(func(ctx context.Context, x *instance) error {
		x.stack, x.varDir, x.routes = c, c.dir(node), fakeRoutes(c.fallbacks, context.DeadlineExceeded)
		x.background = func(from, how string, _ func(int) bool) error {
			if how == archiveBacklog {
				return postgreSQL{x}.archive().runBackfill(ctx)
			}
			defer removeIfExists(x.resyncer().mendingFile())
			if err := x.engine.repair(ctx, from, how); err != nil {
				c.t.Errorf("repair on %s: %v", node, err)
			}
			return nil
		}
		result = run(ctx, x)
		return nil
	})}}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.t.Context()), 2*time.Minute)
	defer cancel()
	var said strings.Builder
	if ocf.Main(ctx, a, ocf.Process{Args: []string{action}, Stdout: &said, Stderr: &said,
		Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }}) != 0 {
		c.t.Fatalf("%s on %s: %s", action, node, said.String())
	}
	if said.Len() > 0 {
		fmt.Fprintf(c.t.Output(), "%s on %s: %s", action, node, said.String()) // not quoted as the cause of a failure
	}
	return result
}

func (c *testCluster) try(node, action string) error {
	c.t.Helper()
	return c.call(node, action, map[string]func(context.Context, *instance) error{
		"start": start, "stop": stop, "promote": promote, "demote": demote, "notify": notify,
		"monitor": monitor}[action])
}

// must runs an action that has to succeed, and returns its alarms.
func (c *testCluster) must(node, action string) string {
	c.t.Helper()
	err := c.try(node, action)
	if !isWorking(err) {
		c.t.Fatalf("%s on %s: %v", action, node, err)
	} else if err != nil {
		return err.Error()
	}
	return ""
}

// running are the nodes on which the resource is started.
func (c *testCluster) running() []string {
	return slices.DeleteFunc(slices.Clone(c.online), func(node string) bool {
		m, ok := arbitration.ParseMember(node, c.attr(node, arbitration.Property(testResource)))
		return !ok || m.Dead
	})
}

func (c *testCluster) notifyPromotion(when, next string) {
	c.t.Helper()
	maps.Copy(c.meta, map[string]string{"notify_type": when, "notify_operation": "promote",
		"notify_promote_uname": next})
	for _, node := range c.running() {
		c.must(node, "notify")
	}
}

func (c *testCluster) promote(node string) {
	c.t.Helper()
	c.notifyPromotion("pre", node)
	c.must(node, "promote")
	c.notifyPromotion("post", node)
}

// await runs monitors on all nodes until a condition holds. It backs off, because a long wait is for a timeout.
func (c *testCluster) await(what string, holds func() bool) {
	c.t.Helper()
	for since := time.Now(); !holds(); {
		waited := time.Since(since)
		if waited > 2*time.Minute || c.t.Failed() {
			c.t.Fatalf("timed out: %s\n%v\n%v", what, c.record(), c.attrs)
		}
		time.Sleep(min(waited/4, 500*time.Millisecond))
		for _, node := range c.running() {
			c.must(node, "monitor")
		}
	}
}

func (c *testCluster) awaitMembers(nodes ...string) {
	c.t.Helper()
	c.await(fmt.Sprint(nodes, " are the members"), func() bool {
		return c.record().Equal(arbitration.Rule{Copies: len(nodes)/2 + 1, Members: nodes})
	})
}

func (c *testCluster) awaitAnswer(node, statement, want string) {
	c.t.Helper()
	c.await(statement+" on "+node+" is "+want, func() bool {
		var got string
		_ = c.call(node, "sql", func(ctx context.Context, x *instance) (err error) {
			got, err = x.engine.sql(ctx, "set search_path = public", statement)
			return err
		})
		return got == want
	})
}

// powerOff kills the server of a node, and fences the node.
func (c *testCluster) powerOff(node string) {
	c.t.Helper()
	if err := c.call(node, "kill", func(ctx context.Context,
		x *instance) error {
		return x.process().halt(ctx, 0)
	}); err != nil {
		c.t.Error(err)
	}
	_ = os.Remove(c.data(node) + "/postmaster.pid")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.online = slices.DeleteFunc(c.online, func(name string) bool { return name == node })
	maps.DeleteFunc(c.attrs, func(key [2]string, _ string) bool { return key[0] == node })
}

func (c *testCluster) powerOn(node string) {
	c.t.Helper()
	c.online = append(c.online, node)
	c.must(node, "start")
}

func (c *testCluster) expect(node, statement, want string) {
	c.t.Helper()
	if got := c.ask(node, statement); got != want {
		c.t.Errorf("%s on %s: got %q, want %q", statement, node, got, want)
	}
}

// alterSystem is what an administrator does on one server.
func (c *testCluster) alterSystem(node, name, value string) {
	c.t.Helper()
	c.ask(node, "alter system set "+name+" = "+quote(value))
	if err := c.call(node, "reload", func(ctx context.Context, x *instance) error {
		return postgreSQL{x}.config().reloadAndWait(ctx)
	}); err != nil {
		c.t.Fatal(err)
	}
}

// startByHand starts a data directory outside the cluster, on a socket only, and returns the socket's directory.
func (c *testCluster) startByHand(data, options string) string {
	c.t.Helper()
	c.run("mkdir", "-p", data+".sockets")
	c.run("pg_ctl", "-D", data, "-w", "-t", "120", "-l", c.other+".log", "start", "-o",
		"-c config_file="+c.conf(nodeA)+" -p "+c.port+" -h '' -k "+data+".sockets "+options)
	c.t.Cleanup(func() { c.stop(data) })
	return data + ".sockets"
}

func wantText(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q in it", what, got, want)
	}
}
