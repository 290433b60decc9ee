package executor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crmd/executor/systemd"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Config says where the agents are and who receives the results. Dirs and Report are needed. Other empty fields get the
// defaults that the comments name.
type Config struct {
	Dirs paths.Dirs
	// Report is called with every result: one call at a time, and in the order of each resource's operations. It may call
	// the executor's methods. While it blocks, results pile up, but nothing else waits.
	Report func(Result)
	// Stonith carries out the operations of the class stonith. With nil, the answer is that there is no fencer.
	Stonith func(context.Context, DeviceCall) Outcome
	// Connect carries out the operations of ocf:pacemaker:remote. With nil, they go to that agent's file.
	Connect func(context.Context, Op) Outcome
	// Prepare may change what an OCF agent gets. The result is reported for the operation as it was submitted.
	Prepare func(Op) (Op, error)
	// Supervise calls run, which runs an OCF agent, and may correct its outcome. The operation lasts until it returns.
	Supervise func(ctx context.Context, op Op, run func() Outcome) Outcome
	// Stopped reports whether this process was paused and does not yet know what was decided meanwhile. While it returns
	// true, no operation starts; call Thaw when it has become false. nil means never.
	Stopped func() bool
	// FeatureSet is what agents see as OCF_RESKEY_crm_feature_set. The default is 3.16.1.
	FeatureSet string
	OCFRoot    string   // /usr/lib/ocf
	OCFPath    []string // directories with PROVIDER/TYPE below them; the first match is used. Default: OCFRoot/resource.d
	InitDir    string   // /etc/init.d
	FenceDir   string   // /usr/sbin: fence_* agents and the program stonith of cluster-glue, asked for metadata only
	RscTmp     string   // /run/resource-agents: HA_RSCTMP
	// SbinDir is where agents find the cluster's commands (HA_SBIN_DIR). The default is /usr/lib/holdfast/sbin, which has
	// our commands even if Pacemaker's are in /usr/sbin, or /usr/sbin if that does not exist. A directory other than
	// /usr/sbin is also put at the front of PATH.
	SbinDir string
	// SecretsDir contains the files RESOURCE/NAME with the values of parameters that are kept out of the CIB. The default
	// is /var/lib/pacemaker/lrm/secrets.
	SecretsDir string
	// Env is added to the environment of every agent. It overrides everything but the operation's own variables.
	Env     map[string]string
	Systemd systemd.Options
	Log     *slog.Logger
}

// ownCommands is where a package installs the drop-in commands if they must not conflict with Pacemaker's.
const ownCommands = "/usr/lib/holdfast/sbin"

func (c *Config) setDefaults() {
	or := func(field *string, value string) {
		if *field == "" {
			*field = value
		}
	}
	or(&c.FeatureSet, "3.16.1")
	or(&c.OCFRoot, "/usr/lib/ocf")
	or(&c.InitDir, "/etc/init.d")
	or(&c.FenceDir, "/usr/sbin")
	or(&c.RscTmp, "/run/resource-agents")
	if _, err := os.Stat(ownCommands); err == nil {
		or(&c.SbinDir, ownCommands)
	}
	or(&c.SbinDir, "/usr/sbin")
	or(&c.SecretsDir, cibsecret.Dir)
	if len(c.OCFPath) == 0 {
		c.OCFPath = []string{filepath.Join(c.OCFRoot, "resource.d"), paths.FallbackAgents}
	}
	if c.Stopped == nil {
		c.Stopped = func() bool { return false }
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Systemd.Log == nil {
		c.Systemd.Log = c.Log
	}
}

func (c *Config) validate() error {
	var errs []error
	if c.Dirs.Run == "" {
		errs = append(errs, errors.New("executor: Dirs.Run is empty"))
	}
	if c.Report == nil {
		errs = append(errs, errors.New("executor: Report is nil"))
	}
	return errors.Join(errs...)
}

// makeRscTmp makes the directory in which agents keep their state, as a distribution's tmpfiles configuration would.
func makeRscTmp(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("cannot create the agents' runtime directory: %w", err)
	}
	if err := os.Chmod(dir, 0o755|os.ModeSticky); err != nil {
		return fmt.Errorf("cannot create the agents' runtime directory: %w", err)
	}
	return nil
}

// notForAgents are variables of this daemon that would mislead what agents start: a resource would report to our
// supervisor, write to our directories, or run with our memory limit.
var notForAgents = []string{
	"NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES", "MAINPID",
	"INVOCATION_ID", "JOURNAL_STREAM", "SYSTEMD_EXEC_PID", "MEMORY_PRESSURE_WATCH", "MEMORY_PRESSURE_WRITE",
	"RUNTIME_DIRECTORY", "STATE_DIRECTORY",
	"GOMEMLIMIT", "GOGC", "GODEBUG", "GOMAXPROCS", "GOTRACEBACK", "GOCOVERDIR", "GORACE",
}

// baseEnvironment is what every agent gets: this daemon's environment without notForAgents, then the directories, then
// Config.Env.
func baseEnvironment(own []string, c *Config) []string {
	env := map[string]string{"HA_debug": "0"} // without it, PAF logs its debug dumps in every operation
	for _, v := range own {
		name, value, _ := strings.Cut(v, "=")
		if !slices.Contains(notForAgents, name) && !strings.HasPrefix(name, "OCF_") {
			env[name] = value
		}
	}
	path := env["PATH"]
	if path == "" {
		path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	}
	if c.SbinDir != "/usr/sbin" {
		path = c.SbinDir + ":" + path
	}
	env["PATH"] = path
	env["LC_ALL"] = "C"
	env["HA_SBIN_DIR"] = c.SbinDir
	env["HA_RSCTMP"] = c.RscTmp
	for name, value := range c.Env {
		env[name] = value
	}
	list := make([]string, 0, len(env)+16)
	for name, value := range env {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}
