package remotelink

import "strings"

// What a cluster node mounts into the container of a bundle's replica.
const (
	// ContainerPKI has the replica's certificate.
	ContainerPKI = "/etc/holdfast/remote"
	// ContainerOCF is the host's OCF root, for agents that the image lacks.
	ContainerOCF = "/usr/lib/holdfast/ocf"
)

// KeyMount is the option by which Pacemaker's plans give a replica the cluster's key.
const KeyMount = " -v /etc/pacemaker/authkey:/etc/pacemaker/authkey"

// IsReplica reports whether the parameters of a container resource are those of a replica with a resource inside.
func IsReplica(provider string, params map[string]string) bool {
	return provider == "heartbeat" && strings.Contains(params["run_opts"], KeyMount)
}
