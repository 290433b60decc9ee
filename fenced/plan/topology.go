package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/fencing/devices"
)

// level is a set of devices that must all succeed.
type level struct {
	index   int
	devices []string
}

// topology returns the levels for a target in ascending order.
func (c *Config) topology(target string) []level {
	var levels []level
	for _, l := range devices.LevelsOf(c.Levels, c.NodeAttrs, target) {
		levels = append(levels, level{index: l.Index, devices: l.Devices})
	}
	return levels
}

// Restricts returns the devices that a target's fencing levels name. It is nil when any device may fence the target.
func (c *Config) Restricts(target string) []string {
	var devices []string
	for _, l := range c.topology(target) {
		devices = append(devices, l.devices...)
	}
	return devices
}

// action is what the devices of the level are told: a reboot by several devices is off with all of them, so
// that the target has no power from any at one moment, and on afterwards.
func (op *operation) action(l *level) string {
	if op.req.Action == actionReboot && l != nil && len(l.devices) > 1 {
		return actionOff
	}
	return op.req.Action
}

// nextInLevel executes the next device of the topology.
func (f *Fencer) nextInLevel(op *operation) {
	for op.level < len(op.levels) {
		l := &op.levels[op.level]
		if !op.open {
			switch f.levelReady(op, l) {
			case wait:
				return
			case no:
				f.nextLevel(op)
				continue
			}
			op.open = true
		}
		if op.pos < len(l.devices) {
			o, verdict := f.executor(op, l.devices[op.pos])
			switch verdict {
			case wait:
				return
			case yes:
				f.execute(op, o, op.action(l))
				return
			}
			f.nextLevel(op)
			continue
		}
		if f.leftToUnfence(op, l) {
			continue
		}
		if op.req.Action != actionOn || !f.answersOut(op, op.limit) {
			if op.io && op.level == 0 {
				f.accessGone(op, l)
				if f.find(op.req.ID) == op {
					continue
				}
				return
			}
			switch f.tookEffect(op) {
			case yes:
				f.succeed(op, l)
			case no:
				f.nextLevel(op)
				continue
			}
		}
		return
	}
	f.exhausted(op)
}

func (f *Fencer) nextLevel(op *operation) {
	op.level, op.pos, op.open, op.done = op.level+1, 0, false, nil
}

// levelReady reports whether every device of the level has been found. A level that cannot be completed is
// not begun.
func (f *Fencer) levelReady(op *operation, l *level) verdict {
	all := yes
	for _, d := range l.devices {
		_, v := f.executor(op, d)
		if v == no {
			f.note(true, op, "level %d for %s is skipped: no node can use its device %s", l.index, op.req.Target, d)
			return no
		}
		if v == wait {
			all = wait
		}
	}
	return all
}

// leftToUnfence adds the devices that must unfence a node although the level does not name them.
func (f *Fencer) leftToUnfence(op *operation, l *level) bool {
	if op.req.Action != actionOn {
		return false
	}
	added := false
	for _, o := range op.offers {
		if o.Required && !slices.Contains(l.devices, o.Device) {
			l.devices = append(l.devices, o.Device)
			added = true
		}
	}
	return added
}
