package ipc

import (
	"context"
	"net/http"
	"strconv"
	"time"
)

// headerTimeout has the milliseconds for which the client waits, so that a server can refuse with a reason in time.
const headerTimeout = "Holdfast-Timeout"

func passTimeout(ctx context.Context, req *http.Request) {
	if deadline, ok := ctx.Deadline(); ok {
		req.Header.Set(headerTimeout, strconv.FormatInt(time.Until(deadline).Milliseconds(), 10))
	}
}

// ReadTimeout returns for how long the client of a request waits, if it has a deadline.
func ReadTimeout(r *http.Request) (timeout time.Duration, ok bool) {
	ms, err := strconv.ParseInt(r.Header.Get(headerTimeout), 10, 32)
	return time.Duration(ms) * time.Millisecond, err == nil
}
