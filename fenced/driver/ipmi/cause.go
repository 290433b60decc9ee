package ipmi

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/bougou/go-ipmi/pkg/types"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/fenced/driver/ipmi/lanplus"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
)

// cause is why a request was not answered as it should have been.
type cause uint8

const (
	other cause = iota
	silent
	unreachable
	refused
	noSuite
	full
	badUser
	badPassword
	noPrivilege
	garbled
	busy
)

// errNonsense tells that what came was no answer.
var errNonsense = errors.New("only unrelated datagrams arrived")

// reason sorts an error, of this driver or of the library that speaks IPMI 1.5.
func reason(err error) cause {
	var refusal lanplus.Refusal
	var completion lanplus.Completion
	var response *types.ResponseError
	switch {
	case err == nil:
		return other
	case errors.As(err, &refusal):
		return ofStatus(types.RmcpStatusCode(refusal))
	case errors.As(err, &completion):
		return ofCompletion(uint8(completion))
	case errors.As(err, &response):
		return ofCompletion(uint8(response.CompletionCode()))
	case errors.Is(err, lanplus.ErrPassword):
		return badPassword
	case errors.Is(err, errNonsense), strings.Contains(err.Error(), "unpack"):
		return garbled
	case errors.Is(err, unix.ECONNREFUSED):
		return refused
	case errors.Is(err, unix.EHOSTUNREACH), errors.Is(err, unix.ENETUNREACH), errors.Is(err, unix.EACCES), errors.Is(err, unix.EPERM):
		return unreachable
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), strings.Contains(err.Error(), "timed out"), strings.Contains(err.Error(), "read deadline"):
		return silent
	}
	return other
}

func ofStatus(code types.RmcpStatusCode) cause {
	switch code {
	case types.RmcpStatusCodeInvalidAuthAlg, types.RmcpStatusCodeInvalidIntegrityAlg, types.RmcpStatusCodeNoMatchingAuthPayload,
		types.RmcpStatusCodeNoMatchingIntegrityPayload, types.RmcpStatusCodeInvalidConfidentAlg, types.RmcpStatusCodeNoCipherSuiteMatch, types.RmcpStatusCodeIllegalParameter:
		return noSuite
	case types.RmcpStatusCodeNoResToCreateSess, types.RmcpStatusCodeNoResToCreateSessAtRole:
		return full
	case types.RmcpStatusCodeUnauthorizedName, types.RmcpStatusCodeInvalidNameLength:
		return badUser
	case types.RmcpStatusCodeInvalidIntegrityCheckValue:
		return badPassword
	case types.RmcpStatusCodeInvalidRole, types.RmcpStatusCodeUnauthorizedRoleOfPriLevel:
		return noPrivilege
	case types.RmcpStatusCodeInvalidSessionID, types.RmcpStatusCodeInactiveSessionID:
		return garbled
	}
	return other
}

func ofCompletion(code uint8) cause {
	switch code {
	case 0xd4, 0x81: // insufficient privilege; 0x81 of Set Session Privilege Level: exceeds the user's limit
		return noPrivilege
	case 0xc0, 0xc3, 0xd2, 0xd3: // node busy, timeout, initializing, destination unavailable
		return busy
	}
	return other
}

// problem says what is wrong with the card and what to do about it.
func (c *card) problem(err error) error {
	var known *native.Problem
	if errors.As(err, &known) {
		return err
	}
	p := &native.Problem{Subject: "BMC " + c.address, Err: err}
	set := func(cause, remedy string) { p.Cause, p.Remedy = cause, remedy }
	switch reason(err) {
	case silent:
		p.Silent = true
		set("it does not answer", "check its network and that IPMI over LAN is enabled (an IPMI 1.5 BMC needs "+
			"lanplus=0); a BMC cannot answer if its machine has no power: add a second fencing level. If it is only "+
			"slow, raise login_timeout or shell_timeout")
	case unreachable:
		set("it cannot be reached", "check address, route and firewall")
	case refused:
		set("nothing listens there", "check the port, and enable IPMI over LAN on the BMC")
	case noSuite:
		set("it refuses the cipher suite", "set the parameter cipher to one that it offers (`ipmitool channel getciphers ipmi`)")
	case full:
		p.Transient = true
		set("it has no free session",
			"close other programs' sessions, or wait until they expire; restart the BMC if it leaks sessions")
	case badUser:
		set(fmt.Sprintf("it does not know the user %q", c.User), "check the parameter username, and that the user is enabled for LAN access")
	case badPassword:
		set(fmt.Sprintf("it refuses the password of user %q", c.User),
			"check the parameter password, and hexadecimal_kg if the BMC has a Kg key")
	case noPrivilege:
		set(fmt.Sprintf("user %q may not do this", c.User), "give the user the privilege level operator or administrator, or lower the parameter privlvl")
	case garbled:
		p.Silent = true
		set("its responses are invalid", "it may be too slow: raise login_timeout; otherwise update its firmware")
	case busy:
		p.Transient = true
		set("it is busy", "try again; restart the BMC if this persists")
	default:
		set("a request failed", "check the BMC's log; driver=legacy runs the external agent instead")
	}
	return p
}
