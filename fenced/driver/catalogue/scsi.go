package catalogue

import (
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
)

// Ways to derive reservation keys: values of the parameter key_value.
const (
	KeyByID          = "id"          // fence_scsi's: cluster name and node id
	KeyByHash        = "hash"        // fence_scsi's: cluster name and node name
	KeyByIncarnation = "incarnation" // ours: cluster name, node id and when the node's incarnation began
)

// SCSI is the agent that the driver of reservations serves.
func SCSI() *param.Agent {
	return &param.Agent{
		Name: "fence_scsi", Short: "SCSI-3 persistent reservations", Actions: param.Fabric(), Proves: true,
		Long: "Cuts a node off from shared disks by persistent reservations. Each node registers a key with the " +
			"disks when it joins (unfencing); fencing preempts the key of the target and aborts its in-flight I/O. " +
			"The disks must support the reservation type Write Exclusive, registrants only.",
		Params: append(param.Fencing(),
			param.Spec{Name: "devices", Kind: param.String, Text: "Disks, separated by commas or spaces (default: " +
				"the physical volumes of shared volume groups)"},
			param.Plug(false, "Name of the node"),
			param.Spec{Name: "key", Kind: param.String, Text: "Reservation key of the target node (default: derived)"},
			param.Spec{Name: "key_value", Kind: param.Select, Default: KeyByID, Options: []string{KeyByID,
				KeyByHash, KeyByIncarnation}, Text: "Source " +
				"of derived keys: the node's id, its name, or its id and start time"},
			param.Spec{Name: "reservation", Kind: param.Select, Default: "wero", Options: []string{"wero", "wear"}, Text: "Type of a new reservation: held by one registrant, or by all"},
			param.Spec{Name: "aptpl", Kind: param.Boolean, Default: "0", Text: "Keep registrations across a power " +
				"loss of the storage"},
			param.Spec{Name: "readonly", Kind: param.Boolean, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "suppress_errors", Old: "suppress-errors", Kind: param.Boolean, Text: "Ignored; " +
				"accepted for compatibility"},
			param.Spec{Name: "logfile", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "corosync_cmap_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "sg_persist_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "sg_turs_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
			param.Spec{Name: "vgs_path", Kind: param.String, Text: "Ignored; accepted for compatibility"},
		),
	}
}
