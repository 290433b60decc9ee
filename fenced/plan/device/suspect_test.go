package device

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// powerRig is the executor of n1, whose devices answer at once.
type powerRig struct {
	*Executor
	now   time.Time
	isOff map[string]bool // by "device target"
	// crashes makes each reading of off the exit of a crashed agent.
	crashes bool
	calls   []string
	down    []string
}

// newPowerRig has one device for each agent, named d1, d2 and so on. They have read on for n2.
func newPowerRig(hosts string, agents ...string) *powerRig {
	r := &powerRig{Executor: New("n1", 1), now: start, isOff: map[string]bool{}}
	var devices []api.FenceDevice
	for i, agent := range agents {
		devices = append(devices, api.FenceDevice{ID: fmt.Sprint("d", i+1), Agent: agent,
			Params: map[string]string{"pcmk_host_list": hosts}})
	}
	r.give(Nodes{IDs: map[string]api.NodeID{"n1": 1, "n2": 2}})
	r.give(Configure{Devices: devices})
	for _, d := range devices {
		if d.Agent == "fence_x" {
			r.give(Check{ID: "c", Check: api.FenceCheck{Device: d.ID, Action: Status, Target: "n2"}})
		}
	}
	r.calls = nil
	return r
}

func (r *powerRig) give(in Input) {
	for _, o := range r.Step(r.now, in) {
		switch o := o.(type) {
		case Learn:
			r.give(Learned{Agent: o.Agent, Caps: &Capabilities{Actions: []string{On, Off, Status}, Notice: 2000}})
		case Call:
			r.calls = append(r.calls, o.Device+" "+o.Action+" "+o.Target)
			result := Result{Status: lrm.Done}
			if o.Action == Status && r.isOff[o.Device+" "+o.Target] {
				result.RC, result.MayHaveCrashed = 2, r.crashes
			}
			r.give(Returned{Call: o.ID, Result: result})
		case Down:
			r.down = append(r.down, o.Reason)
		}
	}
}

func (r *powerRig) suspect(silence int64, levels ...[]string) {
	r.give(Watch{Suspects: []Suspect{{Suspect: api.Suspect{ID: 2, Name: "n2", LastHeard: silence}, Levels: levels}}})
}

func (r *powerRig) wait(d time.Duration) {
	end := r.now.Add(d)
	for at := r.Deadline(); !at.IsZero() && !at.After(end); at = r.Deadline() {
		r.now = at
		r.give(Wake{})
	}
	r.now = end
}

func TestWatch_TakesNoCrashForEvidence(t *testing.T) {
	r := newPowerRig("n2", "fence_x")
	r.isOff["d1 n2"], r.crashes = true, true
	r.suspect(1)
	if r.wait(3 * time.Second); len(r.down) > 0 {
		t.Fatalf("a crashed agent has given evidence: %q", r.down)
	}
	r.crashes = false
	if r.wait(3 * time.Second); len(r.down) != 1 {
		t.Errorf("the polls have not continued: %q", r.calls)
	}
}

func TestWatch_FindsEvidence(t *testing.T) {
	for name, c := range map[string]struct {
		hosts, agents, off string
		level              []string
		want               string
	}{
		"on":                    {"n2", "fence_x", "", nil, ""},
		"off":                   {"n2", "fence_x", "d1 n2", nil, "fence device d1 reads off"},
		"it has never read on":  {"n2", "fence_y", "d1 n2", nil, ""},
		"either of two devices": {"n2", "fence_x fence_x", "d2 n2", nil, "fence device d2 reads off"},
		"one power supply":      {"n2", "fence_x fence_x", "d2 n2", []string{"d1", "d2"}, ""},
		"both power supplies": {"n2", "fence_x fence_x", "d1 n2,d2 n2", []string{"d1", "d2"},
			"fence device d1 + d2 reads off"},
		"a shared device":        {"n1 n2", "fence_x", "d1 n2", nil, "fence device d1 reads off"},
		"every outlet reads off": {"n1 n2", "fence_x", "d1 n2,d1 n1", nil, ""},
		"kdump":                  {"n2", "fence_kdump", "", nil, "its crash kernel has sent a kdump notice"},
	} {
		r := newPowerRig(c.hosts, strings.Fields(c.agents)...)
		for route := range strings.SplitSeq(c.off, ",") {
			r.isOff[route] = true
		}
		if c.level == nil {
			r.suspect(1)
		} else {
			r.suspect(1, c.level)
		}
		r.wait(5 * time.Second)
		if got := strings.Join(r.down, ", "); got != c.want {
			t.Errorf("%s: the evidence is %q, want %q", name, got, c.want)
		}
		if calls := strings.Join(r.calls, ", "); c.agents != "fence_kdump" && strings.Contains(calls, " off ") {
			t.Errorf("%s: a poll has fenced: %s", name, calls)
		}
	}
}

func TestWatch_AsksOnceASecondEvenIfTheNodeFlaps(t *testing.T) {
	r := newPowerRig("n2", "fence_x")
	for silence := range int64(100) {
		r.suspect(silence)
		r.wait(50 * time.Millisecond)
		r.give(Watch{})
		r.wait(50 * time.Millisecond)
	}
	if r.wait(time.Minute); len(r.calls) != 10 {
		t.Errorf("%d calls in 10 s", len(r.calls))
	}
}

func TestWatch_EndsAHangingPoll(t *testing.T) {
	r := newPowerRig("n2", "fence_x")
	poll, _ := find[Call](r.Step(start, Watch{Suspects: []Suspect{{Suspect: api.Suspect{ID: 2, Name: "n2"}}}}))
	if kill, _ := find[Kill](r.Step(start, Watch{})); kill.Call == 0 || kill.Call != poll.ID {
		t.Fatalf("call %d was killed, not %d", kill.Call, poll.ID)
	}
	r.give(Returned{Call: poll.ID, Result: Result{Status: lrm.Cancelled}})
	if r.wait(time.Minute); len(r.jobs)+len(r.calls)+len(r.down) > 0 {
		t.Errorf("%d jobs are left; calls %v, evidence %v", len(r.jobs), r.calls, r.down)
	}
}

func TestWatch_SparesTheFenceItsRaceDelay(t *testing.T) {
	r := newPowerRig("n2", "fence_x")
	r.isOff["d1 n2"] = true
	r.suspect(1)
	r.give(order(5000))
	if got := strings.Join(r.calls, ", "); got != "d1 status n2, d1 off n2, d1 on n2" {
		t.Errorf("the calls are %s", got)
	}
}
