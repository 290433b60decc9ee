package script

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/patience"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/internal/account"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// findCopies returns the top process of each copy of the program that no resource or service manager has started.
// A process that was already running when the program was last seen has not replaced it, and is left out.
func findCopies(c *ocf.Call, s *state) (copies []processID) {
	command := strings.TrimSpace(c.Text("command"))
	forms := [][]string{s.Args, strings.Fields(strings.TrimPrefix(command, "exec ")), {"/bin/sh", "-c", command}}
	isCopy := func(p proc.Process) bool {
		args := readStrings(p, "cmdline")
		matches := func(form []string) bool { return runsCommand(p, args, form, c.Text("directory")) }
		return slices.ContainsFunc(forms, matches) && sharesContext(c, p) && !hasOwner(p)
	}
	for _, p := range proc.Find(maxFamily, func(p proc.Process) bool { return p.Start > s.Seen && isCopy(p) }) {
		if parent, err := proc.Read(p.PPID); p.PID != 1 && (err != nil || parent.PID == 1 || !isCopy(parent)) {
			copies = append(copies, processID{p.PID, p.Start})
		}
	}
	return copies
}

// readProgramArgs returns the command line that the command has become after the shell's expansions and any exec.
// The child of a shell that runs a list or a loop is only one step of the program, so it does not count.
func readProgramArgs(leader proc.Process, command string) []string {
	args := readStrings(leader, "cmdline")
	if len(args) != 3 || args[2] != command || strings.ContainsAny(command, ";\n") {
		return args
	}
	if children := proc.Children(leader.PID); len(children) == 1 {
		return readStrings(proc.Process{PID: children[0]}, "cmdline")
	}
	return args
}

// runsCommand reports whether a process with these arguments runs the command want, which is relative to dir. The path
// of the program may be spelled differently, and a script is preceded by its interpreter.
func runsCommand(p proc.Process, args, want []string, dir string) bool {
	at := len(args) - len(want)
	if len(want) == 0 || at < 0 || !slices.Equal(args[at+1:], want[1:]) ||
		filepath.Base(args[at]) != filepath.Base(want[0]) {
		return false
	}
	program, cwd := resolveProgram(want[0], dir), procPath(p, "cwd")
	if at > 0 {
		return isInterpreter(args[0], program) && isSameFile(resolvePath(args[at], cwd), program)
	}
	if !strings.Contains(args[0], "/") { // the process may have had another PATH
		return isSameFile(procPath(p, "exe"), program)
	}
	return args[0] == program || isSameFile(resolvePath(args[0], cwd), program)
}

func resolveProgram(name, dir string) string {
	if strings.Contains(name, "/") {
		return resolvePath(name, dir)
	}
	path, _ := exec.LookPath(name) // "" matches no file
	return path
}

func resolvePath(path, dir string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return dir + "/" + path // filepath.Join would resolve ".." before the symbolic link
}

// isInterpreter reports whether the script's first line names the program. An editor's command line looks the same.
func isInterpreter(program, script string) bool {
	f, err := os.Open(script)
	if err != nil {
		return false
	}
	defer f.Close()
	line, _ := bufio.NewReader(io.LimitReader(f, 256)).ReadString('\n')
	line, ok := strings.CutPrefix(line, "#!")
	return ok && slices.ContainsFunc(strings.Fields(line), func(word string) bool {
		return filepath.Base(word) == filepath.Base(program)
	})
}

// sharesContext reports whether a process has the namespaces, directory and user that the agent would give it.
func sharesContext(c *ocf.Call, p proc.Process) bool {
	for _, name := range []string{"ns/pid", "ns/mnt", "ns/net", "root"} {
		if !isSameFile(procPath(p, name), "/proc/self/"+name) {
			return false
		}
	}
	if dir := c.Text("directory"); dir != "/" && !isSameFile(procPath(p, "cwd"), dir) {
		return false
	}
	uid := uint32(os.Getuid())
	if name := c.Text("user"); name != "" && name != "root" {
		user, err := account.Lookup(context.Background(), name)
		if err != nil {
			return false
		}
		uid = user.Credential.Uid
	}
	status, _ := os.ReadFile(procPath(p, "status")) // empty if it has exited
	return strings.Contains(string(status), fmt.Sprintf("\nUid:\t%d\t", uid))
}

// hasOwner reports whether a resource agent or a systemd service has started the process. A login shell can be in the
// cgroup of sshd's service, but does not inherit its environment.
func hasOwner(p proc.Process) bool {
	env := readStrings(p, "environ")
	has := func(name string) bool {
		return slices.ContainsFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	}
	cgroup, _ := os.ReadFile(procPath(p, "cgroup")) // empty without cgroups
	return has(markVariable) || has("OCF_RESOURCE_INSTANCE") || strings.Contains(string(cgroup), "/holdfast/script-") ||
		has("INVOCATION_ID") && strings.Contains(string(cgroup), ".service\n")
}

// readStrings reads the command line or environment of a process. It returns nil if the process is gone or hung.
func readStrings(p proc.Process, name string) []string {
	timeout := time.Second
	if p.State == 'D' { // many processes can hang at once, and must not use up the operation's timeout
		timeout = 50 * time.Millisecond
	}
	raw, err := patience.ReadFile(procPath(p, name), timeout)
	if err != nil || len(raw) == 0 {
		return nil
	}
	return strings.Split(strings.TrimSuffix(string(raw), "\x00"), "\x00")
}

func procPath(p proc.Process, name string) string { return fmt.Sprintf("/proc/%d/%s", p.PID, name) }

func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
