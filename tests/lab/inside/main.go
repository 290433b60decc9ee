// Command inside contains all programs that the lab runs within its namespaces: process 1 of a room and of a node, the
// fence agent, the journal agent, and the web server of the demo. The name under which it is started, or the first
// argument, selects the program.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// programs by name. They return the exit status.
var programs = map[string]func(args []string) int{
	"room":           roomMain,
	"node":           nodeMain,
	"fence_lab":      fenceMain,
	"fence_peerlab":  fenceMain,
	"journal":        journalMain,
	"recorder":       recorderMain,
	"lab-systemd":    systemdMain,
	"ssh":            shellMain,
	"holdfast-hello": webMain,

	room.ThawGuardName: func([]string) int { room.RunThawGuard(); return 0 },
}

func main() {
	args := os.Args
	program, ok := programs[filepath.Base(args[0])]
	if !ok && len(args) > 1 {
		args = args[1:]
		program, ok = programs[args[0]]
	}
	if !ok {
		fmt.Fprintln(os.Stderr, "inside: the lab's own program; it is not meant to be called by hand")
		os.Exit(64)
	}
	os.Exit(program(args[1:]))
}
