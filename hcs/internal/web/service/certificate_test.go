package service

import (
	"crypto/x509"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

func TestCertificate_CannotStandInForANode(t *testing.T) {
	dirs := paths.Dirs{Etc: t.TempDir()}
	ca, _ := pki.NewAuthority("shop")
	csr, key, _ := pki.Request("localhost")
	cert, _ := ca.Sign("localhost", csr)
	written := pki.Write(dirs.PKI(), ca.CertPEM, ca.KeyPEM, cert, key)
	id, loaded := pki.Load(dirs.PKI())
	file, parsed := clusterfile.Parse("cluster.toml",
		[]byte("[cluster]\nname='shop'\n[[node]]\nname='localhost'\nid=1\nlinks=['10.0.0.1']\n[web]\nlisten='node'"))
	if err := errors.Join(written, loaded, parsed); err != nil {
		t.Fatal(err)
	}
	issued, _ := issueCertificate(ca, id.Name, listHosts(file, &file.Nodes[0]), time.Now())
	_, leaf, err := parseCertificate(issued, issued)
	if err != nil {
		t.Fatal(err)
	}
	_, asClient := leaf.Verify(x509.VerifyOptions{Roots: id.Pool,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if asClient == nil || leaf.VerifyHostname(id.Name) == nil || leaf.VerifyHostname("10.0.0.1") != nil {
		t.Errorf("usages %v, names %v, addresses %v", leaf.ExtKeyUsage, leaf.DNSNames, leaf.IPAddresses)
	}
	for _, name := range []string{"node", "ca"} {
		base := filepath.Join(dirs.PKI(), name)
		own := clusterfile.Web{Certificate: base + ".crt", Key: base + ".key"}
		if _, err := readOwnCertificate(own, id); err == nil {
			t.Errorf("the web server gets %s.key", name)
		}
	}
}
