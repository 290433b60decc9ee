// Package ipmi switches machines through their management cards by IPMI over LAN, in place of fence_ipmilan and
// its namesakes.
package ipmi

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/driver/catalogue"
	"github.com/holdfast-ha/holdfast/fenced/driver/ipmi/lanplus"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
	"github.com/holdfast-ha/holdfast/fenced/driver/power"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/dial"
)

// Config is what the driver needs of the node.
type Config struct {
	SecretsDir string
	Log        *slog.Logger
}

// Driver serves the agents that are fence_ipmilan under other names.
type Driver struct {
	native.Driver
	// suites are the cipher suites that cards have agreed to, so that the next session need not find out.
	mu     sync.Mutex
	suites map[string]types.CipherSuiteID
}

// New makes a driver and starts nothing.
func New(c Config) *Driver {
	d := &Driver{suites: map[string]types.CipherSuiteID{}}
	d.Driver = native.Driver{Agents: catalogue.IPMI(), SecretsDir: c.SecretsDir, Log: c.Log, Perform: d.perform, Check: check}
	return d
}

// privileges are the words for privilege levels.
var privileges = map[string]types.PrivilegeLevel{
	"callback": types.PrivilegeLevelCallback, "user": types.PrivilegeLevelUser,
	"operator": types.PrivilegeLevelOperator, "administrator": types.PrivilegeLevelAdministrator,
}

// check refuses what cannot be served: leaving it out might switch another machine, or none.
func check(v *param.Values) error {
	switch {
	case host(v) == "":
		return errors.New("parameter ip is missing: the address of the BMC")
	case v.Given("target"):
		return errors.New("parameter target (bridging) is not supported by this driver; run the external agent with driver=legacy")
	case v.Int("ipport") < 1 || v.Int("ipport") > 65535:
		return fmt.Errorf("parameter ipport is %s, not a port", v.Str("ipport"))
	}
	l, err := login(v, v.Str("password"))
	if err != nil {
		return err
	}
	return l.Check()
}

// login reads who logs in. The cipher suite is the newest that is tried where none is given.
func login(v *param.Values, password string) (lanplus.Login, error) {
	l := lanplus.Login{User: v.Str("username"), Password: password, Privilege: privileges[v.Str("privlvl")], Suite: modern, Random: random}
	if v.Given("cipher") {
		if v.Int("cipher") > 255 {
			return l, fmt.Errorf("parameter cipher is %s; common suites are 17 and 3", v.Str("cipher"))
		}
		l.Suite = types.CipherSuiteID(v.Int("cipher"))
	}
	key, err := hex.DecodeString(strings.TrimPrefix(v.Str("hexadecimal_kg"), "0x"))
	if err != nil {
		return l, errors.New("parameter hexadecimal_kg is not a key in hexadecimal digits")
	}
	l.Key = key
	return l, nil
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}

// host is the card's address, without the brackets of IPv6.
func host(v *param.Values) string {
	if v.Bool("port_as_ip") {
		return strings.Trim(v.Str("plug"), "[]")
	}
	return strings.Trim(v.Str("ip"), "[]")
}

func (d *Driver) perform(ctx context.Context, call device.Call, v *param.Values) device.Result {
	password, err := native.Password(ctx, v)
	if err != nil {
		return native.Error(ctx, err)
	}
	l, err := login(v, password)
	if err == nil {
		err = l.Check() // a program may print a password that is too long
	}
	if err != nil {
		return native.Failed(lrm.Invalid, lrm.RCInvalidParam, "%v", err)
	}
	c := &card{
		driver: d, address: net.JoinHostPort(host(v), v.Str("ipport")), host: host(v), port: v.Int("ipport"), Login: l,
		login: max(v.Limit("login_timeout"), time.Second), request: max(v.Limit("shell_timeout"), time.Second),
		suites: listSuites(v, l),
	}
	return power.From("BMC "+c.address, v, c.open).Perform(ctx, call)
}

// listSuites returns what a login may try. Without lanplus, the external agent speaks IPMI 1.5, so that is the last
// resort unless a parameter asks for a feature of IPMI 2.0.
func listSuites(v *param.Values, l lanplus.Login) []types.CipherSuiteID {
	switch {
	case v.Given("lanplus") && !v.Bool("lanplus"):
		return []types.CipherSuiteID{version15}
	case v.Given("cipher"):
		return []types.CipherSuiteID{l.Suite}
	case v.Bool("lanplus") || len(l.Key) > 0:
		return []types.CipherSuiteID{modern, common}
	}
	return []types.CipherSuiteID{modern, common, version15}
}

// known is the cipher suite that a card has agreed to before.
func (d *Driver) known(address string) (types.CipherSuiteID, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s, ok := d.suites[address]
	return s, ok
}

// maxSuites bounds what is remembered; no cluster has more cards.
const maxSuites = 1024

func (d *Driver) agreed(address string, s types.CipherSuiteID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.suites) >= maxSuites {
		clear(d.suites)
	}
	d.suites[address] = s
}

// resolve finds the card's address once, so that all of a session goes to the same one.
func resolve(ctx context.Context, host string) (string, error) {
	addrs, err := dial.Default.Resolve(ctx, host)
	if err != nil {
		var lookup *net.DNSError
		return "", &native.Problem{Subject: "BMC " + host, Cause: "its name cannot be resolved", Err: err,
			Transient: errors.As(err, &lookup) && !lookup.IsNotFound,
			Remedy:    "use its address, so that fencing does not depend on a name server"}
	}
	return addrs[0].Unmap().String(), nil
}
