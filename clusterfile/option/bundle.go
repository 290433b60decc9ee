package option

// ContainerRuntimes are the runtimes in which a new bundle can run.
var ContainerRuntimes = []string{"podman", "docker"}

// Container are the options of a bundle's containers.
var Container = Table{
	{Name: "image", Help: "The container image. Required."},
	{Name: "replicas", Kind: Integer, Min: 1, Help: "The number of containers. The default is promoted-max, or 1."},
	{Name: "replicas-per-host", Kind: Integer, Default: "1", Min: 1, Help: "The most containers on one node."},
	{Name: "promoted-max", Kind: Integer, Default: "0", Help: "How many replicas of the resource are promoted."},
	{Name: "masters", Kind: Integer, Help: "The older name of promoted-max.", Advanced: true},
	{Name: "network", Help: "The network of the containers, as for podman run --net."},
	{Name: "options", Help: "More options for podman run or docker run."},
	{Name: "run-command", Help: "The command that a container runs. Leave it out if the bundle has a resource."},
}

// BundleNetwork are the network options of a bundle.
var BundleNetwork = Table{
	{Name: "ip-range-start", Help: "The IPv4 address of the first replica. The others get the next ones."},
	{Name: "host-interface", Help: "The interface of the host on which these addresses are brought up."},
	{Name: "host-netmask", Kind: Integer, Default: "32", Min: 1, Help: "The prefix length of these addresses."},
	{Name: "control-port", Kind: Integer, Default: "3121", Min: 1,
		Help: "The TCP port on which the cluster connects to a container."},
	{Name: "add-host", Kind: Boolean, Default: "true",
		Help: "Whether each container gets the names of all replicas in its /etc/hosts."},
}

// PortMap are the options of a port that is forwarded to a bundle's containers.
var PortMap = Table{
	{Name: "id", Help: "The id of the mapping. The default is derived from the port."},
	{Name: "port", Kind: Integer, Min: 1, Help: "The TCP port on the host, or on the replica's address."},
	{Name: "internal-port", Kind: Integer, Min: 1, Help: "The port in the container, if it differs from port."},
	{Name: "range", Help: "A range of ports instead of port, such as 8000-8010."},
}

// StorageMap are the options of a directory that is mounted into a bundle's containers.
var StorageMap = Table{
	{Name: "id", Help: "The id of the mapping. The default is derived from the bundle's id."},
	{Name: "source-dir", Help: "The directory on the host."},
	{Name: "source-dir-root", Help: "Instead of source-dir: a directory with a subdirectory for each replica."},
	{Name: "target-dir", Help: "The mount point in the container. Required."},
	{Name: "options", Help: "Mount options, such as ro."},
}

// RemoteConnection are the parameters of the connection to a remote node.
var RemoteConnection = Table{
	{Name: "port", Kind: Integer, Default: "3121", Min: 1, Help: "The TCP port of holdfast-remote on the node."},
	{Name: "reconnect_interval", Kind: Span, Default: "0",
		Help: "How long to wait after a lost connection before connecting again."},
}

// GuestConnection are the meta attributes of a resource that describe the connection to its guest node.
var GuestConnection = Table{
	*Resource.Find("remote-addr"), *Resource.Find("remote-port"), *Resource.Find("remote-connect-timeout"),
}
