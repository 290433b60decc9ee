package pki

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Files in a node's PKI directory.
const (
	CAFile      = "ca.crt"
	CAKeyFile   = "ca.key"
	NodeFile    = "node.crt"
	NodeKeyFile = "node.key"
	// nextFile has a new certificate with its key while they take the place of the old ones, which are two files.
	nextFile = "node.next"
)

// Identity is a node's certificate with its key and the CA that it trusts.
type Identity struct {
	Name    string // node name
	Cluster string
	Cert    tls.Certificate
	CA      *x509.Certificate // the one that the cluster began with
	Pool    *x509.CertPool
	// CAEnds is when the CA's last certificate ends.
	CAEnds time.Time
	// Clock is by what certificates end; nil is the clock of the machine.
	Clock func() time.Time
}

// Identity is the identity itself: one that never changes.
func (id *Identity) Identity() *Identity { return id }

// Ends is when the node's certificate ends.
func (id *Identity) Ends() time.Time { return id.Cert.Leaf.NotAfter }

// Now is the time by which certificates end.
func (id *Identity) Now() time.Time {
	if id.Clock == nil {
		return time.Now()
	}
	return id.Clock()
}

// VerifyTime is the time at which the certificates of peers must be valid. A clock from before the node's own
// certificate is certainly wrong, as with a dead RTC battery, and must not keep the node out of the cluster. This
// accepts nothing that a clock set to the certificate's start would not.
func (id *Identity) VerifyTime() time.Time {
	now, start := id.Now(), id.Cert.Leaf.NotBefore
	if now.Before(start) {
		return start
	}
	return now
}

// CheckClock returns an error if the node's certificate has expired by its own clock.
func (id *Identity) CheckClock() error {
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	if now := id.Now(); now.After(id.Ends()) {
		return fmt.Errorf("the certificate of this node, %s, expired on %s by its clock, which shows %s", id.Name,
			day(id.Ends()), day(now))
	}
	return nil
}

// Due reports whether it is time for a new certificate. A clock from before the cluster is wrong, and says nothing.
func (id *Identity) Due(now time.Time) bool {
	left := min(id.Ends().Sub(now)-nodeRenewal, id.CAEnds.Sub(now)-caRenewal)
	return !now.Before(id.CA.NotBefore) && left < -id.turn()
}

// turns is the time over which the nodes of a cluster renew, one after the other: most of them were made on the same day, and what
// goes wrong shall go wrong on one first.
const turns = 30 * 24 * time.Hour

// turn is when within turns it is this certificate's.
func (id *Identity) turn() time.Duration {
	return time.Duration(new(big.Int).Mod(id.Cert.Leaf.SerialNumber, big.NewInt(int64(turns))).Int64())
}

// Write stores the files of a node in dir. Only root can read the keys. caKeyPEM may be nil.
func Write(dir string, caPEM, caKeyPEM, certPEM, keyPEM []byte) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := atomicfile.Write(filepath.Join(dir, CAFile), caPEM, 0o644); err != nil {
		return err
	}
	if caKeyPEM != nil {
		if err := atomicfile.Write(filepath.Join(dir, CAKeyFile), caKeyPEM, 0o600); err != nil {
			return err
		}
	}
	return writePair(dir, certPEM, keyPEM)
}

// writePair stores a certificate with its key. Whenever it is interrupted, loadPair finds either the old ones or these.
func writePair(dir string, certPEM, keyPEM []byte) error {
	unlock, err := lock(dir)
	if err != nil {
		return err
	}
	defer unlock()
	for _, step := range pairSteps(dir, certPEM, keyPEM) {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// pairSteps are the steps of writePair. A power cut leaves the effect of the first ones.
func pairSteps(dir string, certPEM, keyPEM []byte) []func() error {
	write := func(name string, data []byte, mode os.FileMode) func() error {
		return func() error { return atomicfile.Write(filepath.Join(dir, name), data, mode) }
	}
	return []func() error{
		write(nextFile, slices.Concat(certPEM, keyPEM), 0o600), write(NodeKeyFile, keyPEM, 0o600), write(NodeFile, certPEM, 0o644),
		func() error { return os.Remove(filepath.Join(dir, nextFile)) },
	}
}

// Settle brings to its end what a power cut has interrupted in writePair, for those who read only the two files.
func Settle(dir string) error {
	next, err := os.ReadFile(filepath.Join(dir, nextFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if _, err := tls.X509KeyPair(next, next); err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, nextFile), err)
	}
	cert, key := pem.Decode(next)
	return writePair(dir, pem.EncodeToMemory(cert), key)
}

// lock keeps two programs from writing a pair at the same time, which would leave the key of one and the certificate of the other.
func lock(dir string) (unlock func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(d.Fd()), unix.LOCK_EX); err != nil {
		d.Close()
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return func() { d.Close() }, nil
}

// Load reads a node's identity from its PKI directory.
func Load(dir string) (*Identity, error) {
	caPEM, err := os.ReadFile(filepath.Join(dir, CAFile))
	if err != nil {
		return nil, fmt.Errorf("node identity: %w", err)
	}
	ca, err := ParseCA(caPEM)
	if err != nil {
		return nil, fmt.Errorf("node identity: %s: %w", filepath.Join(dir, CAFile), err)
	}
	cert, err := loadPair(dir)
	if err != nil {
		return nil, fmt.Errorf("node identity: %w", err)
	}
	id := &Identity{Name: cert.Leaf.Subject.CommonName, Cert: cert, CA: ca.Cert, Pool: ca.Pool, CAEnds: ca.Newest.NotAfter}
	if len(ca.Cert.Subject.Organization) > 0 {
		id.Cluster = ca.Cert.Subject.Organization[0]
	}
	return id, nil
}

// loadPair reads the certificate with its key, also in the middle of writePair, or after a power cut there.
func loadPair(dir string) (cert tls.Certificate, err error) {
	for range 3 { // writePair may come to its end between both looks
		if cert, err = tls.LoadX509KeyPair(filepath.Join(dir, NodeFile), filepath.Join(dir, NodeKeyFile)); err == nil {
			return cert, nil
		}
		if next, missing := os.ReadFile(filepath.Join(dir, nextFile)); missing == nil {
			if cert, err := tls.X509KeyPair(next, next); err == nil {
				return cert, nil
			}
		}
	}
	return cert, err
}
