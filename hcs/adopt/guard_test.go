package adopt

import "testing"

func TestIsSyncConfigured(t *testing.T) {
	const syncByDefault = "Pacemaker 2.1.7\n Supporting v3.19.0: corosync-ge-2 default-sbd-sync systemd\n"
	for _, c := range []struct {
		variable, features string
		want               bool
	}{
		{"SBD_SYNC_RESOURCE_STARTUP=yes", "", true},
		{"SBD_SYNC_RESOURCE_STARTUP=no", syncByDefault, false},
		{"SBD_PACEMAKER=yes", syncByDefault, true},
		{"SBD_PACEMAKER=yes", "", false},
		{"SBD_SYNC_RESOURCE_STARTUP=", syncByDefault, true},
	} {
		if got := isSyncConfigured([]string{c.variable}, c.features); got != c.want {
			t.Errorf("%s with the features %q: %t", c.variable, c.features, got)
		}
	}
}
