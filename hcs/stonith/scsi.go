package stonith

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// scsiDevices is "stonith update-scsi-devices".
func scsiDevices(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "update-scsi-devices DEVICE set PATH... | add PATH... remove PATH...", Short: "Change the shared disks of a reservation device without restarting resources", Min: 3, Max: -1,
		Complete: complete.Each(complete.Devices(s), complete.Fixed("set", "add", "remove")),
		Long: `For fence_scsi and fence_mpath devices. hcs stonith update would stop every resource until the nodes
are unfenced again. With this command the nodes keep their access and get access to the new disks while everything
runs. Only the fence device is restarted, so it cannot fence for about a second. When the command has succeeded,
resources can use the new disks.`,
		Examples: "  hcs stonith update-scsi-devices scsi add /dev/disk/by-id/wwn-0x5000c500a1b2c3d4",
		Run: func(ctx context.Context, args []string) error {
			if s.CIBFile != "" {
				return session.Fail(api.CodeUsage, "this command needs a running cluster; for a CIB file use: hcs "+
					"-f FILE stonith update %s devices=PATH,...", args[0])
			}
			change, err := diskWords(args[1:])
			if err != nil {
				return err
			}
			return updateDisks(ctx, s, args[0], change)
		},
	})
}

// diskWords reads set PATH... or add PATH... remove PATH... as what it makes of a list of disks.
func diskWords(words []string) (func(old []string) []string, error) {
	lists := map[string][]string{}
	for _, sec := range verb.Cut(words, "set", "add", "remove", "delete") {
		name := strings.Replace(sec.Keyword, "delete", "remove", 1)
		switch {
		case name == "" && len(sec.Words) > 0:
			return nil, session.Fail(api.CodeUsage, "unexpected %q: expected set, add or remove", sec.Words[0])
		case name == "":
			continue
		case len(sec.Words) == 0:
			return nil, session.Fail(api.CodeUsage, "specify the disks to be %s",
				map[string]string{"set": "used", "add": "added", "remove": "removed"}[name])
		}
		for _, path := range sec.Words {
			if !strings.HasPrefix(path, "/") || strings.Contains(path, ",") {
				return nil, session.Fail(api.CodeUsage, "%q is not the path of a disk", path)
			}
		}
		lists[name] = append(lists[name], sec.Words...)
	}
	if lists["set"] != nil && len(lists) > 1 {
		return nil, session.Fail(api.CodeUsage, "set replaces all disks; it cannot be combined with add or remove")
	}
	return func(old []string) []string {
		if lists["set"] != nil {
			old = nil
		}
		next := slices.DeleteFunc(slices.Clone(old), func(d string) bool { return slices.Contains(lists["remove"], d) })
		for _, d := range slices.Concat(lists["set"], lists["add"]) {
			if !slices.Contains(next, d) {
				next = append(next, d)
			}
		}
		return next
	}, nil
}
