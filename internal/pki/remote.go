package pki

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"time"
)

// remotePrefix begins the common name of a remote node. Its certificate has no DNS name and is only for a server, so no
// version takes it for a cluster node's.
const remotePrefix = "remote node "

// SignRemote makes the certificate of a remote node from a request. The name in the request is ignored.
func (a *Authority) SignRemote(now time.Time, node string, csrPEM []byte) (Signed, error) {
	cert, err := a.sign(now, remotePrefix+node, csrPEM, nil, x509.ExtKeyUsageServerAuth)
	return Signed{Cert: string(cert), CA: string(a.CertPEM)}, err
}

// RemoteName returns the remote node that a certificate was made for, "" for any other certificate.
func RemoteName(cert *x509.Certificate) string {
	name, ok := strings.CutPrefix(cert.Subject.CommonName, remotePrefix)
	if !ok || len(cert.DNSNames) > 0 {
		return ""
	}
	return name
}

// VerifyRemote checks that the cluster's CA has issued a certificate to that remote node.
func VerifyRemote(cert *x509.Certificate, roots *x509.CertPool, now time.Time, node string) error {
	if _, err := cert.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now}); err != nil {
		return fmt.Errorf("its certificate has expired, or is from another cluster: %w", err)
	}
	if RemoteName(cert) != node {
		return fmt.Errorf("its certificate is for %q, not for the remote node %q", cert.Subject.CommonName, node)
	}
	return nil
}

// IsRenewalDue reports whether a certificate has less than a third of its time left.
func IsRenewalDue(cert *x509.Certificate, now time.Time) bool {
	return cert.NotAfter.Sub(now) < nodeRenewal
}

// WriteRemote stores the certificate and the key of a remote node, after it has checked that they belong together.
func WriteRemote(dir string, now time.Time, node string, signed Signed, keyPEM []byte) error {
	ca, err := ParseCA([]byte(signed.CA))
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair([]byte(signed.Cert), keyPEM)
	if err == nil {
		err = VerifyRemote(pair.Leaf, ca.Pool, now, node)
	}
	if err != nil {
		return fmt.Errorf("invalid certificate for %s: %w", node, err)
	}
	return Write(dir, ca.CertPEM, nil, []byte(signed.Cert), keyPEM)
}
