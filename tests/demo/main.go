// Command demo shows what Holdfast does: it forms a cluster of real daemons in namespaces of this machine, runs
// a web server behind a floating address, cuts the power of the node that runs it, and tells when what
// happened. First with three nodes, then with two. It leaves nothing behind; its exit status is 0 only if
// everything went as it should.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/internal/hostlink"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// limit bounds the whole demo.
const limit = 85 * time.Second

func main() {
	if isKept() {
		hostlink.Open()
	}
	holdfast.Main(work)
}

func isKept() bool { return slices.Contains(os.Args[1:], "-keep") }

func work() int {
	if why := room.Missing(); why != "" {
		fmt.Fprintln(os.Stderr, "The demo needs namespaces, and this machine gives it none:", why)
		return 1
	}
	if isKept() {
		if err := keepCluster(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, "The demo FAILED:", err)
			return 1
		}
		return 0
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if room.Mapped() {
		fmt.Println("Without root: the cluster runs in a user namespace, and its heartbeat without realtime priority.")
	}
	var timelines strings.Builder // printed last, so that they stay on the screen
	for _, nodes := range []int{3, 2} {
		if err := show(ctx, os.Stdout, &timelines, nodes); err != nil {
			fmt.Fprintf(os.Stderr, "\nThe demo with %d nodes FAILED: %v\n", nodes, err)
			return 1
		}
	}
	fmt.Println("\nBoth clusters recovered, and have been removed from this machine.")
	fmt.Print(timelines.String())
	return 0
}
