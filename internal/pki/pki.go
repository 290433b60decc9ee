// Package pki is the cluster's own certificate authority and the node certificates that it signs.
package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"time"
)

// Validity of certificates. Each is renewed when a third of its time is left: years for whatever keeps a node from it. What is
// left of the CA's is then more than the life of a node's certificate, so that none outlives the CA.
const (
	caValidity   = 20 * 365 * 24 * time.Hour
	nodeValidity = 5 * 365 * 24 * time.Hour
	caRenewal    = caValidity / 3
	nodeRenewal  = nodeValidity / 3
	// clockSkew makes the CA valid on nodes whose clock is behind that of the first one.
	clockSkew = 24 * time.Hour
)

// Authority is the cluster's CA with its key.
type Authority struct {
	CA
	KeyPEM []byte
	key    *ecdsa.PrivateKey
}

// NewAuthority makes a CA for a cluster.
func NewAuthority(cluster string) (*Authority, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, fmt.Errorf("cannot create the CA of cluster %s: %w", cluster, err)
	}
	now := time.Now()
	certPEM, err := certifySelf(key, &x509.Certificate{
		Subject: pkix.Name{CommonName: "Holdfast CA", Organization: []string{cluster}}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(caValidity)})
	if err != nil {
		return nil, fmt.Errorf("cannot create the CA of cluster %s: %w", cluster, err)
	}
	return ParseAuthority(certPEM, keyPEM)
}

func certifySelf(key *ecdsa.PrivateKey, t *x509.Certificate) (certPEM []byte, err error) {
	t.SerialNumber, t.KeyUsage = serial(), x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	t.BasicConstraintsValid, t.IsCA, t.MaxPathLenZero = true, true, true
	der, err := x509.CreateCertificate(rand.Reader, t, t, &key.PublicKey, key)
	if err != nil {
		return nil, err
	}
	return encode("CERTIFICATE", der), nil
}

// ParseAuthority reads a CA's certificates and key.
func ParseAuthority(certPEM, keyPEM []byte) (*Authority, error) {
	ca, err := ParseCA(certPEM)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(keyPEM)
	if block == nil {
		return nil, errors.New("CA key: not PEM")
	}
	key, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("CA key: %w", err)
	}
	return &Authority{CA: *ca, KeyPEM: keyPEM, key: key}, nil
}

// LoadAuthority reads the CA of a node's PKI directory. The error is fs.ErrNotExist on a node that has no key of the CA.
func LoadAuthority(dir string) (*Authority, error) {
	cert, err := os.ReadFile(filepath.Join(dir, CAFile))
	if err != nil {
		return nil, err
	}
	key, err := os.ReadFile(filepath.Join(dir, CAKeyFile))
	if err != nil {
		return nil, err
	}
	return ParseAuthority(cert, key)
}

// Lasting is the CA with an end that is far enough from now: itself, or with one more certificate for the same key and name.
// That one vouches for all that the others have signed, and they for what is signed from now on. So nodes need not take it at
// the same time, and those of a version that does not know it need not take it at all.
func (a *Authority) Lasting(now time.Time) (*Authority, error) {
	if a.Newest.NotAfter.Sub(now) >= caRenewal {
		return a, nil
	}
	next, err := certifySelf(a.key, &x509.Certificate{RawSubject: a.Cert.RawSubject, SubjectKeyId: a.Cert.SubjectKeyId,
		NotBefore: a.Cert.NotBefore, NotAfter: now.Add(caValidity)})
	if err != nil {
		return nil, fmt.Errorf("cannot renew the certificate of the cluster's CA: %w", err)
	}
	return ParseAuthority(append(encode("CERTIFICATE", a.Cert.Raw), next...), a.KeyPEM)
}

// Hash returns the value by which a join token identifies the CA: sha256: and the digest of the certificate in hexadecimal.
func Hash(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.Raw)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// Request makes a key and a certificate request for a node, both PEM.
func Request(node string) (csrPEM, keyPEM []byte, err error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, nil, fmt.Errorf("certificate request of %s: %w", node, err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: node}}, key)
	if err != nil {
		return nil, nil, fmt.Errorf("certificate request of %s: %w", node, err)
	}
	return encode("CERTIFICATE REQUEST", der), keyPEM, nil
}

// Sign makes a certificate for node from a request. The name in the request is ignored.
func (a *Authority) Sign(node string, csrPEM []byte) (certPEM []byte, err error) {
	return a.SignAt(time.Now(), node, csrPEM)
}

// SignAt is Sign at another time. The certificate is valid from the CA's beginning on, so that a clock that is wrong, here or
// on another node, does not make it one of the future.
func (a *Authority) SignAt(now time.Time, node string, csrPEM []byte) (certPEM []byte, err error) {
	return a.sign(now, node, csrPEM, []string{node}, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
}

func (a *Authority) sign(now time.Time, node string, csrPEM []byte, dnsNames []string,
	usages ...x509.ExtKeyUsage) (certPEM []byte, err error) {
	block, _ := pem.Decode(csrPEM)
	if block == nil {
		return nil, fmt.Errorf("certificate request of %s: not PEM", node)
	}
	csr, err := x509.ParseCertificateRequest(block.Bytes)
	if err == nil {
		err = csr.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("certificate request of %s: %w", node, err)
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: node, Organization: a.Cert.Subject.Organization},
		DNSNames: dnsNames, NotBefore: a.Cert.NotBefore, NotAfter: now.Add(nodeValidity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: usages,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.Newest, csr.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the certificate of %s: %w", node, err)
	}
	return encode("CERTIFICATE", der), nil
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

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func serial() *big.Int {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails, see crypto/rand
	return new(big.Int).SetBytes(raw[:])
}
