package logins

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
)

// A browser sends a cookie to one host only, and scripts cannot read it. A ticket carries a session to another node:
// it is the session's secret, encrypted for that node with a key that only the store yields. Each node accepts one
// ticket of a session, so a ticket in the browser's history is useless.

// IsTicket tells a ticket from the secret of a link.
func IsTicket(secret string) bool { return strings.Contains(secret, ".") }

func newTicketCipher(hash string) cipher.AEAD {
	key := sha256.Sum256([]byte("ticket " + hash))
	block, _ := aes.NewCipher(key[:]) // the sizes are valid
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// SealTicket returns the ticket of a session for a node.
func SealTicket(id, secret, node string) string {
	sealed := newTicketCipher(hashSecret(secret)).Seal(nil, nil, []byte(secret), []byte(node))
	return id + "." + base64.RawURLEncoding.EncodeToString(sealed)
}

// RedeemTicket returns the session of a ticket for this node. It succeeds once.
func (s *Store) RedeemTicket(now time.Time, ticket, node string) (protocol.Grant, error) {
	id, encoded, _ := strings.Cut(ticket, ".")
	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.listUnexpired(now)
	i := slices.IndexFunc(records, func(r record) bool {
		return r.ID == id && r.Kind == protocol.Session && !r.isRevoked() && !r.TicketUsed
	})
	if err != nil || i < 0 {
		return protocol.Grant{}, ErrUnauthenticated
	}
	secret, err := newTicketCipher(records[i].Hash).Open(nil, nil, sealed, []byte(node))
	if err != nil || hashSecret(string(secret)) != records[i].Hash {
		return protocol.Grant{}, ErrUnauthenticated
	}
	records[i].TicketUsed = true
	if err := s.save(records); err != nil {
		return protocol.Grant{}, err
	}
	return protocol.Grant{Login: records[i].Login, Secret: string(secret)}, nil
}
