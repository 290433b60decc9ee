package inspect

import (
	"cmp"
	"context"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
)

// findRuntime returns the path of podman or docker as the agents find it, "" if it is not installed.
func (i *Inspector) findRuntime(name string) string {
	for _, dir := range []string{"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"} {
		if path := i.Root + dir + name; checkExecutable(path) == "" {
			return path
		}
	}
	return ""
}

// checkImage asks the container runtime whether it has an image. It pulls nothing.
func (i *Inspector) checkImage(ctx context.Context, need readiness.Need) func(*api.NodeFacts) {
	runtime := need.Params["runtime"]
	path := i.findRuntime(runtime)
	if path == "" {
		return func(*api.NodeFacts) {} // the missing runtime is reported
	}
	cmd := exec.CommandContext(ctx, path, "image", "inspect", "--format", "{{.Id}}", "--", need.Name)
	cmd.WaitDelay = time.Second
	_, err := cmd.Output()
	var exit *exec.ExitError
	stderr := ""
	if errors.As(err, &exit) {
		stderr = strings.TrimSpace(string(exit.Stderr))
	}
	// Both runtimes exit with the same status for a missing image and for their own errors.
	isMissing := slices.ContainsFunc([]string{"image not known", "no such image"}, func(text string) bool {
		return strings.Contains(strings.ToLower(stderr), text)
	})
	return func(f *api.NodeFacts) {
		switch {
		case isMissing:
			need.Detail = runtime + " does not have the image " + need.Name
			f.Missing = append(f.Missing, need.Prerequisite)
		case err != nil:
			reason := cmp.Or(stderr[strings.LastIndexByte(stderr, '\n')+1:], err.Error()) // warnings come first
			f.Unchecked = append(f.Unchecked, "the image of "+need.Owner+": "+reason)
		}
	}
}
