// Package matrix runs the shipped daemons through the product of three tables: cluster, state and event.
package matrix

// cluster is a row of the first table.
type cluster struct {
	name    string
	nodes   int
	links   int // 0 means one
	qdevice bool
	// remote adds a remote node, which runs the primary. The owner hosts its connection.
	remote bool
	// unfencing gives the fence device provides=unfencing, as fence_scsi has.
	unfencing bool
	sbd       sbdMode
	// database adds PostgreSQL, with its primary on the owner.
	database bool
	// vm adds a virtual machine on the owner. With remote, that is a guest node.
	vm bool
	// bundle runs the promotable service in a podman container on each node.
	bundle bool
	// large clusters get a smaller share of the standard selection.
	large bool
}

var clusters = []cluster{
	{name: "two", nodes: 2},
	{name: "qdevice", nodes: 2, qdevice: true},
	{name: "three", nodes: 3},
	{name: "remote", nodes: 3, remote: true},
	{name: "unfencing", nodes: 3, unfencing: true},
	{name: "watchdog", nodes: 3, sbd: disklessSBD},
	{name: "watchdog-qdevice", nodes: 2, qdevice: true, sbd: disklessSBD},
	{name: "sbd", nodes: 2, sbd: sharedDiskSBD},
	{name: "postgres-two", nodes: 2, database: true},
	{name: "postgres-three", nodes: 3, database: true},
	{name: "postgres-qdevice", nodes: 2, qdevice: true, database: true, large: true},
	{name: "links-two", nodes: 2, links: 2, large: true},
	{name: "links-three", nodes: 3, links: 2, large: true},
	{name: "postgres-links-two", nodes: 2, links: 2, database: true, large: true},
	{name: "postgres-links-three", nodes: 3, links: 2, database: true, large: true},
	{name: "vm", nodes: 3, vm: true},
	{name: "guest", nodes: 3, vm: true, remote: true},
	{name: "bundle-two", nodes: 2, bundle: true, large: true},
	{name: "bundle-three", nodes: 3, bundle: true, large: true},
	{name: "five", nodes: 5, large: true},
	{name: "eight", nodes: 8, large: true},
}
