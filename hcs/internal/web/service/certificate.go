package service

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

const (
	// validity stays below the limits of all browsers.
	validity    = 365 * 24 * time.Hour
	renewBefore = 30 * 24 * time.Hour
)

// certificate is what the web server gets for TLS. It never has the key of the node or of the CA.
type certificate struct {
	Chain, Key  []byte // PEM
	Fingerprint string
}

func parseCertificate(chain, key []byte) (certificate, *x509.Certificate, error) {
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return certificate{}, nil, err
	}
	// Encoding it again drops whatever else the files contain.
	c := certificate{Fingerprint: fmt.Sprintf("%x", sha256.Sum256(pair.Leaf.Raw))}
	for _, der := range pair.Certificate {
		c.Chain = append(c.Chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	c.Key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return c, pair.Leaf, err
}

// loadCertificate returns the administrator's certificate, or one of the cluster's CA, which it issues when needed.
func loadCertificate(dirs paths.Dirs, file *clusterfile.File, self *clusterfile.Node, id *pki.Identity,
	now time.Time) (certificate, error) {
	if file.Web.Certificate != "" {
		return readOwnCertificate(file.Web, id)
	}
	path, hosts := filepath.Join(dirs.State("web"), "tls.pem"), listHosts(file, self)
	stored, _ := os.ReadFile(path) // a missing or damaged one is replaced
	if c, leaf, err := parseCertificate(stored, stored); err == nil && isCurrent(leaf, hosts, id, now) {
		return c, nil
	}
	ca, err := pki.LoadAuthority(dirs.PKI())
	if err != nil {
		return certificate{}, fmt.Errorf("cannot issue a certificate: %w; set certificate and key in [web]", err)
	}
	if stored, err = issueCertificate(ca, self.Name, hosts, now); err == nil {
		err = atomicfile.Write(path, stored, 0o600)
	}
	if err != nil {
		return certificate{}, fmt.Errorf("cannot issue a certificate: %w", err)
	}
	c, _, err := parseCertificate(stored, stored)
	return c, err
}

func readOwnCertificate(web clusterfile.Web, id *pki.Identity) (certificate, error) {
	chain, chainErr := os.ReadFile(web.Certificate)
	key, keyErr := os.ReadFile(web.Key)
	if err := errors.Join(chainErr, keyErr); err != nil {
		return certificate{}, fmt.Errorf("cannot read web.certificate and web.key: %w", err)
	}
	c, leaf, err := parseCertificate(chain, key)
	if err != nil {
		return certificate{}, fmt.Errorf("invalid web.certificate %s or web.key %s: %w", web.Certificate, web.Key, err)
	}
	hasKeyOf := func(other *x509.Certificate) bool {
		return slices.Equal(leaf.RawSubjectPublicKeyInfo, other.RawSubjectPublicKeyInfo)
	}
	node, err := x509.ParseCertificate(id.Cert.Certificate[0])
	if err != nil || hasKeyOf(node) || hasKeyOf(id.CA) {
		return certificate{}, fmt.Errorf("invalid web.key %s: the web server must not get the key of the node or of "+
			"the cluster's CA", web.Key)
	}
	return c, nil
}

// listHosts returns the addresses and names of the issued certificate. The daemons authenticate a server by its node
// name alone, so a node name must never be among them.
func listHosts(file *clusterfile.File, self *clusterfile.Node) []string {
	hosts := []string{"localhost", "127.0.0.1", "::1", file.Web.Name}
	if listen, err := netip.ParseAddr(file.Web.Listen); err == nil && !listen.IsUnspecified() {
		hosts = append(hosts, listen.WithZone("").String())
	}
	for _, link := range self.Links {
		hosts = append(hosts, link.WithZone("").String())
	}
	hosts = slices.DeleteFunc(hosts, func(host string) bool { return host == "" || file.IsNodeName(host) })
	return slices.Compact(slices.Sorted(slices.Values(hosts)))
}

func isCurrent(leaf *x509.Certificate, hosts []string, id *pki.Identity, now time.Time) bool {
	return leaf.CheckSignatureFrom(id.CA) == nil && now.After(leaf.NotBefore) &&
		now.Add(renewBefore).Before(leaf.NotAfter) && len(leaf.DNSNames)+len(leaf.IPAddresses) == len(hosts) &&
		!slices.ContainsFunc(hosts, func(host string) bool { return leaf.VerifyHostname(host) != nil })
}

// issueCertificate returns a certificate and its new key. Without the usage ClientAuth no daemon accepts it as a node.
func issueCertificate(ca *pki.Authority, node string, hosts []string, now time.Time) ([]byte, error) {
	signer, err := tls.X509KeyPair(ca.CertPEM, ca.KeyPEM)
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "Holdfast web interface of " + node,
			Organization: ca.Cert.Subject.Organization},
		NotBefore: now.Add(-24 * time.Hour), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range hosts {
		if address, err := netip.ParseAddr(host); err == nil {
			template.IPAddresses = append(template.IPAddresses, address.AsSlice())
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Newest, &key.PublicKey, signer.PrivateKey)
	if err != nil {
		return nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	return slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})), err
}
