package crmd

import (
	"context"
	"errors"
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/store"
)

// slowTransfer times out on every attempt. leaders says who leads after each.
type slowTransfer struct {
	leaders  []string
	attempts int
}

func (s *slowTransfer) Transfer(context.Context, string) error {
	s.attempts++
	return errors.New("timeout")
}

func (s *slowTransfer) Status() store.Status {
	var st store.Status
	st.Leader, st.Voters = s.leaders[s.attempts-1], []string{"n1", "n2", "n3"}
	return st
}

func TestTransferLeadership_ReadsTheLeaderBackAfterATimeout(t *testing.T) {
	for name, c := range map[string]struct {
		target   string
		leaders  []string
		succeeds bool
	}{
		"the target wins late":     {"n2", []string{"n2"}, true},
		"a retry succeeds":         {"n2", []string{"n1", "n2"}, true},
		"the target never answers": {"n2", []string{"n1", "n1", "n1"}, false},
		"another node wins":        {"n2", []string{"n3"}, false},
		"the target has no vote":   {"n9", []string{"n1"}, false},
	} {
		s := &slowTransfer{leaders: c.leaders}
		err := transferLeadership(t.Context(), s, "n1", c.target)
		if (err == nil) != c.succeeds || s.attempts != len(c.leaders) {
			t.Errorf("%s: %v after %d attempts", name, err, s.attempts)
		}
	}
}
