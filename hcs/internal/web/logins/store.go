// Package logins keeps the links, sessions and tokens of the web interface. Every node has a copy of them all.
package logins

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const (
	// LinkLifetime is how long a link can be opened.
	LinkLifetime = 5 * time.Minute
	// MaxLifetime bounds sessions and tokens.
	MaxLifetime = 366 * 24 * time.Hour
	maxPerUser  = 200
	// maxRevokedPerUser bounds the tombstones, which stay until their logins would have expired.
	maxRevokedPerUser = 2000
)

// ErrUnauthenticated does not say which case applies, so that it tells nothing about other secrets.
var ErrUnauthenticated = ipc.Errorf(protocol.CodeUnauthenticated,
	"not logged in: the link, session or token is unknown, used, expired or revoked. For a new link: hcs web login")

// record is a stored login. Secrets have 130 random bits, so an unsalted hash is enough.
type record struct {
	protocol.Login
	// Hash is "" in the tombstone of a revoked login, which no secret matches.
	Hash string `json:"hash"`
	// Lifetime is that of the session which a link becomes.
	Lifetime time.Duration `json:"lifetime,omitempty"`
	// TicketUsed is set when this node has accepted a ticket of the session.
	TicketUsed bool `json:"ticket_used,omitempty"`
}

// Store is safe for concurrent use. A change is on disk before it takes effect.
type Store struct {
	path    string
	mu      sync.Mutex
	records []record
}

// Open reads a store. With an empty path it is kept in memory.
func Open(path string) (*Store, error) {
	s := &Store{path: path}
	raw, err := os.ReadFile(path)
	if path == "" || errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &s.records)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the logins in %s: %w; delete the file to fetch them from the other nodes",
			path, err)
	}
	return s, nil
}

func hashSecret(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

func (s *Store) listUnexpired(now time.Time) []record {
	return slices.DeleteFunc(slices.Clone(s.records), func(r record) bool { return !now.Before(r.Expires) })
}

func (s *Store) save(records []record) error {
	raw, err := json.Marshal(records)
	if err == nil && s.path != "" {
		err = atomicfile.Write(s.path, raw, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot store the logins: %w", err)
	}
	s.records = records
	return nil
}

// Create adds a link or a token. It fills in the id and the times of the login.
func (s *Store) Create(now time.Time, login protocol.Login, lifetime time.Duration) (protocol.Grant, error) {
	if login.Kind != protocol.Link && login.Kind != protocol.Token {
		return protocol.Grant{}, ipc.Errorf(api.CodeUsage, "invalid kind of login %q: use link or token", login.Kind)
	}
	if lifetime <= 0 || lifetime > MaxLifetime {
		return protocol.Grant{}, ipc.Errorf(api.CodeUsage, "invalid --ttl %s: use a time of up to 366 days", lifetime)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	records, owned, revoked := s.listUnexpired(now), 0, 0
	for _, r := range records {
		if r.User == login.User && r.isRevoked() {
			revoked++
		} else if r.User == login.User {
			owned++
		}
	}
	if revoked >= maxRevokedPerUser {
		return protocol.Grant{}, ipc.Errorf(api.CodeError, "cannot create a login: %s has revoked %d that have not "+
			"expired yet; wait for them, and use a shorter --ttl", login.User, revoked)
	}
	if owned >= maxPerUser {
		return protocol.Grant{}, ipc.Errorf(api.CodeError,
			"cannot create a login: %s has %d already; remove some with hcs web revoke", login.User, owned)
	}
	login.ID, login.Created, login.Expires = strings.ToLower(rand.Text()[:8]), now, now.Add(lifetime)
	if login.Kind == protocol.Link {
		login.Expires = now.Add(LinkLifetime)
	}
	secret := rand.Text()
	records = append(records, record{Login: login, Hash: hashSecret(secret), Lifetime: lifetime})
	if err := s.save(records); err != nil {
		return protocol.Grant{}, err
	}
	return protocol.Grant{Login: login, Secret: secret}, nil
}

// Redeem turns a link into a session with a new secret. It succeeds once.
func (s *Store) Redeem(now time.Time, link string) (protocol.Grant, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	records, hash := s.listUnexpired(now), hashSecret(link)
	i := slices.IndexFunc(records, func(r record) bool { return r.Hash == hash && r.Kind == protocol.Link })
	if i < 0 {
		return protocol.Grant{}, ErrUnauthenticated
	}
	r, secret := &records[i], rand.Text()
	r.Kind, r.Hash, r.Expires = protocol.Session, hashSecret(secret), now.Add(r.Lifetime)
	if err := s.save(records); err != nil {
		return protocol.Grant{}, err
	}
	return protocol.Grant{Login: r.Login, Secret: secret}, nil
}

// Find returns the session or token that has a secret.
func (s *Store) Find(now time.Time, secret string) (protocol.Login, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	hash := hashSecret(secret)
	for _, r := range s.records {
		if r.Hash == hash && r.Kind != protocol.Link && now.Before(r.Expires) {
			return r.Login, nil
		}
	}
	return protocol.Login{}, ErrUnauthenticated
}

// List returns the valid logins that match, oldest first.
func (s *Store) List(now time.Time, matches func(protocol.Login) bool) []protocol.Login {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := []protocol.Login{}
	for _, r := range s.listUnexpired(now) {
		if !r.isRevoked() && matches(r.Login) {
			list = append(list, r.Login)
		}
	}
	return list
}

// Revoke ends the logins that match, and returns them.
func (s *Store) Revoke(now time.Time, matches func(protocol.Login) bool) ([]protocol.Login, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	revoked, records := []protocol.Login{}, s.listUnexpired(now)
	for i, r := range records {
		if !r.isRevoked() && matches(r.Login) {
			revoked, records[i] = append(revoked, r.Login), r.revoke()
		}
	}
	return revoked, s.save(records)
}
