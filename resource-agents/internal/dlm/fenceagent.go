package dlm

import (
	"fmt"
	"os"
	"regexp"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// binSuffix ends the name of the directory with our dlm_stonith, which is first in the PATH of dlm_controld.
const binSuffix = ".bin"

var (
	ownPath = regexp.MustCompile(`(^|\x00)PATH=[^:\x00]*` + regexp.QuoteMeta(binSuffix) + `:`)
	// otherFencing matches a dlm.conf that does not use dlm_stonith.
	otherFencing = regexp.MustCompile(`(?m)^(fence_all\s|device\s|enable_fencing=0)`)
)

// daemonState is what decides how a running dlm_controld fences.
type daemonState struct {
	environ, config []byte
	hasLockspaces   bool
}

func inspectDaemon(pid int) daemonState {
	environ, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid)) // empty if it has just exited
	config, _ := os.ReadFile("/etc/dlm/dlm.conf")                   // optional
	return daemonState{environ, config, len(listLockspaces()) > 0}
}

// checkFenceAgent detects a dlm_controld that this agent has not started. That one runs the dlm_stonith of its own
// package, which needs Pacemaker's fencer, so DLM would block forever at the first node failure.
func checkFenceAgent(d daemonState) error {
	if len(d.environ) == 0 || ownPath.Match(d.environ) || otherFencing.Match(d.config) {
		return nil
	}
	const problem = "dlm_controld was started outside the cluster and cannot fence: run systemctl disable dlm"
	if d.hasLockspaces { // a failure would lead to a stop, which fails, and to a fence at every boot
		return ocf.Errorf(ocf.Degraded, problem+", and reboot this node")
	}
	return ocf.Errorf(ocf.ErrGeneric, problem)
}
