package identity

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

const uuid = "4c4c4544-0030-4a10-8052-b4c04f4b3132"

func machine(uuid string, serials ...string) api.MachineID {
	return api.MachineID{UUID: uuid, Serials: serials}
}

func TestCompareMachines(t *testing.T) {
	const other = "4c4c4544-0030-4a10-8052-b4c04f4b3231"
	for name, c := range map[string]struct {
		bmc, node api.MachineID
		want      Match
	}{
		"capitals":             {machine("4C4C4544-0030-4A10-8052-B4C04F4B3132"), machine(uuid), Same},
		"SMBIOS byte order":    {machine("44454c4c-3000-104a-8052-b4c04f4b3132"), machine(uuid), Same},
		"IPMI byte order":      {machine("32314b4f-c0b4-5280-104a-300044454c4c"), machine(uuid), Same},
		"another UUID":         {machine(other), machine(uuid), Different},
		"only the serial fits": {machine(other, "CN1", "7abc"), machine(uuid, "7ABC "), Same},
		"another serial":       {machine("", "7ABC"), machine(uuid, "7ABD"), Different},
		"nothing in common":    {machine("", "7ABC"), machine(uuid), Unknown},
		"zeros":                {machine("00000000-0000-0000-0000-000000000000"), machine(uuid), Unknown},
		"unprogrammed board":   {machine(uuid), machine("03000200-0400-0500-0006-000700080009"), Unknown},
		"padded MAC address":   {machine(uuid), machine("00000000-0000-0000-0000-0cc47a123456"), Unknown},
		"placeholder serial":   {machine("", "7ABC"), machine("", "To Be Filled By O.E.M."), Unknown},
		"equal placeholders":   {machine("", "0123456789"), machine("", "0123456789"), Unknown},
		"not a UUID":           {machine("n/a"), machine(uuid), Unknown},
	} {
		if got := CompareMachines(c.bmc, c.node); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestWithoutShared_KeepsWhatIsTheNodesOwn(t *testing.T) {
	got := WithoutShared(machine(uuid, "chassis", "board1"), []api.MachineID{machine(uuid, "CHASSIS", "board2")})
	if Describe(got) != "serial number BOARD1" {
		t.Errorf("%+v", got)
	}
}

// Each letter is a disk's UUID. "?" has none, and a capital letter cannot be used now.
func TestCompareWatcher_NeedsAMajorityOfItsDisks(t *testing.T) {
	disks := func(ids string) (list []api.FenceDisk) {
		for _, id := range ids {
			switch {
			case id == '?':
				list = append(list, api.FenceDisk{})
			case id < 'a':
				list = append(list, api.FenceDisk{ID: string(id + 'a' - 'A'), Error: "I/O error"})
			default:
				list = append(list, api.FenceDisk{ID: string(id)})
			}
		}
		return list
	}
	for _, c := range []struct {
		fencer, watcher string
		want            Match
	}{
		{"a", "a", Same}, {"a", "b", Different}, {"a", "", Different}, {"?", "?", Unknown},
		{"ba", "ab", Same}, {"a", "ab", Different}, {"ab", "a", Same}, {"ab", "a?", Unknown},
		{"abC", "abc", Same}, {"abc", "abd", Same}, {"aBc", "abd", Different}, {"a", "abc", Different},
		{"abc", "Abc", Same},
	} {
		got, why := CompareWatcher("n1", disks(c.fencer), &api.SBDWatcher{Slot: "N1", Disks: disks(c.watcher)})
		if got != c.want || (why != "") != (got == Different) {
			t.Errorf("messages on %q, watcher on %q: %d %q, want %d", c.fencer, c.watcher, got, why, c.want)
		}
	}
}
