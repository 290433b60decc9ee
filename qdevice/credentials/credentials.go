// Package credentials manages the certificates by which clusters and their quorum device server identify each other.
//
// The rules are those of corosync-qnetd, so that either side may be Corosync's. Each server has its own CA. The name of the
// server is only in the subject of its certificate. A cluster's certificate has the name of the cluster there.
package credentials

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Names in certificates.
const (
	CAName     = "QNet CA"
	ServerName = "Qnetd Server"
)

// validity of all certificates that are made here. It is as long as with Corosync's tools: if a certificate expired, the
// cluster would lose its quorum at a moment that nobody has chosen.
const validity = 100 * 365 * 24 * time.Hour

// clockSkew makes a certificate valid on machines whose clock is behind.
const clockSkew = 24 * time.Hour

// Files of a cluster node and of a server.
const (
	caFile      = "ca.crt"
	caKeyFile   = "ca.key"
	clientFile  = "client.crt"
	clientKey   = "client.key"
	serverFile  = "server.crt"
	serverKey   = "server.key"
	requestFile = "request.crq"
	// nextKey belongs to a request that has not been signed yet.
	nextKey = "request.key"
)

// ReadPEM reads a certificate in PEM format, also after other text, or in DER format.
func ReadPEM(raw []byte) (*x509.Certificate, error) {
	for rest := raw; ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		if block.Type == "CERTIFICATE" {
			return x509.ParseCertificate(block.Bytes)
		}
	}
	cert, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, errors.New("neither a PEM nor a DER certificate")
	}
	return cert, nil
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	return key, encode("EC PRIVATE KEY", der), nil
}

func serial() *big.Int {
	var raw [15]byte
	_, _ = rand.Read(raw[:]) // never fails, see crypto/rand
	return new(big.Int).SetBytes(raw[:])
}

func template(name string) *x509.Certificate {
	return &x509.Certificate{SerialNumber: serial(), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-clockSkew), NotAfter: time.Now().Add(validity)}
}

type file struct {
	name string
	data []byte
	mode os.FileMode
}

func write(dir string, files ...file) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range files {
		if err := atomicfile.Write(filepath.Join(dir, f.name), f.data, f.mode); err != nil {
			return err
		}
	}
	return nil
}

// pair loads a certificate with its key.
func pair(dir, cert, key string) (tls.Certificate, error) {
	return tls.LoadX509KeyPair(filepath.Join(dir, cert), filepath.Join(dir, key))
}

func readCert(path string) (*x509.Certificate, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	cert, err := ReadPEM(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return cert, nil
}

// verify checks a chain of certificates against a CA, and the name in the first one. It accepts an expired certificate, but
// sets expired so that the caller can report it.
func verify(certs []*x509.Certificate, ca *x509.Certificate, name string) (expired bool, err error) {
	if len(certs) == 0 {
		return false, errors.New("it has no certificate")
	}
	leaf := certs[0]
	// Subjects are compared as NSS compares host names.
	if !strings.EqualFold(leaf.Subject.CommonName, name) {
		return false, fmt.Errorf("its certificate is for %q, not for %q", leaf.Subject.CommonName, name)
	}
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(ca)
	for _, c := range certs[1:] {
		between.AddCert(c)
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	o.CurrentTime = time.Now()
	if expired = o.CurrentTime.After(leaf.NotAfter); expired {
		o.CurrentTime = leaf.NotAfter
	} else if o.CurrentTime.Before(leaf.NotBefore) { // a dead RTC battery must not cost the vote
		o.CurrentTime = leaf.NotBefore
	}
	_, err = leaf.Verify(o)
	return expired, err
}
