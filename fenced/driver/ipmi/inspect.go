package ipmi

import (
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"github.com/holdfast-ha/holdfast/api"
)

// identifyTimeout bounds Get System GUID. The command is optional, and a fence waits for it.
const identifyTimeout = time.Second

func (s *session) Identify(ctx context.Context) api.MachineID {
	var guid [16]byte
	if s.exchange(ctx, identifyTimeout, s.talk.SystemGUID(&guid)) != nil {
		return api.MachineID{}
	}
	return machineOf(guid)
}

func (s *oldSession) Identify(ctx context.Context) api.MachineID {
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	r, err := s.client.GetSystemGUID(ctx)
	if err != nil {
		return api.MachineID{}
	}
	return machineOf(r.GUID)
}

// machineOf prints a GUID in the byte order of SMBIOS, which most BMCs use, so that it looks as in dmidecode.
func machineOf(g [16]byte) api.MachineID {
	return api.MachineID{UUID: fmt.Sprintf("%x-%x-%x-%x-%s", []byte{g[3], g[2], g[1], g[0]}, []byte{g[5], g[4]},
		[]byte{g[7], g[6]}, g[8:10], hex.EncodeToString(g[10:]))}
}

func (s *session) Inspect(ctx context.Context) api.FenceObservation {
	return api.FenceObservation{Machine: s.Identify(ctx), Problem: s.privilegeProblem(s.talk.Granted())}
}

func (s *oldSession) Inspect(ctx context.Context) api.FenceObservation {
	return api.FenceObservation{Machine: s.Identify(ctx), Problem: s.privilegeProblem(s.Privilege)}
}

// privilegeProblem is "" for a session that may use Chassis Control. Reading the power state takes less.
func (c *card) privilegeProblem(granted types.PrivilegeLevel) string {
	if granted >= types.PrivilegeLevelOperator {
		return ""
	}
	return fmt.Sprintf("user %q can read the power state of BMC %s, but cannot switch it; "+
		"the account and the parameter privlvl need the privilege level operator or administrator", c.User, c.address)
}
