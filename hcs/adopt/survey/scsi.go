package survey

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// CheckSCSIKeys finds fence_scsi devices whose keys would change with the stack. By default fence_scsi derives a key
// from the node's position in corosync.conf, and Holdfast from its id. While the nodes change keys one by one, a fence
// could remove the key of the wrong node, or be confirmed although the target can still write.
func CheckSCSIKeys(doc *cibxml.Element, conf []corosyncconf.Option) (found []Finding) {
	ids := slices.DeleteFunc(slices.Clone(conf), func(o corosyncconf.Option) bool {
		return o.Key != "nodelist.node.nodeid"
	})
	slices.SortStableFunc(ids, func(a, b corosyncconf.Option) int { return a.Line - b.Line })
	position := 0
	for position < len(ids) && ids[position].Value == strconv.Itoa(position+1) {
		position++
	}
	if position == len(ids) {
		return nil
	}
	for _, r := range effective.NewUndated(doc).FenceDevices() {
		if fencekind.Classify(r.Agent.Type) == fencekind.SCSI &&
			r.Param("key") == "" && r.Param("key_value") != "hash" {
			found = append(found, Finding{
				Subject: r.ID,
				Text: fmt.Sprintf("the SCSI reservation keys would change while the disks are in use: "+
					"fence_scsi derives them from positions in corosync.conf and Holdfast from node ids, "+
					"and node id %s is at position %d", ids[position].Value, position+1),
				Advice: "set key_value=hash on the device, which gives both stacks the same keys; " +
					"resources may restart",
			})
		}
	}
	return found
}
