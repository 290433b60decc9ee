package crmd

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const corosyncNodes = `[cluster]
name = "shop"
[[node]]
name = "n1"
id = 1
links = ["10.0.0.1", "fd00::1"]
[[node]]
name = "n2"
id = 2
links = ["10.0.0.2", "fd00::2"]
`

// pcs takes the names of the nodes from corosync.conf.
func TestCorosyncConf_FollowsTheClusterFileButReplacesNobodysOwn(t *testing.T) {
	dir := t.TempDir()
	conf := filepath.Join(dir, "corosync", "corosync.conf")
	c := clusterFile{conf: conf, log: slog.New(slog.DiscardHandler)}
	put := func(text string) string {
		t.Helper()
		file, err := readFile("cluster.toml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		c.others = file.File
		c.tellOthers()
		raw, err := os.ReadFile(conf)
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	got := put(corosyncNodes)
	for _, want := range []string{"cluster_name: shop\n", "ring0_addr: 10.0.0.1\n        ring1_addr: fd00::1\n        name: n1\n        nodeid: 1\n", "two_node: 1\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	if strings.Contains(got, "version:") {
		t.Errorf("Corosync would start from\n%s", got)
	}
	if got := put(strings.Replace(corosyncNodes, `"n2"`, `"n9"`, 1)); !strings.Contains(got, "name: n9") || strings.Contains(got, "name: n2") {
		t.Errorf("after a change of the cluster file:\n%s", got)
	}
	edited := put(corosyncNodes) + "logging {\n    debug: on\n}\n"
	if err := os.WriteFile(conf, []byte(edited), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := put(corosyncNodes); got != edited {
		t.Errorf("an edit was undone before a reload could report it:\n%s", got)
	}
	const own = "totem {\n    version: 2\n}\n"
	if err := os.WriteFile(conf, []byte(own), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := put(corosyncNodes); got != own {
		t.Errorf("an administrator's file was replaced by\n%s", got)
	}
	const sample = "totem {\n    version: 2\n    cluster_name: debian\n}\nnodelist {\n    node {\n        name: node1\n        nodeid: 1\n        ring0_addr: 127.0.0.1\n    }\n}\n"
	if err := os.WriteFile(conf, []byte(sample), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := put(corosyncNodes); !strings.Contains(got, "name: n1") {
		t.Errorf("with the sample of a package pcs sees no node of this cluster:\n%s", got)
	}
	if kept, err := os.ReadFile(conf + ".sample"); err != nil || string(kept) != sample {
		t.Errorf("the sample is lost: %q, %v", kept, err)
	}
}
