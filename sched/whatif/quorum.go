package whatif

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// Quorum is the predicted verdict for the nodes that remain.
type Quorum struct {
	Quorate bool
	// NeedsDevice is set when they are quorate only with the votes of the quorum device.
	NeedsDevice bool
	// Reason gives the votes.
	Reason string
}

// PredictQuorum predicts whether the other members are quorate after some have failed at the same time.
func PredictQuorum(f *api.ReadinessFacts, lost ...string) Quorum {
	now := f.View.Quorum
	if !now.Quorate {
		return Quorum{Reason: "there is no quorum even now: " + now.Reason}
	}
	survivors := slices.DeleteFunc(slices.Clone(f.View.Members), func(m api.Member) bool {
		return slices.Contains(lost, m.Name)
	})
	if len(survivors) == 0 {
		return Quorum{Reason: "no other node is online"}
	}
	votes, device, masterWins, winsTie := 0, 0, false, false
	for _, m := range survivors {
		votes += m.Votes
		if HasDeviceVote(&f.View, m) {
			device, masterWins = now.Device.Votes, masterWins || strings.HasSuffix(m.Device, ",MW")
		}
		winsTie = winsTie || m.ID == f.TieBreaker || f.TieBreaker == 0 && m.ID == f.View.Members[0].ID
	}
	total := votes + device
	winsTie = winsTie && slices.Contains(now.Flags, "AutoTieBreaker") && 2*total == now.Expected
	q := Quorum{Quorate: total >= now.Needed || masterWins || winsTie,
		Reason: fmt.Sprintf("%d of %d votes remain, %d needed", total, now.Expected, now.Needed)}
	q.NeedsDevice = q.Quorate && device > 0 && votes < now.Needed
	if !q.Quorate && now.Device.Votes > 0 && device == 0 {
		q.Reason += "; the quorum device does not vote"
	}
	return q
}

// HasDeviceVote is api.View.HasDeviceVote.
func HasDeviceVote(v *api.View, m api.Member) bool { return v.HasDeviceVote(m) }
