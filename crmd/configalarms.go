package crmd

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

// configAlarmDuration is how long a repair of the stored configuration, or a loss of changes, stays an alarm.
const configAlarmDuration = time.Hour

// configAlarms remembers the latest such event of each subject. Its methods do not wait.
type configAlarms struct {
	timeline *timeline

	mu     sync.Mutex
	events []configEvent
}

type configEvent struct {
	api.StoreProblem
	at time.Time
}

func (a *configAlarms) record(subject, text string) {
	now := time.Now()
	a.timeline.note(now, controller.Note{Kind: "raft", Subject: a.timeline.node, Text: text, Loud: true})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.events = slices.DeleteFunc(a.events, func(e configEvent) bool { return e.Subject == subject })
	a.events = append(a.events, configEvent{api.StoreProblem{Subject: subject, Text: text}, now})
}

func (a *configAlarms) listRecent() (problems []api.StoreProblem) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.events {
		if time.Since(e.at) < configAlarmDuration {
			problems = append(problems, e.StoreProblem)
		}
	}
	return problems
}

// listStoreProblems is the source of the alarm config.store.
func (d *Daemon) listStoreProblems() []api.StoreProblem {
	problems := d.configAlarms.listRecent()
	if why := d.store.Status().Disk; why != "" {
		problems = append(problems, api.StoreProblem{Subject: "disk",
			Text: "this node cannot store the configuration, and has no vote in raft: " + why})
	}
	if len(d.fenceRepairs.list()) > 0 {
		problems = append(problems, api.StoreProblem{Subject: "provisional",
			Text: "a change of fence devices is provisional until the missing nodes are fenced or back"})
	}
	return problems
}
