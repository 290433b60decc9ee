package dlm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// StonithName is the name under which dlm_controld calls its default fence agent.
const StonithName = "dlm_stonith"

const (
	// stonithTimeout bounds one call. dlm_controld repeats a failed one.
	stonithTimeout = 5 * time.Minute
	// crmdTimeout is how long the fencing of a lost node is left to crmd. crmd does not fence in maintenance mode or
	// after stonith-max-attempts, nor again when the record of its fence is gone, and DLM would block forever.
	crmdTimeout = time.Minute
	// raceMargin is added to the heartbeat interval. The sum is the fence-race delay.
	raceMargin = time.Second
)

// failure is what dlm_controld reports.
type failure struct {
	node api.NodeID
	at   time.Time
}

// Stonith exits with 0 once the failed node is confirmed fenced.
func Stonith(ctx context.Context, args []string, stdin io.Reader, stderr io.Writer) int {
	ctx, cancel := context.WithTimeout(ctx, stonithTimeout)
	defer cancel()
	f, err := parseFailure(args, stdin)
	if err == nil {
		w := &watch{failure: f, idleSince: time.Now()}
		err = poll(ctx, func() error { return w.confirmFenced(ctx) })
	}
	if err != nil {
		fmt.Fprintf(stderr, "%s: %v\n", StonithName, err)
		return 1
	}
	return 0
}

func parseFailure(args []string, stdin io.Reader) (failure, error) {
	values := map[string]string{"fail_time": strconv.FormatInt(time.Now().Unix(), 10)}
	if len(args) == 0 {
		text, err := io.ReadAll(io.LimitReader(stdin, 1<<16))
		if err != nil {
			return failure{}, err
		}
		for _, field := range strings.Fields(string(text)) {
			key, value, _ := strings.Cut(field, "=")
			values[key] = value
		}
	}
	keys := map[string]string{"-n": "node", "-t": "fail_time"}
	for ; len(args) >= 2 && keys[args[0]] != ""; args = args[2:] {
		values[keys[args[0]]] = args[1]
	}
	node, nodeErr := strconv.ParseUint(values["node"], 10, 16)
	at, timeErr := strconv.ParseInt(values["fail_time"], 10, 64)
	if nodeErr != nil || timeErr != nil || node == 0 || len(args) > 0 {
		return failure{}, errors.New("invalid request: use -n NODEID [-t UNIXTIME], or node= and fail_time= on stdin")
	}
	return failure{api.NodeID(node), time.Unix(at, 0)}, nil
}

type decision uint8

const (
	wait decision = iota
	confirmed
	request
)

// watch follows the fencing of one failure.
type watch struct {
	failure
	// idleSince is when crmd was last seen fencing the node, or unable to.
	idleSince time.Time
	events    int // the length of the fencing history at the last poll
}

// maxClockSkew is the difference between two nodes' clocks that hcs doctor accepts.
const maxClockSkew = 2 * time.Second

// decide returns the next step, and the incarnation to fence. A lost node is first left to crmd, whose request has the
// delay that lets the more important of two nodes win a fence race.
func (w *watch) decide(now time.Time, v *api.View, history []api.FenceEvent) (decision, api.Incarnation) {
	var gone api.Departed // unknown if the local corosyncd has restarted since
	if i := slices.IndexFunc(v.Departed, func(d api.Departed) bool { return d.ID == w.node }); i >= 0 {
		gone = v.Departed[i]
	}
	member, pending := v.Member(w.node), false
	for _, e := range history {
		pending = pending || e.Pending()
		if e.Action == "on" || e.State != api.FenceDone || !e.Result.Proven() {
			continue
		}
		// A time in the future shows that the clocks differ, and so says nothing about the order.
		isLater := e.Result.Done >= w.at.UnixMilli() && e.Result.Done <= now.Add(maxClockSkew).UnixMilli()
		switch {
		case member != nil && isLater && (e.Incarnation == member.Incarnation ||
			int64(member.Incarnation) >= w.at.UnixMicro()):
			return confirmed, 0
		case member == nil && gone.Incarnation != 0 && e.Incarnation >= gone.Incarnation: // perhaps before DLM noticed
			return confirmed, 0
		case member == nil && isLater && (gone.Incarnation == 0 || e.Incarnation == 0):
			return confirmed, 0
		}
	}
	isBlocked := pending || v.Stale || !v.Quorum.Quorate
	if isBlocked || len(history) != w.events {
		w.idleSince, w.events = now, len(history)
	}
	switch {
	case isBlocked:
		return wait, 0
	case member != nil: // it has rejoined, or only its dlm_controld or cpgd has failed: crmd does not fence it
		return request, member.Incarnation
	case gone.How == api.DepartureLeft, now.Sub(w.idleSince) >= crmdTimeout:
		return request, gone.Incarnation
	}
	return wait, 0
}

// raceDelayMs makes the higher id wait where both sides of a partition keep quorum and fence each other.
func raceDelayMs(v *api.View, local, target api.NodeID) int64 {
	if !v.TwoNode || v.Has(target) || local < target {
		return 0
	}
	return v.TokenInterval + raceMargin.Milliseconds()
}

func (w *watch) confirmFenced(ctx context.Context) error {
	var status api.CorosyncStatus
	if err := call(ctx, "corosyncd", http.MethodGet, api.PathCorosyncStatus, nil, &status); err != nil {
		return err
	}
	i := slices.IndexFunc(status.View.Nodes, func(n api.ConfiguredNode) bool { return n.ID == w.node })
	if i < 0 {
		return fmt.Errorf("cannot fence node %d: it is not in the cluster file", w.node)
	}
	name := status.View.Nodes[i].Name
	var history []api.FenceEvent
	var config api.FenceConfig
	err := errors.Join(call(ctx, "fenced", http.MethodGet, api.PathFenceConfig, nil, &config),
		call(ctx, "fenced", http.MethodGet, api.PathFenceHistory+"?target="+url.QueryEscape(name), nil, &history))
	if err != nil {
		return err
	}
	next, incarnation := w.decide(time.Now(), &status.View, history)
	if next == confirmed {
		return nil
	}
	if next == wait || !config.Enabled {
		return fmt.Errorf("the cluster has not fenced %s: see hcs stonith history", name)
	}
	var result api.FenceResult
	delay := raceDelayMs(&status.View, status.Local, w.node)
	err = call(ctx, "fenced", http.MethodPost, api.PathFence, api.FenceRequest{
		ID: fmt.Sprintf("dlm-%d-%d", status.Local, time.Now().UnixNano()), Target: name, Incarnation: incarnation,
		Action: cmp.Or(config.Action, "reboot"), Client: StonithName, Origin: status.Name,
		Delay: delay, HeadStart: delay > 0, Reason: "DLM has lost the node"}, &result)
	if err != nil || result.Proven() {
		return err
	}
	select { // backoff, so that failures do not fill the fencing history
	case <-time.After(10 * time.Second):
	case <-ctx.Done():
	}
	return fmt.Errorf("cannot fence %s: %s", name, result.Reason)
}
