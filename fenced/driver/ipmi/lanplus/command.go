package lanplus

import (
	"encoding/binary"

	"github.com/bougou/go-ipmi/pkg/crypto"
	"github.com/bougou/go-ipmi/pkg/types"
)

// Command is a command by its network function and number.
type Command struct{ Function, Number byte }

var (
	systemGUID     = Command{0x06, 0x37}
	setPrivilege   = Command{0x06, 0x3b}
	closeSession   = Command{0x06, 0x3c}
	chassisStatus  = Command{0x00, 0x01}
	chassisControl = Command{0x00, 0x02}
)

// Raise asks for the privilege level of the login, which a session begins without.
func (s *Session) Raise() Exchange {
	s.granted = s.Privilege
	return s.run(setPrivilege, func(data []byte) {
		if len(data) > 0 && data[0]&0x0f != 0 {
			s.granted = types.PrivilegeLevel(data[0] & 0x0f)
		}
	}, 0, byte(s.Privilege))
}

// Granted is the privilege level with which the BMC has answered Raise.
func (s *Session) Granted() types.PrivilegeLevel { return s.granted }

// SystemGUID asks for the machine's GUID.
func (s *Session) SystemGUID(guid *[16]byte) Exchange {
	return s.run(systemGUID, func(data []byte) { copy(guid[:], data) }, len(guid))
}

// Power asks whether the machine is on.
func (s *Session) Power(on *bool) Exchange {
	return s.run(chassisStatus, func(data []byte) { *on = data[0]&1 != 0 }, 1)
}

// Switch asks to switch the machine, off without a word to its system.
func (s *Session) Switch(on bool) Exchange {
	if on {
		return s.run(chassisControl, nil, 0, 1)
	}
	return s.run(chassisControl, nil, 0, 0)
}

// Close ends the session.
func (s *Session) Close() Exchange {
	return s.run(closeSession, nil, 0, binary.LittleEndian.AppendUint32(nil, s.card)...)
}

// Addresses in a message: the card's controller, and a program beyond the LAN.
const (
	controller = 0x20
	program    = 0x81
)

// run is a command in the session. take gets at least length bytes.
func (s *Session) run(c Command, take func(data []byte), length int, data ...byte) Exchange {
	s.request = (s.request + 1) & 0x3f
	number := s.request
	message := []byte{controller, c.Function << 2, sum(controller, c.Function<<2), program, number << 2, c.Number}
	message = append(message, data...)
	message = append(message, sum(message[3:]...))
	return Exchange{
		Ask: func() []byte { return s.seal(message) },
		Take: func(datagram []byte) error {
			m, err := s.unseal(datagram)
			if err != nil {
				return err
			}
			// Seven bytes come before the data, one after it.
			if len(m) < 8 || m[1]>>2 != c.Function|1 || m[4]>>2 != number || m[5] != c.Number {
				return ErrStray
			}
			if code := m[6]; code != 0 {
				return Completion(code)
			}
			if len(m)-8 < length {
				return ErrBroken
			}
			if take != nil {
				take(m[7 : len(m)-1])
			}
			return nil
		},
	}
}

// sum makes the bytes before it and itself add up to 0.
func sum(bytes ...byte) (s byte) {
	for _, b := range bytes {
		s -= b
	}
	return s
}

// Marks of a payload that is encrypted, and of one that is signed.
const (
	encrypted = 0x80
	signed    = 0x40
)

func (s *Session) marks() (m byte) {
	if s.crypt != types.CryptAlg_None {
		m |= encrypted
	}
	if s.integrity != types.IntegrityAlg_None {
		m |= signed
	}
	return m
}

// seal makes a datagram of a message.
func (s *Session) seal(message []byte) []byte {
	s.sequence++
	if s.crypt != types.CryptAlg_None {
		message, _ = crypto.EncryptAESPayload(message, s.k2, s.Random(16)) // the lengths are right
	}
	b := binary.LittleEndian.AppendUint32([]byte{6, 0, 0xff, 7, 6, s.marks()}, s.card)
	b = binary.LittleEndian.AppendUint32(b, s.sequence)
	b = append(binary.LittleEndian.AppendUint16(b, uint16(len(message))), message...)
	if s.integrity == types.IntegrityAlg_None {
		return b
	}
	filled := 0
	for ; (len(b)-4+2)%4 != 0; filled++ {
		b = append(b, 0xff)
	}
	b = append(b, byte(filled), 7)
	return append(b, s.signature(b[4:])...)
}

func (s *Session) signature(b []byte) []byte {
	signature, _ := crypto.SessionIntegrityAuthCode(s.integrity, b, s.k1, s.Password) // the algorithm is known
	return signature
}

// unseal checks that a datagram is the card's, of this session, and whole, and reads its message.
func (s *Session) unseal(b []byte) ([]byte, error) {
	switch {
	case !framed(b):
		return nil, ErrBroken
	case b[5] != s.marks() || binary.LittleEndian.Uint32(b[6:]) != s.console:
		return nil, ErrStray
	}
	size := int(binary.LittleEndian.Uint16(b[14:]))
	if size > len(b)-16 {
		return nil, ErrBroken
	}
	if length, _ := crypto.IntegrityAuthCodeLen(s.integrity); s.integrity != types.IntegrityAlg_None {
		end := len(b) - length
		if end < 16+size+2 || !crypto.Equal(s.signature(b[4:end]), b[end:]) {
			return nil, ErrBroken
		}
	}
	message := b[16 : 16+size]
	if s.crypt == types.CryptAlg_None {
		return message, nil
	}
	if size < 32 || size%16 != 0 {
		return nil, ErrBroken
	}
	message, err := crypto.DecryptAESPayload(message, s.k2)
	if err != nil {
		return nil, ErrBroken
	}
	return message, nil
}
