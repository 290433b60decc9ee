package postgres

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
)

// bindMount makes a directory a mount point, with the same content. TestMain has created a mount namespace.
func bindMount(t *testing.T, dir string) {
	t.Helper()
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("cannot mount here: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
}

func TestBelongsToServer(t *testing.T) {
	data := t.TempDir()
	if err := errors.Join(os.MkdirAll(data+"/fast disk/tables", 0o700), os.Mkdir(data+"/fast", 0o700),
		os.Mkdir(data+"/pg_tblspc", 0o700), os.Symlink(data+"/fast disk/tables", data+"/pg_tblspc/1")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"base/pgsql_tmp": true, "log": true, "fast disk": true, "fast": false} {
		if got := bare(instance{data: data}).dir().belongsToServer(name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestResync_LeavesMountPointsIntact(t *testing.T) {
	for name, isRewound := range map[string]bool{"pg_wal": true, "pg_archive": false} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "", nodeA, nodeB)
			for _, node := range c.nodes {
				c.must(node, "stop")
			}
			c.run("mkdir", "-p", c.data(nodeA)+"/"+name)
			bindMount(t, c.data(nodeA)) // that is no obstacle
			bindMount(t, c.data(nodeA)+"/"+name)
			c.run("touch", c.data(nodeA)+"/"+name+"/000000010000000000000001.partial")
			c.form()
			c.must(nodeA, "monitor")
			wantText(t, "the notes", strings.Join(c.health(nodeA).Notes, "\n"), name+" is a mount point")
			c.diverge()
			methods := []string{copyAll, ""}
			if isRewound {
				methods = methods[:1]
			}
			for _, how := range methods {
				err := c.resync(how)
				if err == nil {
					t.Fatal("the resync has succeeded")
				}
				wantText(t, "the error", err.Error(), name+" is a mount point")
				c.runAsRoot(nodeA, "test -e PG_VERSION; test -e "+name+"/*1.partial; test ! -e ../data.copying")
			}
			if isRewound {
				c.mustResync("")
			}
		})
	}
}

func TestResync_FromAServerWithLostAndFound(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.runAsRoot(nodeA, "mkdir -m 700 lost+found pg_wal/lost+found")
	c.form()
	c.ask(nodeA, "create table t (n int)")
	c.runAsRoot(nodeA, "mkdir -m 700 pg_wal/lost+found")
	c.diverge()
	c.mustResync("")

	c.runAsRoot(nodeB, "mkdir -m 700 lost+found; touch lost+found/#12")
	err := c.resync(copyAll)
	if _, deleted := os.Stat(c.data(nodeA) + "/PG_VERSION"); err == nil || deleted != nil {
		t.Fatalf("the database is deleted (%v)", err)
	}
	wantText(t, "the error", err.Error(), lostAndFound)
}
