// Package redfish switches machines through their management cards by Redfish, in place of fence_redfish.
package redfish

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/driver/catalogue"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
	"github.com/holdfast-ha/holdfast/fenced/driver/power"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// Config is what the driver needs of the node.
type Config struct {
	SecretsDir string
	Log        *slog.Logger
}

// Driver serves fence_redfish.
type Driver struct{ native.Driver }

// New makes a driver and starts nothing.
func New(c Config) *Driver {
	return &Driver{native.Driver{Agents: []*param.Agent{catalogue.Redfish()}, SecretsDir: c.SecretsDir, Log: c.Log, Perform: perform, Check: check}}
}

func check(v *param.Values) error {
	host, port := place(v)
	if host == "" {
		return errors.New("parameter ip is missing: the address of the BMC")
	}
	if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return fmt.Errorf("parameter ipport is %s, not a port", port)
	}
	for _, name := range []string{"redfish_uri", "systems_uri"} {
		if uri := v.Str(name); uri != "" && !strings.HasPrefix(uri, "/") {
			return fmt.Errorf("parameter %s is %q, must begin with /", name, uri)
		}
	}
	_, err := trust(v)
	return err
}

// forceOff is the reset that leaves the machine no choice.
const forceOff = "ForceOff"

// place is where the card listens. As with fence_redfish, ip may be ADDRESS:PORT.
func place(v *param.Values) (host, port string) {
	host, port = v.Str("ip"), v.Str("ipport")
	if v.Bool("port_as_ip") {
		host = v.Str("plug")
	}
	if strings.Count(host, ":") == 1 {
		host, port, _ = strings.Cut(host, ":")
	}
	return strings.Trim(host, "[]"), port
}

// patience bounds a request after the login, so that time remains to read the state if an answer is lost. A fence
// needs four requests, so a BMC that is slower than this cannot finish anyway.
func patience(ctx context.Context, v *param.Values) time.Duration {
	limit := max(v.Limit("shell_timeout"), time.Second)
	if deadline, ok := ctx.Deadline(); ok && !v.Given("shell_timeout") {
		limit = max(limit, time.Until(deadline)/4)
	}
	return limit
}

func perform(ctx context.Context, call device.Call, v *param.Values) device.Result {
	password, err := native.Password(ctx, v)
	if err != nil {
		return native.Error(ctx, err)
	}
	address := net.JoinHostPort(place(v))
	tlsConfig, err := trust(v)
	if err != nil {
		return native.Error(ctx, err)
	}
	deadline, _ := ctx.Deadline() // native.Driver always sets one
	var loginLimit time.Duration
	if !v.Bool("disable_timeout") {
		loginLimit = v.Limit("login_timeout")
	}
	var unmapped mappingError
	open := func(ctx context.Context) (power.Switch, error) {
		c := newClient(address, tlsConfig, v.Str("username"), password, max(v.Limit("login_timeout"), time.Second))
		c.deadline = deadline
		s := &system{client: c, offType: v.Str("off_type")}
		if err := c.begin(ctx, v.Str("redfish_uri"), loginLimit); err != nil {
			c.end()
			return nil, err
		}
		if err := s.find(ctx, selectorOf(call, v)); err != nil {
			c.end()
			errors.As(err, &unmapped)
			return nil, err
		}
		c.request = patience(ctx, v)
		return s, nil
	}
	p := power.From("BMC "+address, v, open)
	if v.Str("off_type") != forceOff {
		p.Again = 0 // a second push of the button may switch on
	}
	r := p.Perform(ctx, call)
	if unmapped.error != nil && call.Verification.Inspect {
		r.Observation = &api.FenceObservation{Problem: unmapped.Error()}
	}
	return r
}

// selectorOf reads which system a call is about. Without pcmk_host_map the plug is the target's own name, which a BMC
// with one system need not know.
func selectorOf(call device.Call, v *param.Values) selector {
	want := selector{uri: v.Str("systems_uri")}
	if !v.Bool("port_as_ip") {
		want.plug = v.Str("plug")
	}
	named := call.Verification.Shared || !strings.EqualFold(want.plug, call.Target)
	want.strict = want.plug != "" && named && !call.Verification.Disabled
	want.any = call.Action == device.Monitor && call.Target == ""
	return want
}
