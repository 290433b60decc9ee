package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A standby counts as cut off only when it may connect to nobody. One that nobody has directed looks for a primary by itself.
func TestGaussFacts(t *testing.T) {
	for line, want := range map[string]facts{
		`Primary|Normal|7|00000001/0000A000|0|polling_connection|:0|false|ANY 1 ("n2")|1`: {slots: true, primary: true, term: 7, position: 1<<32 | 0xa000, whole: true, names: `ANY 1 ("n2")`},
		`Pending|Normal|7|0/A000|0|polling_connection|:0|false||0`:                        {term: 7, position: 0xa000},
		`Standby|Disconnected|7|0/A000|0|prohibit_connection|:0|true||0`:                  {term: 7, position: 0xa000, whole: true},
		`Standby|Disconnected|7|0/A000|0|polling_connection|:0|true||0`:                   {term: 7, position: 0xa000, whole: true, source: "anybody"},
		`Standby|WAL segment removed|6|0/A000|0|specify_connection|fd00::1:15401|true||0`: {term: 6, position: 0xa000, whole: true, source: "fd00::1:15401", astray: true},
	} {
		want.replayed = want.position
		if got, err := parseGaussFacts(line); err != nil || got.facts != want {
			t.Errorf("%s: %+v (%v)", line, got.facts, err)
		}
	}
	if _, err := parseGaussFacts("WARNING: something"); err == nil {
		t.Error("a warning is taken for an answer")
	}
}

// A standby of openGauss cannot get what another one has, so the cluster must not choose it.
func TestGauss_NoScoreBesideABetterStandby(t *testing.T) {
	r := arbitration.Record{Generation: 4, Primary: "n3", Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}
	own := arbitration.Member{Node: "n1", Term: 7, Position: 50}
	x := &instance{node: "n1"}
	x.engine = openGauss{x}
	for name, c := range map[string]struct {
		other arbitration.Member
		want  bool
	}{
		"it has more":           {arbitration.Member{Node: "n2", Locked: 4, Term: 7, Position: 60}, true},
		"it has as much":        {arbitration.Member{Node: "n2", Locked: 4, Term: 7, Position: 50}, false},
		"it has spoken later":   {arbitration.Member{Node: "n2", Term: 7, Position: 60}, false},
		"it is not synchronous": {arbitration.Member{Node: "n4", Locked: 4, Term: 7, Position: 60}, false},
	} {
		if got := x.scores().outdated(t.Context(), r, own, []arbitration.Member{own, c.other}); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// gauss runs a part of the agent with programs of openGauss that are these scripts.
func gauss(t *testing.T, config string, programs map[string]string, run func(context.Context, *instance) error) (code int, said, data string) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("root's rights are needed")
	}
	data, err := os.MkdirTemp("/tmp", "gauss") // the server's user has to get there
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(data) })
	files := map[string]string{gaussServer: "", "postmaster.pid": "0\n\n\n15400\n/tmp\n"}
	if config != "" {
		files[gaussConfig] = config
	}
	for name, script := range programs {
		files[name] = "#!/bin/sh\n" + script
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(data, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(data, 0o755); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{"OCF_RESKEY_pgdata": data, "OCF_RESKEY_bindir": data, "OCF_RESKEY_user": "daemon", "HA_RSCTMP": t.TempDir()}
	a := Agent()
	a.Actions = []ocf.Action{{Name: "try", Run: with(run)}}
	var out strings.Builder
	code = ocf.Main(t.Context(), a, ocf.Process{Args: []string{"try"}, Stdout: &out, Stderr: &out, Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	return code, out.String(), data
}

// The line that makes the database read-only comes and goes, and the administrator's file is as before.
func TestGauss_ReadOnlyLeavesTheFileAsItWas(t *testing.T) {
	const config = "# ours\ndefault_transaction_read_only = off\n"
	show := `sed -n 's/^default_transaction_read_only = \([a-z]*\).*/\1/p' "${0%/*}/postgresql.conf" | tail -n 1`
	code, said, data := gauss(t, config, map[string]string{"gsql": show}, func(ctx context.Context, x *instance) error {
		for _, refuse := range []bool{true, true, false} {
			if err := x.engine.refuseWrites(ctx, refuse); err != nil {
				return err
			}
			if now, err := x.engine.sql(ctx, "show"); err != nil || (now == "on") != refuse {
				t.Errorf("it is %q (%v), and writes are to be refused: %v", now, err, refuse)
			}
		}
		return nil
	})
	if after, _ := os.ReadFile(filepath.Join(data, gaussConfig)); code != 0 || string(after) != config {
		t.Errorf("%d %s, and the file is %q", code, said, after)
	}
}

// The offsets are those of ControlFileData in openGauss, which the stand-in lacks.
func TestGauss_StaleTablespaceIsFound(t *testing.T) {
	gauss(t, "", nil, func(_ context.Context, x *instance) error {
		space := filepath.Join(x.data, "space")
		dir := filepath.Join(space, "PG_9.2_201611171_dn_6001")
		shutDownAt := func(checkpoint uint64) {
			control := make([]byte, 8192)
			binary.NativeEndian.PutUint32(control[8:], gaussControlVersion)
			binary.NativeEndian.PutUint32(control[16:], stateInProduction) // another field in openGauss
			binary.NativeEndian.PutUint32(control[20:], stateShutDown)
			binary.NativeEndian.PutUint64(control[32:], checkpoint)
			if err := leave(x.file("global/pg_control"), string(control)); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(leave(x.file("PG_VERSION"), "9.2\n"), os.MkdirAll(dir, 0o755),
			os.Mkdir(x.file("pg_tblspc"), 0o755), os.Symlink(space, x.file("pg_tblspc/16384"))); err != nil {
			t.Fatal(err)
		}
		shutDownAt(0x100)
		x.dir().stampTablespaces()
		if err := os.CopyFS(space+".old", os.DirFS(space)); err != nil {
			t.Fatal(err)
		}
		shutDownAt(0x200)
		x.dir().stampTablespaces()
		if err := x.dir().checkVolumes(); err != nil {
			t.Errorf("the current tablespace: %v", err)
		}
		if err := errors.Join(os.RemoveAll(space), os.Rename(space+".old", space)); err != nil {
			t.Fatal(err)
		}
		wantText(t, "the old tablespace", fmt.Sprint(x.dir().checkVolumes()), "is older than the checkpoint at 0/200")
		if shutDownAt(0x300); x.dir().checkVolumes() != nil {
			t.Error("the stamps count for a server that has since run outside the cluster")
		}
		return nil
	})
}

func TestGauss_BackupIsNotStarted(t *testing.T) {
	for _, c := range []struct{ name, file, text, primary, want string }{
		{"archive recovery", gaussRecoveryConfig, "restore_command = 'cp /a/%f %p'", "", "unfinished restore"},
		{"the last primary", "backup_label", "", nodeA, "cannot start the last primary from a backup"},
		{"a standby", "backup_label", "", nodeB, errIncomplete.Error()},
		{"a new cluster", "backup_label", "", "", "<nil>"},
		{"a finished restore", "recovery.done", "restore_command = 'cp /a/%f %p'", nodeA, "<nil>"},
	} {
		gauss(t, "", nil, func(ctx context.Context, x *instance) error {
			cluster := &testCluster{properties: map[string]*cibxml.Element{}}
			if x.stack, x.node = cluster, nodeA; c.primary != "" {
				r := arbitration.Record{}.After(arbitration.Member{Node: c.primary})
				if err := x.peers().property(ctx, arbitration.Property(x.rsc), "", true, r.Text("none")); err != nil {
					t.Fatal(err)
				}
			}
			if err := leave(x.file(c.file), c.text); err != nil {
				t.Fatal(err)
			}
			wantText(t, c.name, fmt.Sprint(openGauss{x}.refuseBackup(ctx)), c.want)
			return nil
		})
	}
}

func TestGauss_RepairSaysWhyItFails(t *testing.T) {
	repair := func(ctx context.Context, x *instance) error { return x.engine.repair(ctx, "n2", "") }
	if code, said, _ := gauss(t, "", nil, repair); code == 0 || !strings.Contains(said, "postgresql.conf, so openGauss does not know the other servers") {
		t.Errorf("without a configuration: %d %s", code, said)
	}
	code, said, data := gauss(t, "port = 15400\n", map[string]string{"gs_ctl": "echo begins; echo no primary answers; exit 1"}, repair)
	defer os.Remove(data + ".copying")
	if code == 0 || !strings.Contains(said, "gs_ctl build: exit status 1: no primary answers") || !exists(data+".copying") {
		t.Errorf("a build that fails: %d %s", code, said)
	}
}
