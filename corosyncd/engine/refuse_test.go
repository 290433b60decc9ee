package engine

import (
	"net/netip"
	"testing"
	"time"
)

func TestRefused_IsForgottenWhenTheNodeHasJoined(t *testing.T) {
	e := &Engine{}
	e.remember("n2", netip.MustParseAddr("10.0.0.2"), "it is not in the cluster file", time.Time{})
	e.remember("n2", netip.MustParseAddr("10.0.0.9"), "two nodes have the same name", time.Time{})
	e.forgetRefusals("n2", []string{"10.0.0.2"})
	if left := e.Refused(); len(left) != 1 || left[0].Addr != "10.0.0.9" {
		t.Errorf("%+v", left)
	}
}
