package systemd

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

// request asks the service which node it runs on.
func request(ctx context.Context, address netip.Addr) (node string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address.String(), nil)
	if err != nil {
		return "", err
	}
	req.Close = true
	response, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return "", err
	}
	return strings.TrimPrefix(strings.TrimSpace(string(body)), "hello from "), nil
}

// client requests the service all the time.
type client struct {
	mu sync.Mutex
	// answers has the node that answered each request, or failedRequest.
	answers []string
}

const failedRequest = ""

func (x *cluster) startClient() {
	x.client = &client{}
	ctx, done := x.Context(), make(chan struct{})
	x.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			node, _ := request(ctx, x.Net.Float(0))
			x.client.mu.Lock()
			x.client.answers = append(x.client.answers, node)
			x.client.mu.Unlock()
			time.Sleep(20 * time.Millisecond)
		}
	}()
}

// waitForAnswer waits until a new request has succeeded, and returns the answers up to that one.
func (x *cluster) waitForAnswer() (answers []string) {
	x.Helper()
	read := func() []string {
		x.client.mu.Lock()
		defer x.client.mu.Unlock()
		return x.client.answers
	}
	inFlight := len(read())
	x.until("the client gets an answer", func(context.Context) (bool, error) {
		answers = read()
		return len(answers) > inFlight+1 && answers[len(answers)-1] != failedRequest, nil
	})
	return answers
}

// underLoad takes a node out of service by some action. Requests may fail only while the service moves to another node,
// and it may move only as often as the action needs.
func (x *cluster) underLoad(maxMoves int, action func()) {
	x.Helper()
	first := len(x.waitForAnswer()) - 1
	action()
	x.waitHealthy()
	answers := x.waitForAnswer()[first:]
	runs, moves := slices.Compact(slices.Clone(answers)), 0
	for i := 1; i < len(runs); i++ {
		if runs[i] != failedRequest {
			moves++
		} else if runs[i-1] == runs[i+1] {
			x.Errorf("requests failed although the service stayed on %s: %q", runs[i-1], runs)
		}
	}
	if moves > maxMoves {
		x.Errorf("the service moved %d times, want at most %d: %q", moves, maxMoves, runs)
	}
	answered := len(slices.DeleteFunc(slices.Clone(answers), func(node string) bool { return node == failedRequest }))
	x.Logf("%d requests, of which %d failed during %d moves", len(answers), len(answers)-answered, moves)
}
