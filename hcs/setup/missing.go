package setup

import (
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Missing says what this machine lacks to be a node, and how to mend that; "" if it lacks nothing.
func Missing(s *session.Session) string {
	var list []string
	if BySystemd(s) && !isUnitInstalled("/", "holdfast.service") {
		list = append(list, "the systemd units, without which the node does not start at boot")
	}
	ocf := s.Getenv("OCF_ROOT")
	if ocf == "" {
		ocf = usual["ocf"]
	}
	if !isThere(filepath.Join(ocf, "resource.d/holdfast")) {
		list = append(list, "the agents ocf:holdfast:*")
	}
	if len(list) == 0 {
		return ""
	}
	return "not installed on this machine: " + strings.Join(list, "; ") + ". Install what is missing with: hcs node setup"
}

// BySystemd reports whether systemd runs this machine.
func BySystemd(s *session.Session) bool {
	return s.Getenv("HOLDFAST_NO_SYSTEMD") == "" && isThere("/run/systemd/system")
}
