package adopt

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// refuseDLM fails if dlm_controld runs on this machine, as a resource or not. It exits with the stack that it is
// connected to and leaves its lockspaces in the kernel, which only a reboot removes.
func refuseDLM(root, node string) error {
	pidFile := readFile(filepath.Join(root, "run/dlm_controld/dlm_controld.pid"))
	pid, _ := strconv.Atoi(strings.TrimSpace(string(pidFile))) // 0 without the file, and no process has that
	if string(readFile(filepath.Join(root, fmt.Sprintf("proc/%d/comm", pid)))) != "dlm_controld\n" {
		return nil
	}
	return session.Fail(api.CodeUnsafe, "cannot switch %s while dlm_controld runs, because it never reconnects. "+
		"Nothing was changed; stop DLM and what uses it on all nodes, and start them again after the switch", node)
}
