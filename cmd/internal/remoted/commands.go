package remoted

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// reconnectWait is how long a command waits for a lost link to be replaced. That takes a fence of its host, during
// which an agent that sets its promotion score must not fail.
const reconnectWait = ipc.AgentWaits

// commandHandler answers the commands on this node, which take the socket for that of crmd.
func (d *Daemon) commandHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", d.forwardCommand)
	handle(mux, "POST "+api.PathFail, d.failResource)
	return mux
}

// failResource records a failure that an administrator reports.
func (d *Daemon) failResource(ctx context.Context, in api.FailRequest) (struct{}, error) {
	if in.Node != "" && in.Node != d.node {
		return struct{}{}, ipc.Errorf(api.CodePermission, "%s is a remote node: run this on a cluster node", d.node)
	}
	defer d.wakeReports()
	err, stopping := loop.Ask(ctx, d.calls, func() error { return d.worker.Fail(in.Resource, time.Now().Unix()) })
	return struct{}{}, errors.Join(stopping, err)
}

func (d *Daemon) forwardCommand(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	timeout := time.NewTimer(reconnectWait)
	defer timeout.Stop()
	for {
		link, isExpected, changed := d.links.current()
		if link != nil && d.forwardOn(link, w, r, body) {
			return
		}
		if isExpected {
			select {
			case <-changed:
				continue
			case <-time.After(retryPause):
				continue
			case <-timeout.C:
			case <-r.Context().Done():
			}
		}
		ipc.Fail(w, ipc.Errorf(api.CodeNotConnected, "no cluster node is connected to the remote node %s", d.node))
		return
	}
}

// forwardOn reports whether the cluster node has answered.
func (d *Daemon) forwardOn(link *remotelink.Link, w http.ResponseWriter, r *http.Request, body []byte) bool {
	ctx, cancel := d.links.whileCurrent(r.Context(), link)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, r.Method, "http://node"+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		ipc.Fail(w, err)
		return true
	}
	response, err := link.Transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(flushWriter{w}, response.Body) // the command notices an incomplete answer
	return true
}

// flushWriter passes on a stream of events without delay.
type flushWriter struct{ w http.ResponseWriter }

func (f flushWriter) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	if err == nil {
		err = http.NewResponseController(f.w).Flush()
	}
	return n, err
}

// Drain asks the cluster to stop this node's resources and its connection, and then ends Run. Without a connection,
// nobody would do that, and Run ends at once.
func (d *Daemon) Drain() {
	if d.draining.Swap(true) {
		return
	}
	defer d.leave()
	d.log.Info("asked the cluster to stop this node's resources")
	request := api.AttrUpdate{Op: "update", Name: "shutdown", Value: strconv.FormatInt(time.Now().Unix(), 10),
		Dampen: -1}
	for linked := time.Now(); d.running.Err() == nil; {
		link, isExpected, changed := d.links.current()
		switch {
		case link != nil:
			linked = time.Now()
			ctx, cancel := context.WithTimeout(d.running, callTimeout)
			_ = link.Client.Call(ctx, http.MethodPost, api.PathAttrs, request, nil) // it is repeated
			cancel()
		case !isExpected:
			d.endLeases()
			return
		case time.Since(linked) > drainWait:
			d.endLeases()
			d.log.Warn("left the resources running, because no cluster node is connected")
			return
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-d.running.Done():
		}
	}
}

// drainWait is how long a daemon that is shutting down waits for a lost link to be replaced.
const drainWait = 20 * time.Second
