package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// firstRemoteSeed is the first seed whose cluster has remote nodes.
const firstRemoteSeed = 1_000_000_000

// remoteSite is what a site has of remote nodes.
type remoteSite struct {
	remotes []remoteSpec // the machines come first
	// gentle says that there are only faults that must not touch the services on a remote machine.
	gentle bool
	// isolates says that a fence leaves a remote machine running.
	isolates bool
	// exclusive says that each resource is only probed and run on the node that it prefers, and on the cluster nodes.
	exclusive bool
}

type remoteSpec struct {
	name, container string
	inBundle        bool
}

const bundleReplicas = 2

func newRemoteSite(rng *rand.Rand) site {
	s := site{nodes: []int{2, 3, 3, 3, 3, 4, 5}[rng.IntN(7)], reboots: rng.IntN(2) == 0}
	s.size, s.gentle, s.isolates = s.nodes, s.nodes > 2 && rng.IntN(6) == 0, rng.IntN(6) == 0
	for i := range 1 + rng.IntN(2) {
		s.remotes = append(s.remotes, remoteSpec{name: fmt.Sprintf("far%d", i+1)})
	}
	if rng.IntN(3) == 0 {
		s.remotes = append(s.remotes, remoteSpec{name: "guest", container: "vm"})
	}
	for i, r := range s.remotes {
		s.resources = append(s.resources, &resource{id: fmt.Sprintf("r%d", i+1), agent: "Service", home: r.name})
	}
	if rng.IntN(2) == 0 {
		s.resources = append(s.resources, &resource{id: "replica", agent: "Service", clone: true, promotable: true})
	}
	if rng.IntN(3) == 0 {
		s.resources = append(s.resources,
			&resource{id: "db", agent: "Service", clone: true, promotable: true, bundled: true})
		for i := range bundleReplicas {
			s.remotes = append(s.remotes, remoteSpec{fmt.Sprintf("box-%d", i), fmt.Sprintf("box-podman-%d", i), true})
		}
	}
	return s
}

// countCloneHosts counts the remote nodes on which a clone runs.
func (s *site) countCloneHosts() int {
	return len(slices.DeleteFunc(slices.Clone(s.remotes), func(r remoteSpec) bool { return r.inBundle }))
}

func connectionXML(name string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="remote"><operations>`+
		`<op id="%[1]s-m" name="monitor" interval="60s" timeout="30s"/>`+
		`<op id="%[1]s-s" name="start" interval="0" timeout="60s"/></operations></primitive>`, name)
}

func (s *site) remoteResources() string {
	var b strings.Builder
	for _, r := range s.remotes {
		if r.container == "" {
			b.WriteString(connectionXML(r.name))
		} else if !r.inBundle {
			fmt.Fprintf(&b, `<primitive id="%s" class="ocf" provider="sim" type="Machine">`+
				`<meta_attributes id="%[1]s-t"><nvpair id="%[1]s-g" name="remote-node" value="%s"/></meta_attributes>`+
				`<operations><op id="%[1]s-m" name="monitor" interval="10s" timeout="5s"/></operations></primitive>`,
				r.container, r.name)
		}
	}
	if db := s.resource("db"); db.bundled {
		fmt.Fprintf(&b, `<bundle id="box"><podman image="db" replicas="%d" promoted-max="1"/>`+
			`<network control-port="3122"/>%s</bundle>`, bundleReplicas, db.primitive())
	}
	return b.String()
}

func (s *site) remoteConstraints() string {
	var b strings.Builder
	keepOnClusterNodes := func(rsc, discovery string) {
		fmt.Fprintf(&b, `<rsc_location id="k-%s" rsc="%[1]s" resource-discovery="%s">`+
			`<rule id="k-%[1]s-r" score="-INFINITY"><expression id="k-%[1]s-e" attribute="#kind" operation="eq" `+
			`value="remote"/></rule></rsc_location>`, rsc, discovery)
	}
	if s.exclusive {
		keepOnClusterNodes(fenceDevice, "never")
	}
	for _, r := range s.resources {
		switch {
		case r.bundled:
			keepOnClusterNodes("box", "never") // holdfast-remote refuses to start a replica
			b.WriteString(`<rsc_location id="k-box-guest" rsc="box" node="guest" score="-INFINITY"/>`)
		case r.home != "" && s.exclusive:
			for _, node := range []string{r.home, "n1", "n2", "n3"} {
				fmt.Fprintf(&b, `<rsc_location id="h-%s-%s" rsc="%[1]s" node="%[2]s" score="%d" `+
					`resource-discovery="exclusive"/>`, r.id, node, map[bool]int{true: 100}[node == r.home])
			}
		case r.home != "":
			fmt.Fprintf(&b, `<rsc_location id="h-%s" rsc="%[1]s" node="%s" score="100"/>`, r.id, r.home)
		}
	}
	return b.String()
}

// setConnectionMeta sets a meta attribute of a remote machine's connection, unless that has been removed.
func (a *admin) setConnectionMeta(r *remoteNode, name, value string) {
	if r.container == "" && !r.removed {
		a.write(r.name+"-"+name, value, modify("resources", `<resources><primitive id="%s">`+
			`<meta_attributes id="%[1]s-t"><nvpair id="%[1]s-%[2]s" name="%[2]s" value="%[3]s"/></meta_attributes>`+
			`</primitive></resources>`, r.name, name, value))
	}
}

func (a *admin) removeConnection(r *remoteNode) {
	if r.container != "" || r.removed {
		return
	}
	r.removed = true
	a.writeAll(r.name, "",
		map[string]string{r.name + "-target-role": "", r.name + "-maintenance": "", r.name + "-is-managed": ""},
		func() cib.Command {
			return cib.Command{Op: cib.OpDelete, Section: "resources", Input: cibxml.New("primitive", "id", r.name)}
		})
}

func (a *admin) addConnection(r *remoteNode) {
	if r.removed {
		r.removed = false
		a.write(r.name, "remote", modify("resources", "<resources>%s</resources>", connectionXML(r.name)))
	}
}

func (a *admin) restoreRemoteNodes() {
	for _, r := range a.c.remotes.listMachines() {
		a.addConnection(r)
		a.setConnectionMeta(r, "target-role", "Started")
		a.setConnectionMeta(r, "maintenance", "false")
		a.setConnectionMeta(r, "is-managed", "true")
	}
}
