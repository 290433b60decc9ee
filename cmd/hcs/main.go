// Command hcs sets up and operates a Holdfast cluster.
package main

import (
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/cmd/internal/notice"
	"github.com/holdfast-ha/holdfast/cmd/internal/signals"
	"github.com/holdfast-ha/holdfast/hcs"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

func main() {
	ctx, hurry := signals.Command()
	isJSON := func(arg string) bool { return strings.HasPrefix(arg, "--json") }
	if !slices.ContainsFunc(os.Args, isJSON) { // otherwise stderr is JSON too
		ctx = notice.Enable(ctx, true)
	}
	width, terminal := screen(os.Stdout)
	_, answers := screen(os.Stdin)
	program, err := os.Executable()
	if err != nil {
		program = "" // only starting a node in the background needs it, and says so
	}
	os.Exit(hcs.Main(ctx, &session.Session{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv, Dirs: paths.FromEnv(), Terminal: terminal, Width: width,
		AnswerFrom: answers, Program: program, Now: time.Now, Hurry: hurry,
	}, os.Args[1:]))
}

// screen reports the width of a terminal, and whether the file is one.
func screen(f *os.File) (width int, terminal bool) {
	ws, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0, false
	}
	return int(ws.Col), true
}
