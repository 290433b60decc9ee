package postgres

import (
	"context"
	"os"
	"testing"
)

// A base backup has no symbolic links, so the server lacked its include directory and did not start.
func TestResync_KeepsTheFilesAndLinksOfTheNode(t *testing.T) {
	for name, how := range map[string]string{"rewind": "", "base backup": copyAll} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB)
			for _, node := range c.nodes {
				c.run("sh", "-ec", "echo "+node+" >"+c.data(node)+"/server.crt")
			}
			c.run("sh", "-ec", "cd "+c.data(nodeA)+"; mkdir ../settings; ln -s ../settings conf.d; "+
				"echo cluster_name=own >conf.d/node.conf")
			if how == copyAll { // pg_rewind refuses a link in place of a directory
				c.run("ln", "-s", "../settings", c.data(nodeA)+"/extension")
			}
			c.run("mkdir", "-p", c.data(nodeB)+"/extension/data")
			c.configure(nodeA, "include_dir='"+c.data(nodeA)+"/conf.d'")
			c.notifyPromotion("pre", nodeB)
			c.ask(nodeA, "set synchronous_commit = local; insert into t values (1)")
			c.powerOff(nodeA)
			c.promote(nodeB)
			c.powerOn(nodeA)
			err := c.call(nodeA, "repair", func(ctx context.Context, x *instance) error {
				return x.engine.repair(ctx, nodeB, how)
			})
			if err != nil {
				t.Fatal(err)
			}
			c.expect(nodeA, "show cluster_name", "own")
			if !exists(c.data(nodeA) + "/extension/data") {
				t.Error("a link has replaced a directory of the primary")
			}
			if raw, err := os.ReadFile(c.data(nodeA) + "/server.crt"); string(raw) != nodeA+"\n" {
				t.Errorf("the certificate is that of %s (%v)", raw, err)
			}
		})
	}
}
