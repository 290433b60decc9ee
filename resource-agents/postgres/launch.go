package postgres

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// launch starts the server. It forestalls faults that PostgreSQL shows only after a successful start.
func (x postgreSQL) launch(ctx context.Context, args []string) error {
	x.dir().removeLostAndFound()
	var addresses, endCommand string
	if together(
		func() (err error) { addresses, err = x.programs().fileSetting(ctx, "listen_addresses"); return err },
		func() (err error) {
			endCommand, err = x.programs().fileSetting(ctx, "recovery_end_command")
			return err
		},
	) != nil {
		return x.process().launch(ctx, args) // the server's own error is more precise
	}
	if err := checkPort(ctx, addresses, x.call.Text("port")); err != nil {
		return ocf.MarkRetryable(err)
	}
	if endCommand != "" { // if it is missing, is killed or hangs, every promotion would fail
		args = append(slices.Clip(args), "-c",
			"recovery_end_command=timeout -s KILL 30 /bin/sh -c "+shellQuote(endCommand)+" || exit 1")
	}
	return x.process().launch(ctx, args)
}

// checkPort returns an error if another program holds the port on one of listen_addresses. PostgreSQL would start with
// the remaining ones, such as only IPv6, and never retry. Other nodes do not need localhost.
func checkPort(ctx context.Context, addresses, port string) error {
	for host := range strings.SplitSeq(addresses, ",") {
		network := "tcp"
		switch host = strings.Trim(host, ` "`); host {
		case "", "localhost", "127.0.0.1", "::1":
			continue
		case "*", "0.0.0.0":
			network, host = "tcp4", "0.0.0.0"
		case "::":
			network = "tcp6"
		}
		address := net.JoinHostPort(host, port)
		listener, err := new(net.ListenConfig).Listen(ctx, network, address)
		if errors.Is(err, syscall.EADDRINUSE) {
			return ocf.Errorf(ocf.ErrGeneric, "cannot listen on %s: another program uses the port; see ss -tlnp",
				address)
		} else if err == nil {
			listener.Close()
		}
	}
	return nil
}
