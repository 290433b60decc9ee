package plan

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// tieMargin is how much later than a heartbeat the other side of a partition may begin its fence.
const tieMargin = 100 * time.Millisecond

// fallbackMargin covers the pause before the other side retries a failed device.
const fallbackMargin = time.Second

// headStart is the delay of the first device in ms. In a fence race, it lets the other side's fence take effect.
func (f *Fencer) headStart(op *operation, o *offer) int64 {
	if !op.yieldsRace(o) {
		return max(op.req.Delay, 0)
	}
	return max(op.req.Delay, f.estimateRivalFence(op, o).Milliseconds())
}

// yieldsRace reports whether the target may be fencing this node, and has to win against that device.
func (op *operation) yieldsRace(o *offer) bool {
	return op.req.HeadStart && op.req.Delay > 0 && o.Notice > 0
}

// computeFallbackDelay returns the delay of a device that follows a failed power device. That failure has run
// concurrently with the last delay, so both sides may get here together. The other side may even be later, because it
// has retried, or waited for its whole timeout.
func (f *Fencer) computeFallbackDelay(op *operation, o *offer) time.Duration {
	if len(op.acted) == 0 || len(op.done) > 0 || !op.acted[len(op.acted)-1].Power || !op.yieldsRace(o) {
		return 0
	}
	return max(0, f.estimateRivalFence(op, o)+f.now.Sub(op.began)/4+fallbackMargin)
}

// estimateRivalFence is how long the other side needs to notice the partition, wait for its devices' own delays, and
// cut this side's power. This device's pcmk_delay_base counts towards that.
func (f *Fencer) estimateRivalFence(op *operation, o *offer) time.Duration {
	span := tieMargin + f.reachOfTheLost(op.req.Target, ms(o.Notice)) + f.delayAgainstUs() - ms(o.MinDelay)
	if f.view != nil {
		span += ms(f.view.TokenInterval)
	}
	return span
}

// reachOfTheLost is how long the other side's fence of this one takes: as its nodes have reported while they were
// members, or as assumed.
func (f *Fencer) reachOfTheLost(target string, assumed time.Duration) time.Duration {
	shooters := []string{target}
	for _, d := range f.view.Departed {
		if d.How == api.DepartureLost {
			shooters = append(shooters, d.Name)
		}
	}
	longest := time.Duration(0)
	for _, shooter := range shooters {
		reach := f.guards[strings.ToLower(shooter)].Reach
		for _, us := range append(f.peers(), f.local) {
			t, told := reach[strings.ToLower(us)]
			if !told {
				t, told = reach[""]
			}
			if !told {
				t = assumed
			}
			longest = max(longest, t)
		}
	}
	return longest
}

// delayAgainstUs is the longest that a device waits before it fences a node of this side.
func (f *Fencer) delayAgainstUs() time.Duration {
	longest := time.Duration(0)
	for _, name := range append(f.peers(), f.local) {
		longest = max(longest, f.delayAgainst(name))
	}
	return longest
}

// delayAgainst is the longest that a device waits before it fences a node.
func (f *Fencer) delayAgainst(node string) time.Duration {
	if d, named := f.config.Delays[strings.ToLower(node)]; named {
		return d
	}
	return f.config.Delays[""]
}
