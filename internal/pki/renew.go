package pki

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Signed is the answer to a certificate request.
type Signed struct {
	Cert string `json:"cert"` // PEM
	CA   string `json:"ca"`   // PEM, as in CAFile
}

// Signer has a request signed by a node that has the key of the CA.
type Signer func(ctx context.Context, csrPEM []byte) (Signed, error)

// ErrNoKey means that a node cannot renew its certificate alone.
var ErrNoKey = errors.New("this node has no key of the cluster's CA; stop it, get a token on another node, and run: " +
	"`hcs cluster renew ADDRESS --token TOKEN --ca-hash HASH`")

// Certify signs a request of a node with the key of the CA that is in dir, whose own certificate it renews when that is due.
func Certify(dir string, now time.Time, node string, csrPEM []byte) (Signed, error) {
	a, err := LoadAuthority(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return Signed{}, ErrNoKey
	}
	if err == nil {
		a, err = a.Lasting(now)
	}
	if err != nil {
		return Signed{}, err
	}
	cert, err := a.SignAt(now, node, csrPEM)
	return Signed{Cert: string(cert), CA: string(a.CertPEM)}, err
}

// Renew gives the node in dir a new certificate and key. Where the key of the CA is missing, other signs; it may be nil. What does
// not prove to work is not stored.
func Renew(ctx context.Context, dir string, now time.Time, other Signer) error {
	old, err := Load(dir)
	if err != nil {
		return err
	}
	csr, key, err := Request(old.Name)
	if err != nil {
		return err
	}
	signed, err := Certify(dir, now, old.Name, csr)
	if errors.Is(err, ErrNoKey) && other != nil {
		signed, err = other(ctx, csr)
	}
	if err != nil {
		return fmt.Errorf("cannot renew the certificate of %s: %w", old.Name, err)
	}
	if err := Adopt(dir, now, signed, key); err != nil {
		return fmt.Errorf("cannot renew the certificate of %s: %w", old.Name, err)
	}
	return nil
}

// Adopt stores a new certificate with its key for the node in dir, which has to be of the same name and CA.
func Adopt(dir string, now time.Time, signed Signed, keyPEM []byte) error {
	old, err := Load(dir)
	if err != nil {
		return err
	}
	file := filepath.Join(dir, CAFile)
	caPEM, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	had, err := ParseCA(caPEM)
	if err != nil {
		return err
	}
	ca, err := had.with([]byte(signed.CA))
	if err != nil {
		return err
	}
	cert, err := tls.X509KeyPair([]byte(signed.Cert), keyPEM)
	if err != nil {
		return err
	}
	if _, err := cert.Leaf.Verify(x509.VerifyOptions{DNSName: old.Name, Roots: ca.Pool, CurrentTime: now}); err != nil {
		return fmt.Errorf("the new certificate is not valid: %w", err)
	}
	if ca != had {
		if err := atomicfile.Write(file, ca.CertPEM, 0o644); err != nil {
			return err
		}
	}
	return writePair(dir, []byte(signed.Cert), keyPEM)
}
