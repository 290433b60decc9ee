package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

// shellMain takes the place of ssh: "[OPTION]... [USER@]NODE COMMAND..." runs a command on another node, with this
// standard input.
func shellMain(args []string) int {
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		if args[0] == "-o" && len(args) > 1 {
			args = args[1:]
		}
		args = args[1:]
	}
	if len(args) < 2 {
		fmt.Fprintln(os.Stderr, "ssh: which node, and which command?")
		return 255
	}
	answer, err := remote(args[0][strings.IndexByte(args[0], '@')+1:], strings.Join(args[1:], " "))
	if err != nil {
		fmt.Fprintln(os.Stderr, "ssh:", err)
		return 255
	}
	fmt.Print(answer.Stdout)
	fmt.Fprint(os.Stderr, answer.Stderr)
	return answer.Code
}

func remote(node, command string) (answer journal.ShellAnswer, err error) {
	var in []byte
	// Ansible gives ssh a terminal that never ends when it has nothing to send.
	if _, notTerminal := unix.IoctlGetTermios(0, unix.TCGETS); notTerminal != nil {
		if in, err = io.ReadAll(os.Stdin); err != nil {
			return answer, err
		}
	}
	conn, err := net.Dial("unix", filepath.Join(shared, "shell.sock"))
	if err != nil {
		return answer, err
	}
	defer conn.Close()
	if err := json.NewEncoder(conn).Encode(journal.ShellCall{Node: node, Command: command, Stdin: string(in)}); err != nil {
		return answer, err
	}
	return answer, json.NewDecoder(conn).Decode(&answer)
}
