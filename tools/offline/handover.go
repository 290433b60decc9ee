package offline

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/holdfast-ha/holdfast/tools/cli"
)

// handOver makes this process the program that has all commands, with the same arguments. It returns only when that fails. Nothing
// may have been read from standard input, written or changed before.
func handOver(env *cli.Env) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find holdfast-tools: %w", err)
	}
	path := filepath.Join(filepath.Dir(self), "holdfast-tools")
	err = syscall.Exec(path, append([]string{cmp.Or(env.Called, env.Name)}, env.Args...), os.Environ())
	return fmt.Errorf("cannot start %s, which implements this mode of %s: %w", path, env.Name, err)
}
