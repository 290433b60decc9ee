package postgres

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/internal/account"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// instance is the context of one action on this node. parts.go lists the parts that work with it.
type instance struct {
	call   *ocf.Call
	stack  stack
	engine engine
	routes *routes
	node   string
	rsc    string // the resource, without the number of the instance
	data   string
	varDir string // the cluster's state directory
	// mayEvict allows terminating client sessions to get a connection.
	mayEvict bool
	kept     *keeper // nil where every question has a connection of its own
	// reports is the health that the members have published, by node.
	reports map[string]arbitration.Health
	// followsPrimary is set when this replica is unlocked and its source is the running primary.
	followsPrimary bool
	kinds          map[string]arbitration.Kind
	// directoryUser asks the directory services for the server's user, at most once.
	directoryUser func() (account.User, error)
	// background starts a copy, a rewind or a backfill. Tests run it in their own process.
	background func(from, how string, isRecorded func(pid int) bool) error
}

// newInstance does not touch the database's disks, so its result has no engine.
func newInstance(c *ocf.Call) *instance {
	x := &instance{call: c, stack: newStack(), node: c.Meta("on_node"), data: filepath.Clean(c.Text("pgdata")),
		kinds: readKinds(c)}
	x.directoryUser = sync.OnceValues(x.programs().queryDirectoryUser)
	x.rsc, _, _ = strings.Cut(c.Instance, ":")
	if x.node == "" {
		x.node, _ = os.Hostname()
	}
	return x
}

func open(c *ocf.Call) *instance {
	x := newInstance(c)
	x.varDir, x.routes = paths.FromEnv().Var, newRoutes(x.prober().dialServer)
	x.mayEvict = slices.Contains([]string{"start", "promote", "notify"}, c.Action)
	x.engine, x.background = engineOf(x), x.resyncer().spawn
	return x
}

func (x *instance) file(name string) string { return filepath.Join(x.data, name) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// leave writes a state file for later calls.
func leave(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o600)
}

// empty reports whether there is no database in the data directory.
func (x dataDir) empty() bool { return !exists(x.file("PG_VERSION")) || exists(x.copying()) }

// glob returns the paths in the data directory that match a relative pattern.
func (x dataDir) glob(pattern string) []string { return globIn(x.data, pattern) }

// globIn takes the name of the directory literally, even if it has brackets or backslashes.
func globIn(dir, pattern string) []string {
	paths, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are well-formed
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths
}

// copying is a file that exists while the data directory has a part of a copy.
func (x dataDir) copying() string { return x.data + ".copying" }

// version is the major version of the database, "" without one.
func (x dataDir) version() string {
	raw, _ := os.ReadFile(x.file("PG_VERSION"))
	return strings.TrimSpace(string(raw))
}

// major is the same as a number, 0 without a database.
func (x dataDir) major() int {
	n, _ := strconv.Atoi(x.version())
	return n
}

// program finds a program of the server. Without a database it is that of the newest version.
func (x programs) program(name string) (string, error) {
	dirs := []string{x.call.Text("bindir")}
	if dirs[0] == "" {
		version := x.dir().version()
		if version == "" {
			version = "[1-9][0-9]"
		}
		dirs = nil
		for _, pattern := range []string{"/usr/lib/postgresql/" + version + "/bin", "/usr/pgsql-" + version + "/bin"} {
			found, _ := filepath.Glob(pattern)
			slices.Reverse(found)
			dirs = append(dirs, found...)
		}
		dirs = append(dirs, "/usr/bin", "/usr/local/bin")
	}
	for _, dir := range dirs {
		if path := filepath.Join(dir, name); exists(path) {
			return path, nil
		}
	}
	return "", ocf.Errorf(ocf.ErrInstalled, "there is no %s in %s; install %s, or set bindir", name, strings.Join(dirs, ", "), x.name())
}

// command prepares a program of the server, which runs as the server's user.
func (x programs) command(ctx context.Context, name string, args ...string) (*exec.Cmd, error) {
	path, err := x.program(name)
	if err != nil {
		return nil, err
	}
	who, err := x.dir().account()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Dir = "/"
	cmd.Env = []string{"PATH=" + filepath.Dir(path) + ":/usr/bin:/bin", "LC_ALL=C", "PGCONNECT_TIMEOUT=5"}
	cmd.Env = append(cmd.Env, x.engine.environment(path)...)
	if home := x.home(); home != "" {
		cmd.Env = append(cmd.Env, "HOME="+home, "USER="+x.call.Text("user"))
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: who}
	cmd.WaitDelay = time.Second
	return cmd, nil
}

// run runs a program of the server and returns its output. What it complains of is the error.
func (x programs) run(ctx context.Context, name string, args ...string) (string, error) {
	cmd, err := x.command(ctx, name, args...)
	if err != nil {
		return "", err
	}
	return output(cmd)
}

func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if err != nil {
		if said := strings.Join(strings.Fields(stderr.String()), " "); said != "" {
			return stdout.String(), fmt.Errorf("%s: %s", filepath.Base(cmd.Path), said)
		}
		return stdout.String(), fmt.Errorf("%s: %w", filepath.Base(cmd.Path), err)
	}
	return strings.TrimSpace(stdout.String()), nil
}

const unknownSystem = "none"

// system identifies the database: all copies of it have the same number. It is the first one in the control file.
func (x dataDir) system() string {
	raw, err := os.ReadFile(x.file("global/pg_control"))
	if err != nil || len(raw) < 8 {
		return unknownSystem
	}
	return strconv.FormatUint(binary.NativeEndian.Uint64(raw), 10)
}
