package postgres

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestSocket_MayBeRelativeOrAbstract(t *testing.T) {
	for name, dir := range map[string]string{"in the data directory": ".", "beside it": "..", "abstract": "@NODE"} {
		t.Run(name, func(t *testing.T) {
			c := newMachines(t, "", nodeA, nodeB)
			if name == "abstract" && c.readMajorVersion() < 14 {
				dir = ".."
			}
			for _, node := range c.nodes {
				c.configure(node, "unix_socket_directories='"+strings.ReplaceAll(dir, "NODE", node)+"'")
			}
			c.form()
			c.ask(nodeA, "create table t as select 1")
			c.ask(nodeA, "checkpoint")
			c.notifyPromotion("pre", nodeB)
			c.ask(nodeA, "set synchronous_commit = local; insert into t values (2)")
			c.powerOff(nodeA)
			c.promote(nodeB)
			c.powerOn(nodeA)
			c.awaitMembers(nodeA, nodeB)
			c.awaitAnswer(nodeA, "table t", "1")
		})
	}
}

func TestSocket_StartWithoutOneNamesTheSetting(t *testing.T) {
	c := newMachines(t, "", nodeA)
	c.configure(nodeA, "unix_socket_directories=''")
	err := c.try(nodeA, "start")
	if !isRetryable(t, err) {
		t.Error("the start is not retried")
	}
	wantText(t, "the error", err.Error(), "unix_socket_directories")
	c.must(nodeA, "stop")
}

// A server that lacks WAL is resynced, and the error of the only one advises to restore a backup.
func TestSocket_UnreachableServerIsNotTakenForOneWithoutWAL(t *testing.T) {
	c := newMachines(t, "", nodeA)
	c.must(nodeA, "start")
	c.run("rm", c.dir(nodeA)+"/.s.PGSQL."+c.port)
	err := c.call(nodeA, "monitor", func(ctx context.Context, x *instance) error {
		_, err := x.engine.sql(ctx, "select 1")
		return x.lifecycle().silence(ctx, err)
	})
	if errors.Is(err, errIncomplete) {
		t.Fatal(err)
	}
	wantText(t, "the error", err.Error(), c.dir(nodeA))
}
