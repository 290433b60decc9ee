// Package lanplus is the console's side of a session of IPMI 2.0 over LAN (RMCP+): what to send, and what an answer
// means. It believes an answer only if it belongs to what was asked last and carries the session's signature.
package lanplus

import (
	"errors"
	"fmt"

	"github.com/bougou/go-ipmi/pkg/types"
)

// Login is who opens a session, and how.
type Login struct {
	User, Password string
	// Key is the card's own key (Kg), for cards that ask for one besides the password.
	Key       []byte
	Privilege types.PrivilegeLevel
	Suite     types.CipherSuiteID
	// Random gives n unpredictable bytes.
	Random func(n int) []byte
}

// Lengths that the protocol allows.
const (
	maxUser = 16
	maxKey  = 20 // of a password too
)

// Check tells what no card could accept.
func (l *Login) Check() error {
	_, _, crypt, ok := types.GetCipherSuiteAlgorithms(l.Suite)
	switch {
	case len(l.User) > maxUser:
		return fmt.Errorf("parameter username has %d characters; IPMI allows at most %d", len(l.User), maxUser)
	case len(l.Password) > maxKey:
		return fmt.Errorf("parameter password has %d characters; IPMI allows at most %d", len(l.Password), maxKey)
	case len(l.Key) > maxKey:
		return fmt.Errorf("parameter hexadecimal_kg has %d bytes; IPMI allows at most %d", len(l.Key), maxKey)
	case !ok || crypt != types.CryptAlg_None && crypt != types.CryptAlg_AES_CBC_128:
		return fmt.Errorf("parameter cipher is %d, which this driver does not support; common suites are 17 and 3",
			l.Suite)
	}
	return nil
}

var (
	// ErrStray is for a datagram that does not answer what was asked, such as one that came late or twice. The
	// answer may still come.
	ErrStray = errors.New("a datagram that does not match the request")
	// ErrBroken is for one that answers nothing at all: damaged, or not the card's.
	ErrBroken = fmt.Errorf("%w, nor anything else", ErrStray)
)

// framed reports whether a datagram begins as those of a session do.
func framed(b []byte) bool { return len(b) >= 18 && b[0] == 6 && b[3]&0x1f == 7 && b[4] == 6 }

// ErrPassword tells that the card has another password, or another key, than the login.
var ErrPassword = errors.New("the BMC signed its response with a different password")

// Refusal is a step of the login that the card refuses.
type Refusal types.RmcpStatusCode

func (r Refusal) Error() string {
	return fmt.Sprintf("%v (status 0x%02x)", types.RmcpStatusCode(r), uint8(r))
}

// Completion is the code of a command that the card did not carry out.
type Completion uint8

func (c Completion) Error() string { return fmt.Sprintf("completion code 0x%02x", uint8(c)) }

// Exchange is a question with its answer. Ask makes a datagram anew each time, because a session numbers them; Take
// reads one that came in return.
type Exchange struct {
	Ask  func() []byte
	Take func(datagram []byte) error
}

// Session is one session. It needs no lock as long as one goroutine uses it.
type Session struct {
	Login
	granted   types.PrivilegeLevel
	auth      types.AuthAlg
	integrity types.IntegrityAlg
	crypt     types.CryptAlg

	tag           byte   // of a message of the login
	console, card uint32 // the ids that both sides gave the session
	ours, guid    []byte
	theirs        []byte
	sik, k1, k2   []byte
	sequence      uint32
	request       byte // what was asked last
}

// New makes a session of a login that was checked.
func New(l Login) *Session {
	s := &Session{Login: l}
	s.auth, s.integrity, s.crypt, _ = types.GetCipherSuiteAlgorithms(l.Suite)
	id := l.Random(4)
	s.console = uint32(id[0]) | uint32(id[1])<<8 | uint32(id[2])<<16 | uint32(id[3]|1)<<24 // never 0
	s.ours = l.Random(16)
	return s
}
