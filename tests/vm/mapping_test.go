package vm

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

// verified waits until both nodes have found, by themselves, that every device reaches its nodes.
func (p *pair) verified() {
	p.t.Helper()
	for _, n := range p.nodes {
		p.until(n.Name+" has verified its fence devices", func() (bool, error) {
			var h api.FenceHealth
			a := in(p.t, n.Machine, order.Order{Run: []string{"hcs", "stonith", "health", "--json"}})
			err := json.Unmarshal(a.Output, &h)
			open := slices.ContainsFunc(h.Mappings, func(m api.FenceMapping) bool {
				return m.State != api.MappingVerified
			})
			return len(h.Mappings) == 2 && !open, fmt.Errorf("%+v: %w", h.Mappings, err)
		})
	}
}

// expect runs a command, and compares its exit status and a part of its output.
func (n *node) expect(code int, text string, command ...string) {
	n.t.Helper()
	a, err := n.Do(order.Order{Run: command})
	if err != nil || a.Code != code || !strings.Contains(string(a.Output), text) {
		n.t.Errorf("%s: %q ends with %d, want %d and %q: %s %v", n.Name, command, a.Code, code, text, a.Output, err)
	}
}

func TestMapping_TheBMCOfTheOtherMachineIsFoundByItsUUID(t *testing.T) {
	p := newPair(t, addressed("eth0", "10.77.0.100"))
	p.form()
	p.verified()
	n1 := p.nodes["n1"]
	wrong := "ipport=" + strconv.Itoa(n1.card.Addr.Port)
	n1.expect(0, "power-n2 cannot fence n2: the BMC belongs to n1",
		"hcs", "stonith", "update", "power-n2", wrong, "--wait")
	n1.expect(1, "the BMC belongs to n1", "hcs", "stonith", "test", "power-n2", "n2")
	n1.expect(1, "the BMC belongs to n1", "hcs", "stonith", "fence", "n2", "--off", "--yes")
	if !n1.Running() || !p.nodes["n2"].Running() {
		t.Error("a machine was switched off")
	}
}

func TestMapping_MistakesWithRealSCSIDisksAreRefused(t *testing.T) {
	s := newSAN(t)
	s.form()
	s.verified()
	n1 := s.nodes["n1"]
	n1.expect(api.CodeUnsafe, "every resource would stop",
		"hcs", "stonith", "update", "reservations", "devices=/dev/sdz")
	n1.expect(api.CodeUnsafe, "a fence would remove 0xabc1", "hcs", "stonith", "update", "reservations", "key=abc1")
}
