package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/internal/hostlink"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// keepCluster runs the demo's cluster until the input ends, so that its failovers can be watched in a browser.
func keepCluster(ctx context.Context) error {
	c, err := holdfast.New(holdfast.Options{Options: lab.Options{Nodes: 3},
		Before: "while :; do hcs web serve; sleep 1; done &"})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.PowerOnAll(ctx); err != nil {
		return err
	}
	if _, err := c.WaitIdle(ctx); err != nil {
		return err
	}
	file := c.File + fmt.Sprintf(resources, strings.Join(c.Names(), " "), c.Net.Float(0), c.Net.Bits())
	if err := apply(ctx, c, file); err != nil {
		return err
	}
	fmt.Printf("Watch the cluster at %s\nType n2 or n3 to cut that node's power. Ctrl-D removes the cluster.\n",
		hostlink.Serve(c.Cluster))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		for _, n := range c.Nodes() {
			if n.Name == strings.TrimSpace(lines.Text()) {
				if err := n.PowerOff(); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
