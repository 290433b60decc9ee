package clusterfile

import (
	"fmt"
	"strconv"
)

const defaultCPGPort = 5422

// CPG is section [cpg]. It configures cpgd, which serves Corosync's client libraries.
type CPG struct {
	// Configured is set if the file has the section, which older versions cannot read.
	Configured bool
	// Enabled runs cpgd even if no resource needs it.
	Enabled bool
	Port    int
	// AccessKeys are the admitted users and groups besides root, as Corosync's cmap keys.
	AccessKeys []string
}

func readCPG(root *Section, cluster Cluster) CPG {
	s := root.Table("cpg")
	c := CPG{Configured: root.IsTable("cpg"), Enabled: s.Bool("enabled", false),
		Port: s.Int("port", defaultCPGPort, 1, 65535)}
	if c.Configured && (c.Port == cluster.Port || c.Port == cluster.CRMPort || c.Port == cluster.FencedPort) {
		s.Problem("port", "[cluster] uses port %d; choose another one", c.Port)
	}
	for _, kind := range []string{"uid", "gid"} {
		for _, text := range s.Strings(kind + "s") {
			id, err := strconv.ParseUint(text, 10, 32)
			if err != nil {
				s.Problem(kind+"s", `invalid %s %q: use a number such as "107"`, kind, text)
			}
			c.AccessKeys = append(c.AccessKeys, fmt.Sprintf("uidgid.config.%s.%d", kind, id))
		}
	}
	s.Done()
	return c
}

// checkChange refuses a new port. A running cpgd keeps its port, so one that restarts could not reach the others.
func (c CPG) checkChange(now CPG) error {
	if c.Port == now.Port {
		return nil
	}
	return fmt.Errorf("cannot change cpg.port from %d while a node runs: stop every node, "+
		"change it in /etc/holdfast/cluster.toml on each, and start them again", now.Port)
}
