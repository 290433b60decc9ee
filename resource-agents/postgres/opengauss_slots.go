package postgres

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// A standby of openGauss creates its own slot on the primary, named after primary_slotname or else application_name.
// The agent changes both, so the slots with the former names would keep WAL forever.

// gaussSlotPrefix begins the names of the agent's slots, and of the one that its earlier versions used for builds.
const gaussSlotPrefix = "holdfast_"

// formerSlotsFile lists the slot names that this server had before. A build does not delete it.
func (x openGauss) formerSlotsFile() string { return x.data + ".slots" }

// formerSlotsAttribute publishes that list.
func (x openGauss) formerSlotsAttribute() string {
	return arbitration.Property(x.rsc) + ".former-slots"
}

func (x openGauss) formerSlots() []string {
	raw, _ := os.ReadFile(x.formerSlotsFile()) // missing if the server has never had another name
	return strings.Fields(string(raw))
}

// saveFormerSlots is called before the agent renames the server.
func (x openGauss) saveFormerSlots() error {
	settings, names := x.readConfig(), x.formerSlots()
	known := len(names)
	for _, name := range []string{settings["primary_slotname"], settings["application_name"]} {
		if name != "" && name != x.node && !strings.HasPrefix(name, gaussSlotPrefix) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == known {
		return nil
	}
	return atomicfile.Write(x.formerSlotsFile(), []byte(strings.Join(names, "\n")+"\n"), 0o600)
}

func (x openGauss) publishFormerSlots(ctx context.Context) error {
	return x.stack.publish(ctx, x.node, x.formerSlotsAttribute(), strings.Join(x.formerSlots(), " "), true)
}

// abandonedSlots picks the inactive slots that no node will use again. slots says of each one whether it is active,
// and former has the former slot names of every node of the cluster. A standby keeps no slot for any node. A primary
// keeps a former slot until its successor exists, because it holds WAL that the node needs.
func abandonedSlots(slots map[string]bool, former map[string][]string, self string, primary bool) (drop []string) {
	for name, active := range slots {
		ours, needed := strings.HasPrefix(name, gaussSlotPrefix), false
		for node, names := range former {
			_, replaced := slots[slot(node)]
			wasOwn := name == node || slices.Contains(names, name)
			ours = ours || wasOwn
			needed = needed || primary && node != self && (name == slot(node) || wasOwn && !replaced)
		}
		if ours && !needed && !active {
			drop = append(drop, name)
		}
	}
	slices.Sort(drop)
	return drop
}

func (x openGauss) dropAbandonedSlots(ctx context.Context, primary bool) error {
	out, err := x.sql(ctx, "select slot_name, active from pg_replication_slots where slot_type = 'physical'")
	if err != nil || out == "" {
		return err
	}
	slots := map[string]bool{}
	for line := range strings.Lines(out) {
		name, active, _ := strings.Cut(strings.TrimSpace(line), "|")
		slots[name] = active != "f"
	}
	former, err := x.formerSlotsOfNodes(ctx)
	if err != nil {
		return fmt.Errorf("cannot find out which replication slots are abandoned: %w", err)
	}
	for _, name := range abandonedSlots(slots, former, x.node, primary) {
		if _, err := x.sql(ctx, "select pg_drop_replication_slot("+quote(name)+")"); err != nil {
			return err
		}
		x.call.Logf("dropped the abandoned replication slot %s", name)
	}
	return nil
}

// formerSlotsOfNodes has an entry for each node of the cluster.
func (x openGauss) formerSlotsOfNodes(ctx context.Context) (map[string][]string, error) {
	section, err := x.stack.query(ctx, "/cib/configuration/nodes")
	if err != nil {
		return nil, err
	}
	nodes, err := cibxml.Parse(section)
	if err != nil {
		return nil, err
	}
	former := map[string][]string{}
	for node := range nodes.Tags("node") {
		former[node.Get("uname")] = nil
	}
	if _, listed := former[x.node]; !listed {
		return nil, fmt.Errorf("the list of nodes lacks %s", x.node)
	}
	published, err := x.stack.attributes(ctx, x.formerSlotsAttribute())
	for _, a := range published {
		former[a.node] = strings.Fields(a.value)
	}
	former[x.node] = x.formerSlots()
	return former, err
}
