package node

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

const text = `[cluster]
name = "shop"
[[node]]
name = "n1"
id = 1
links = ["127.0.0.1"]
[[node]]
name = "n2"
id = 2
links = ["198.51.100.77"]
`

// machine has a cluster file, and a certificate for a node when one is named.
func machine(t *testing.T, certified string) paths.Dirs {
	t.Helper()
	dirs := paths.Dirs{Etc: t.TempDir()}
	write(t, dirs, text)
	if certified == "" {
		return dirs
	}
	ca, err := pki.NewAuthority("shop")
	if err != nil {
		t.Fatal(err)
	}
	csr, key, err := pki.Request(certified)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.Sign(certified, csr)
	if err == nil {
		err = pki.Write(dirs.PKI(), ca.CertPEM, nil, cert, key)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dirs
}

// write replaces the cluster file, as atomicfile does.
func write(t *testing.T, dirs paths.Dirs, text string) {
	t.Helper()
	next := filepath.Join(dirs.Etc, "next")
	if err := os.WriteFile(next, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, dirs.ClusterFile()); err != nil {
		t.Fatal(err)
	}
}

func TestFind_AllDaemonsOfAMachineAreTheSameNode(t *testing.T) {
	for _, c := range []struct{ what, certified, name, want string }{
		{"the certificate counts more than an address", "n2", "", "n2"},
		{"the administrator's word counts most", "n2", "n1", "n1"},
		{"without a certificate the address tells", "", "", "n1"},
		{"a certificate for a node that is gone does not count", "n9", "", "n1"},
	} {
		t.Run(c.what, func(t *testing.T) {
			dirs := machine(t, c.certified)
			f, err := ReadFile(dirs)
			if err != nil {
				t.Fatal(err)
			}
			n, err := Find(dirs, c.name, f.Load())
			if err != nil || n.Name != c.want {
				t.Errorf("%+v, %v, want %s", n, err, c.want)
			}
		})
	}
	dirs := machine(t, "n9")
	f, err := ReadFile(dirs)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := Certified(dirs, f.Load()); err == nil || !strings.Contains(err.Error(), `"n9"`) || !strings.Contains(err.Error(), "n1, n2") {
		t.Errorf("a certificate for another node: %v", err)
	}
}

func TestReadFile_SaysWhatToDoWithoutOne(t *testing.T) {
	if _, err := ReadFile(paths.Dirs{Etc: t.TempDir()}); err == nil || !strings.Contains(err.Error(), "hcs cluster init") {
		t.Error(err)
	}
}

// lines are what a log writes.
type lines chan string

func (l lines) Write(b []byte) (int, error) {
	l <- string(b)
	return len(b), nil
}

// A file with an error changes nothing; the next good one counts, also when it is as long and as old as the one before.
func TestFollow_TakesEveryGoodFile(t *testing.T) {
	dirs := machine(t, "")
	f, err := ReadFile(dirs)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done, levels := make(chan struct{}), make(chan string, 8)
	var level slog.LevelVar
	problems := make(lines, 8)
	go func() {
		defer close(done)
		f.Follow(ctx, slog.New(slog.NewTextHandler(problems, &slog.HandlerOptions{Level: slog.LevelError})), func(f *clusterfile.File) {
			SetLevel(&level, f)
			levels <- level.Level().String()
		})
	}()
	defer func() { cancel(); <-done }()
	next := func(text, want string) {
		t.Helper()
		write(t, dirs, text)
		select {
		case got := <-levels:
			if got != want {
				t.Errorf("the level is %s, want %s", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("%s: not within a minute", want)
		}
	}
	next(text+"[logging]\nlevel = \"debug\"\n", "DEBUG")
	write(t, dirs, "[cluster\n")
	select {
	case said := <-problems:
		if !strings.Contains(said, "cannot read") {
			t.Errorf("the log says %s", said)
		}
	case <-time.After(time.Minute):
		t.Fatal("the log does not say that the file has an error")
	}
	if f.Load().Logging.Level != "debug" {
		t.Error("a file with an error is in force")
	}
	next(text+"[logging]\nlevel = \"error\"\n", "ERROR")
}

func TestReadFileOrLastGood(t *testing.T) {
	old := strings.Replace(text, "shop", "old", 1)
	for name, c := range map[string]struct{ file, copy, cluster, err string }{
		"a valid file":    {file: text, copy: old, cluster: "shop"},
		"an invalid file": {file: "token =", copy: old, cluster: "old"},
		"a blank file":    {file: "\n", copy: old, cluster: "old"},
		"no copy":         {file: "token =", err: "cluster.toml:1"},
		"an invalid copy": {file: "token =", copy: "[", err: "cluster.toml:1"},
		"no file":         {copy: old, err: "hcs cluster init"},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := paths.Dirs{Etc: t.TempDir()}
			for suffix, content := range map[string]string{"": c.file, paths.LastGoodSuffix: c.copy} {
				if content == "" {
					continue
				}
				if err := os.WriteFile(dirs.ClusterFile()+suffix, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			f, err := ReadFileOrLastGood(dirs, slog.New(slog.DiscardHandler))
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Errorf("got %v, want %s", err, c.err)
				}
				return
			}
			if err != nil || f.Load().Cluster.Name != c.cluster {
				t.Fatalf("did not read the cluster %s: %v", c.cluster, err)
			}
			write(t, dirs, text+"# corrected\n")
			if changed, err := f.read(); !changed || f.Load().Cluster.Name != "shop" {
				t.Errorf("did not follow the corrected file: %v", err)
			}
		})
	}
}
