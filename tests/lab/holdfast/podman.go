package holdfast

import (
	"context"
	"os"
	"os/exec"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// Image is the container image that ImportImage makes. It has busybox, and nothing else.
const Image = "localhost/busybox:1"

// PodmanBoot lets crun run in a node, which has no cgroups of its own. It is for Options.Before.
const PodmanBoot = "umount /sys/fs/cgroup/unified 2>/dev/null; true"

// PodmanMissing says why nodes cannot run containers on this machine, or returns "".
func PodmanMissing() string {
	for _, program := range []string{"podman", "crun", "busybox", "iptables"} {
		if _, err := exec.LookPath(program); err != nil {
			return program + " is not installed"
		}
	}
	if ids, _ := os.ReadFile("/proc/self/uid_map"); len(strings.Fields(string(ids))) == 3 &&
		strings.Fields(string(ids))[2] == "1" {
		return "podman needs root, not a user namespace"
	}
	return ""
}

// AddPodman configures podman for a node, whose /var is an overlay, and which reaches no registry.
func AddPodman(layer *lab.Layer) {
	layer.Text("/etc/containers/storage.conf",
		"[storage]\ndriver=\"vfs\"\ngraphroot=\"/var/lib/lab-containers\"\nrunroot=\"/run/lab-containers\"\n", 0o644)
	layer.Text("/etc/containers/containers.conf", "[containers]\ncgroups=\"disabled\"\n"+
		"default_ulimits=[\"nofile=1024:1024\",\"nproc=1024:1024\"]\n"+
		"[engine]\ncgroup_manager=\"cgroupfs\"\nevents_logger=\"file\"\npull_policy=\"never\"\n", 0o644)
	layer.Text("/etc/containers/registries.conf", "[[registry]]\nlocation=\"localhost\"\nblocked=true\n", 0o644)
}

// ImportImage gives a node the Image.
func ImportImage(ctx context.Context, n *lab.Node) error {
	_, err := n.Exec(ctx, "sh", "-ec", `cd "$(mktemp -d)"; mkdir -p bin etc run tmp; cp "$(command -v busybox)" bin
chroot . /bin/busybox --install -s /bin
tar -c . | podman import - `+Image)
	return err
}
