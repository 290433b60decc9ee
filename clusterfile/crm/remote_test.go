package crm

import (
	"strings"
	"testing"
)

func TestLoad_NamesMistakesInBundlesAndRemoteNodes(t *testing.T) {
	const (
		head     = "[cluster]\nname = \"c\"\n[[node]]\nname = \"n1\"\nid = 1\nlinks = [\"10.0.0.1\"]\n" // lines 1 to 6
		bundle   = "[[bundle]]\nid = \"b\"\nimage = \"x\"\n"
		resource = "[[resource]]\nid = \"a\"\nagent = \"lsb:a\"\n"
		remote   = "[[remote_node]]\nname = \"r1\"\n"
		inBundle = bundle + "control-port = 1\n" + resource + "bundle = \"b\"\n"
	)
	for _, c := range [][2]string{
		{"[[bundle]]\nid = \"b\"\n", `f:7: bundle[0].image: is missing`},
		{bundle + "replica = 2\n", `f:10: bundle[0].replica: `},
		{bundle + "replicas = 0\n", `f:10: bundle[0].replicas: `},
		{bundle + "runtime = \"rkt\"\n", `f:10: bundle[0].runtime: `},
		{bundle + "ip-range-start = \"::1\"\n", `f:10: bundle[0].ip-range-start: is "::1", must be an IPv4 address`},
		{bundle + "[[bundle.ports]]\nport = 1\nrange = \"1-2\"\n",
			`f:12: bundle[0].ports[0].range: cannot be combined`},
		{bundle + "storage = [{ target-dir = \"/a\" }]\n", `f:10: bundle[0].storage[0]: needs source-dir or`},
		{bundle + "ports = [{ id = \"b\", port = 1 }]\n", `"b" is already the id of the resource in line 8`},
		{bundle + "ports = 80\n", `f:10: bundle[0].ports: `},
		{bundle + resource + "bundle = \"b\"\n", `f:13: resource[0].bundle: the cluster cannot reach the containers`},
		{resource + "bundle = \"b\"\n", `f:10: resource[0].bundle: there is no [[bundle]] "b"`},
		{inBundle + "clone = true\n", `f:15: resource[0].clone: cannot be combined with bundle`},
		{inBundle + "[[resource]]\nid = \"c\"\nagent = \"lsb:c\"\nbundle = \"b\"\n", `already has the resource "a"`},
		{inBundle + "[[constraint.location]]\nresource = \"a\"\nnode = \"n1\"\n", `refer to the bundle: "b"`},
		{inBundle + "[[remote_node]]\nname = \"b-0\"\n", `"b-0" is already the name of a bundle node`},
		{"[[remote_node]]\nname = \"b-0\"\n" + inBundle, `"b-0" is already the name of a bundle node`},
		{"[[remote_node]]\naddress = \"a\"\n", `f:7: remote_node[0].name: is missing`},
		{"[[remote_node]]\nname = \"N1\"\n", `f:8: remote_node[0].name: "N1" is already the name of a cluster node`},
		{remote + "address = \"a:1\"\n", `f:9: remote_node[0].address: is "a:1", must be a host name`},
		{remote + "port = 70000\n", `f:9: remote_node[0].port: is 70000, must be at most 65535`},
		{remote + resource + "guest = { name = \"g\", address = \"r1\" }\n",
			`f:12: resource[0].guest.address: node r1 has`},
		{resource + "guest = { name = \"a\" }\n",
			`f:10: resource[0].guest.name: "a" is already the id of the resource`},
		{resource + "guest = \"g\"\n", `f:10: resource[0].guest: `},
		{resource + "guest = { name = \"g\" }\nclone = true\n",
			`a resource in a clone or bundle cannot be a guest node`},
		{resource + "guest = { name = \"g\" }\nmeta = { remote-port = 1 }\n", `write guest.port`},
	} {
		if _, _, err := Load("f", []byte(head+c[0]), Source{}); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s\ngot %v\nwant %s", c[0], err, c[1])
		}
	}
}
