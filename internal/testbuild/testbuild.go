// Package testbuild compiles the project's programs for tests that run them.
package testbuild

import (
	"fmt"
	"os"
	"os/exec"
)

// Compile builds main packages into output, which is a file or a directory as for "go build -o". It uses the settings
// of "make build", so that tests run what is released and Go compiles each package only once.
func Compile(output string, packages ...string) error {
	cmd := exec.Command("go", append([]string{"build", "-trimpath", "-ldflags", "-s -w", "-o", output}, packages...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot build %v: %w\n%s", packages, err, out)
	}
	return nil
}
