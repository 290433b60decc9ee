package session

import "github.com/holdfast-ha/holdfast/fencing/devices"

// Unprotected warns when a change has taken away the last fence device in use. Nobody notices that otherwise before a node is lost.
func (s *Session) Unprotected(e *Edited) {
	was, is := devices.Read(e.Before, s.Now()), devices.Read(e.After, s.Now())
	if is.Enabled && is.WatchdogTimeout == 0 && len(was.Devices) > 0 && len(is.Devices) == 0 {
		s.Warn(
			"no fence device is in use any more: a lost node cannot be fenced, so its resources would not be recovered")
	}
}
