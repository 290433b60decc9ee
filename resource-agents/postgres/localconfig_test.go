package postgres

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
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
			c.diverge()
			c.mustResync(how)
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

// runAsRoot runs a script in the data directory of a node, whose name is $node.
func (c *testCluster) runAsRoot(node, script string) string {
	c.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir, cmd.Env = c.data(node), append(os.Environ(), "node="+node)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// diverge fails over to nodeB, and starts nodeA with a write that nodeB lacks.
func (c *testCluster) diverge() {
	c.t.Helper()
	c.notifyPromotion("pre", nodeB)
	c.ask(nodeA, "set synchronous_commit = local; insert into t values (1)")
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.powerOn(nodeA)
}

// resync resyncs nodeA from nodeB.
func (c *testCluster) resync(how string) error {
	c.t.Helper()
	return c.call(nodeA, "repair", func(ctx context.Context, x *instance) error {
		return x.engine.repair(ctx, nodeB, how)
	})
}

// mustResync checks that nodeA has the data of nodeB, and that a rewind has not fallen back to a base backup.
func (c *testCluster) mustResync(how string) {
	c.t.Helper()
	if err := c.resync(how); err != nil {
		c.t.Fatal(err)
	}
	c.expect(nodeA, "select count(*) from t", "0")
	if label := c.runAsRoot(nodeA, "cat backup_label.old"); strings.Contains(label, "pg_rewind") != (how == "") {
		c.t.Errorf("the resync has used the wrong method:\n%s", label)
	}
}

// All nodes have these files, each with its own content.
func TestResync_KeepsLocalFilesOfEveryKind(t *testing.T) {
	const files = "server.key root.crl root.crt ssl/own/server.crt conf.d/node.conf log/crash.log logs/crash.log"
	for name, how := range map[string]string{"rewind": "", "base backup": copyAll} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB)
			for _, node := range c.nodes {
				c.runAsRoot(node, `mkdir -p ssl/own conf.d log ../logs; touch ../ca; ln -s ../logs logs
ln -s ../ca root.crt; echo $node | tee `+files+`
chown -R postgres: . ../logs; chmod 400 server.key; chown root root.crl; chmod 644 root.crl`)
			}
			c.runAsRoot(nodeA, `umask 22; mkdir -p only/here $(printf 'Z\374rich'); chown postgres Z*
echo $node >only/here/node.keytab`)
			c.diverge()
			c.mustResync(how)
			for _, file := range append(strings.Fields(files), "only/here/node.keytab") {
				if got := c.run("cat", c.data(nodeA)+"/"+file); got != nodeA {
					t.Errorf("%s is that of %s", file, got)
				}
			}
			if got := c.runAsRoot(nodeA, "stat -c %U:%a server.key root.crl"); got != "postgres:400\nroot:644" {
				t.Errorf("the owners and modes are %q", got)
			}
			c.runAsRoot(nodeA, "test -L logs; test -L root.crt; test ! -e ../data.config")
		})
	}
}

func TestResync_KeepsTheLogsAcrossAnInterruption(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	for _, node := range c.nodes {
		c.runAsRoot(node, "mkdir log; echo $node | tee log/crash.log server.crt; chown -R postgres: .")
	}
	c.diverge()
	err := c.call(nodeA, "repair", func(ctx context.Context, x *instance) error {
		return errors.Join(x.backup().saveLocalConfig(), x.backup().copy(ctx, nodeB))
	})
	if err != nil {
		t.Fatal(err)
	}
	c.mustResync(copyAll)
	if got := c.runAsRoot(nodeA, "cat log/crash.log server.crt"); got != nodeA+"\n"+nodeA {
		t.Errorf("the files are those of %q", got)
	}
}

// A backup tool may read the data directory as a member of the server's group.
func TestGroupAccess_CoversReplicasAndTheAgentsFiles(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.runAsRoot(nodeA, "chmod -R g+rX .")
	c.params["settings"] = "work_mem='8MB'"
	c.form()
	c.ask(nodeA, "create table t (n int)")
	c.diverge()
	c.awaitMembers(nodeA, nodeB)
	for _, node := range c.nodes {
		c.must(node, "stop")
		if closed := c.runAsRoot(node, "find . ! -perm -g+r"); closed != "" {
			t.Errorf("on %s the group cannot read:\n%s", node, closed)
		}
	}
}

// Only the dry run gets restore_command, because the configuration files are deleted after it.
func TestRewind_FetchesItsOwnWALFromTheArchive(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	for _, node := range c.nodes { // before version 15, pg_rewind looks only here
		c.run("cp", c.conf(node), c.data(node))
	}
	c.params["config_file"] = ""
	c.ask(nodeA, "checkpoint")
	segment := c.ask(nodeA, "select pg_walfile_name(pg_switch_wal())")
	c.await("the checkpoint is archived", func() bool { return exists(c.archive() + "/" + segment) })
	c.notifyPromotion("pre", nodeB)
	c.ask(nodeA, "set synchronous_commit = local; insert into t values (1)")
	c.ask(nodeA, "checkpoint")
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.powerOn(nodeA)
	c.runAsRoot(nodeA, "rm -f pg_wal/"+segment)
	c.mustResync("")
}

// Without a base backup to fall back to, a failed dry run has to be final.
func TestRewind_LeavesTheDataIfNoBaseBackupIsPossible(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	for _, node := range c.nodes {
		c.runAsRoot(node, "touch ../ca; ln -s ../ca root.crt")
	}
	c.runAsRoot(nodeB, "umask 77; touch left-by-root")
	c.diverge()
	if err := c.resync(""); err == nil {
		t.Fatal("the resync has succeeded")
	}
	c.runAsRoot(nodeA, "test -L root.crt; test ! -e ../data.copying")
}

func TestSavedConfig_IsOnTheVolumeOfALinkedDataDirectory(t *testing.T) {
	link, volume := t.TempDir()+"/data", resolve(t.TempDir())
	if err := errors.Join(os.Mkdir(volume+"/shop", 0o700), os.Symlink(volume+"/shop", link)); err != nil {
		t.Fatal(err)
	}
	backup := bare(instance{data: link}).backup()
	if got := backup.savedConfig(); got != volume+"/shop.config" {
		t.Errorf("got %s", got)
	}
	if err := os.Mkdir(link+".config", 0o700); err != nil {
		t.Fatal(err)
	}
	if got := backup.savedConfig(); got != link+".config" {
		t.Errorf("an older agent's interrupted resync continues with %s", got)
	}
}
