package session

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/edit"
)

// strangers warns of names in fence devices that a change has brought in and that no node has. Nobody notices a mistyped one before the
// node that was meant is lost and cannot be fenced.
func (s *Session) strangers(e *Edited) {
	was := devices.Read(e.Before, s.Now()).Devices
	for _, d := range devices.Read(e.After, s.Now()).Devices {
		var old []string
		if i := slices.IndexFunc(was, func(x api.FenceDevice) bool { return x.ID == d.ID }); i >= 0 {
			old = devices.Hosts(was[i])
		}
		for _, host := range devices.Hosts(d) {
			if !slices.Contains(old, host) && !isNode(e.After, host) {
				s.Warn("%s is configured to fence %s, but no node has this name", d.ID, host)
			}
		}
		if text := d.Params["pcmk_host_map"]; text != "" && len(devices.ParseMap(text)) == 0 {
			s.Warn("pcmk_host_map of %s names no node; write it as NODE:PORT;NODE:PORT", d.ID)
		}
	}
}

func isNode(doc *cibxml.Element, name string) bool {
	for n := range doc.Child("configuration").Child("nodes").Tags("node") {
		if strings.EqualFold(n.Get("uname"), name) {
			return true
		}
	}
	_, isRemote := edit.FindRemoteNode(doc.Child("configuration"), name)
	return isRemote
}
