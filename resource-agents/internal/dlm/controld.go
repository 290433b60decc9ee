// Package dlm runs the distributed lock manager: the resource agent controld, and the fence agent dlm_stonith.
package dlm

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/ondemand"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

const (
	pidFile      = "/run/dlm_controld/dlm_controld.pid"
	configfs     = "/sys/kernel/config"
	pollInterval = 100 * time.Millisecond
)

// Agent describes the agent controld.
func Agent() *ocf.Agent {
	return &ocf.Agent{
		Name: "controld", Version: "1.0", Short: "Runs the distributed lock manager (DLM)",
		Long: `This agent runs dlm_controld, which GFS2 and shared volume groups need. Clone it with
interleave=true, and set no-quorum-policy=freeze.`,
		Params: []ocf.Param{
			{Name: "args", Type: ocf.Text, Default: "-s 0", Short: "Options of dlm_controld",
				Long: "The options of dlm_controld. The default leaves startup fencing to the cluster."},
			{Name: "daemon", Type: ocf.Text, Default: "dlm_controld", Short: "The program",
				Long: "The name or path of dlm_controld."},
			{Name: "allow_stonith_disabled", Type: ocf.Boolean, Default: "false", Short: "Start without fencing",
				Long: "Whether DLM starts although stonith-enabled is false. A node failure then blocks it."},
		},
		Actions: []ocf.Action{
			{Name: "start", Timeout: "90s", Run: start},
			{Name: "stop", Timeout: "100s", Run: stop},
			{Name: "monitor", Timeout: "20s", Interval: "10s", Depth: "0", Run: monitor},
		},
		Validate: func(c *ocf.Call) error {
			if c.Meta("globally_unique") == "true" {
				return ocf.Errorf(ocf.ErrConfigured, "invalid globally-unique=true: a node runs one dlm_controld")
			}
			if _, err := exec.LookPath(c.Text("daemon")); err != nil {
				return ocf.Errorf(ocf.ErrInstalled, "cannot find %s: install dlm-controld", c.Text("daemon"))
			}
			return nil
		},
	}
}

func call(ctx context.Context, daemon, method, path string, in, out any) error {
	client := ipc.NewClient(paths.FromEnv().Socket(daemon))
	defer client.Close()
	return client.Call(ctx, method, path, in, out)
}

// poll repeats check until it succeeds. At the end of ctx it returns the last failure before that.
func poll(ctx context.Context, check func() error) error {
	return retry.Do(ctx, pollInterval, retry.Always, check)
}

// findDaemon returns the pid of dlm_controld, or 0. A zombie has no executable.
func findDaemon() int {
	text, _ := os.ReadFile(pidFile) // absent when it is not running
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if exe, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)); strings.Contains(exe, "dlm_controld") {
		return pid
	}
	return 0
}

func listLockspaces() []os.DirEntry {
	spaces, _ := os.ReadDir("/sys/kernel/dlm") // absent without the module
	return spaces
}

// checkAbandoned fails if the kernel has lockspaces. Without their dlm_controld, only a reboot removes them.
func checkAbandoned() error {
	if spaces := listLockspaces(); len(spaces) > 0 {
		return fmt.Errorf("dlm_controld has exited and left the lockspace %s: reboot this node", spaces[0].Name())
	}
	return nil
}

func monitor(context.Context, *ocf.Call) error {
	if pid := findDaemon(); pid != 0 {
		return checkFenceAgent(inspectDaemon(pid))
	}
	if err := checkAbandoned(); err != nil {
		return err
	}
	return ocf.ErrNotRunning
}

func start(ctx context.Context, c *ocf.Call) error {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()
	if pid := findDaemon(); pid != 0 && checkFenceAgent(inspectDaemon(pid)) != nil { // dlm.service was faster
		if err := stop(ctx, c); err != nil {
			return err
		}
	}
	if findDaemon() == 0 {
		if err := checkAbandoned(); err != nil {
			return err
		}
		if err := checkFencing(ctx, c); err != nil {
			return err
		}
		if err := poll(ctx, func() error { return checkRing(ctx) }); err != nil {
			return err
		}
		if err := launch(ctx, c); err != nil {
			return err
		}
	}
	return poll(ctx, func() error {
		lists, _ := filepath.Glob(configfs + "/dlm/cluster/comms/*/addr_list")
		for _, path := range lists {
			if text, _ := os.ReadFile(path); len(text) > 0 && findDaemon() != 0 {
				return nil
			}
		}
		return errors.New("dlm_controld has not configured the kernel: see the system log")
	})
}

func checkFencing(ctx context.Context, c *ocf.Call) error {
	var config api.FenceConfig
	err := poll(ctx, func() error { return call(ctx, "fenced", http.MethodGet, api.PathFenceConfig, nil, &config) })
	if err == nil && !config.Enabled && !c.Bool("allow_stonith_disabled") {
		return ocf.Errorf(ocf.ErrConfigured, "cannot start DLM without fencing: set stonith-enabled=true")
	}
	return err
}

func checkRing(ctx context.Context) error {
	var status api.CPGStatus
	if err := call(ctx, ondemand.CPGDaemon, http.MethodGet, api.PathCPGStatus, nil, &status); err != nil {
		return fmt.Errorf("cannot reach cpgd: %w", err)
	}
	if !status.Settled {
		return fmt.Errorf("cpgd has no ring; it must run on every node and be reachable on its port (silent nodes: %v)",
			status.Silent)
	}
	return nil
}

func launch(ctx context.Context, c *ocf.Call) error {
	_ = exec.CommandContext(ctx, "modprobe", "dlm").Run() // it may be built in; the result is checked below
	if _, err := os.Stat(configfs + "/dlm"); err != nil {
		_ = unix.Mount("configfs", configfs, "configfs", 0, "") // it may be mounted already
	}
	if _, err := os.Stat(configfs + "/dlm"); err != nil {
		return ocf.Errorf(ocf.ErrInstalled, "cannot load the kernel module dlm: %v", err)
	}
	// dlm_controld finds dlm_stonith through PATH. The one in its own package needs Pacemaker's fencer.
	program, err := os.Executable()
	dir := c.StateFile(binSuffix)
	link := filepath.Join(dir, StonithName)
	if err := errors.Join(err, os.MkdirAll(dir, 0o700), os.RemoveAll(link), os.Symlink(program, link)); err != nil {
		return fmt.Errorf("cannot install %s: %w", StonithName, err)
	}
	cmd := exec.CommandContext(ctx, c.Text("daemon"), strings.Fields(c.Text("args"))...)
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	cmd.WaitDelay = time.Second
	if out, err := cmd.CombinedOutput(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("cannot start dlm_controld: %w: %s", err, out)
	}
	return nil
}

func stop(ctx context.Context, c *ocf.Call) error {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()
	err := poll(ctx, func() error {
		pid := findDaemon()
		if pid == 0 {
			return nil
		}
		_ = unix.Kill(pid, unix.SIGTERM) // ignored while it has lockspaces, so it is repeated
		return errors.New("cannot stop dlm_controld: stop what uses its lockspaces first (dlm_tool ls)")
	})
	if err != nil {
		return err
	}
	return checkAbandoned()
}
