package crmd

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

// An entry of the log that a node does not understand ends its store. So changes in one step (content.Batch) wait until every
// node knows of them, also one that is down: it comes back with the version that it had. Each node keeps what the others had
// when it saw them last.

const abilitiesFile = "abilities.json"

// abilities remember for each other node whether it knows of changes in one step.
type abilities struct {
	files  *statefile.Writer
	node   string // this one
	view   func() *api.View
	client func(node string) *ipc.Client
	tasks  *tasks

	mu   sync.Mutex
	by   map[string]bool
	last map[string]api.Incarnation // of each member
	// asking has the members that are being asked until they answer.
	asking map[string]bool
	// protocols are those of the nodes that have answered since this crmd started.
	protocols map[string]protocol
}

// load reads what was kept. Without it, or if it is damaged, nothing is known, which is the safe side.
func (a *abilities) load() error {
	a.by, a.last = make(map[string]bool), make(map[string]api.Incarnation)
	a.protocols, a.asking = make(map[string]protocol), make(map[string]bool)
	raw, err := os.ReadFile(a.files.Path(abilitiesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &a.by)
	}
	return err
}

func (a *abilities) know(node string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.by[node]
}

// allSpeak reports whether every configured node is known to have that protocol.
func (a *abilities) allSpeak(p protocol) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := a.view()
	return v != nil && !slices.ContainsFunc(v.Nodes, func(n api.ConfiguredNode) bool {
		return n.Name != a.node && a.protocols[n.Name] < p
	})
}

// note records a node's protocol. The caller holds mu.
func (a *abilities) note(node string, p protocol) {
	a.protocols[node] = p
	able := p >= protocolBatches
	if had, known := a.by[node]; known && had == able {
		return
	}
	a.by[node] = able
	a.files.SaveJSON(abilitiesFile, a.by)
}

// meet learns the protocols of new incarnations. It asks those among the contacts, and the DC about the others.
func (a *abilities) meet(v *api.View, contacts []string, dc string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range v.Members {
		if a.last[m.Name] != m.Incarnation {
			a.last[m.Name] = m.Incarnation
			delete(a.protocols, m.Name)
		}
		source := m.Name
		if !slices.Contains(contacts, source) {
			source = dc
		}
		_, isKnown := a.protocols[m.Name]
		if isKnown || m.Name == a.node || a.asking[source] || !slices.Contains(contacts, source) {
			continue
		}
		a.asking[source] = true
		a.tasks.spawn(func(ctx context.Context) { a.askUntilAnswered(ctx, source) })
	}
}

func (a *abilities) askUntilAnswered(ctx context.Context, node string) {
	for ctx.Err() == nil && hasMember(a.view(), node) && !a.ask(ctx, node) {
		select {
		case <-time.After(meetRetry):
		case <-ctx.Done():
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.asking, node)
}

// meetRetry is the pause after a new member did not say what it knows: its crmd may start after its corosyncd.
const meetRetry = 2 * time.Second

// ask reports whether the node answered.
func (a *abilities) ask(ctx context.Context, node string) bool {
	reply, err := fetchProtocol(ctx, a.client(node))
	if err != nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.note(node, reply.Version)
	for _, other := range reply.Others {
		_, isKnown := a.protocols[other.Node]
		if !isKnown && other.Node != a.node && other.Incarnation == a.last[other.Node] {
			a.note(other.Node, other.Version)
		}
	}
	return true
}

func (a *abilities) serveProtocol(w http.ResponseWriter, _ *http.Request) {
	reply := protocolReply{Version: currentProtocol}
	a.mu.Lock()
	for node, version := range a.protocols {
		reply.Others = append(reply.Others, memberProtocol{node, a.last[node], version})
	}
	a.mu.Unlock()
	finish(w, reply, nil)
}

// older lists the nodes whose crmd knows nothing of changes that are made in one step, as far as this one knows: of the members,
// or of all that are configured.
func (a *abilities) older(ctx context.Context, membersOnly bool) []string {
	v := a.view()
	var names []string
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, n := range v.Nodes {
		member := hasMember(v, n.Name)
		if n.Name == a.node || membersOnly && !member {
			continue
		}
		all.Go(func() {
			if member {
				a.ask(ctx, n.Name)
			}
			if !a.know(n.Name) {
				mu.Lock()
				defer mu.Unlock()
				names = append(names, n.Name)
			}
		})
	}
	all.Wait()
	slices.Sort(names)
	return names
}
