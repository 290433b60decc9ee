package holdfast

import (
	"context"
	_ "embed"
	"os/exec"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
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
	if room.Mapped() {
		return "podman needs root, not a user namespace"
	}
	return ""
}

//go:embed service.sh
var serviceAgent string

// AddPodman configures podman for a node, whose /var is an overlay, and which reaches no registry. It also adds the
// agent ocf:lab:service, which runs in the Image.
func AddPodman(layer *lab.Layer) {
	layer.Text("/usr/lib/ocf/resource.d/lab/service", serviceAgent, 0o755)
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
