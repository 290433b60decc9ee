// Command holdfast-remote runs resources for a cluster on a machine that is not one of its members.
package main

import (
	"os"

	"github.com/holdfast-ha/holdfast/cmd/internal/remoted"
)

func main() { os.Exit(remoted.Main(os.Args[1:], os.Stdout, os.Stderr)) }
