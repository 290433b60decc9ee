package adopt

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/qdevice/credentials"
)

// peerCertificates is where corosync-qdevice has its certificates, in a database of NSS. Each node has those of the cluster.
const peerCertificates = "/etc/corosync/qdevice/net/nssdb"

// certificates are those with which the old cluster uses its quorum device. The server knows the cluster by them, so they go over. They are nil when the
// cluster needs none.
func certificates(ctx context.Context, file string) (*credentials.Node, error) {
	f, err := clusterfile.Parse("the cluster file", []byte(file))
	if err != nil || f.Quorum.Device == nil || f.Quorum.Device.Net.TLS == "off" {
		return nil, err
	}
	n, err := fromNSS(ctx, peerCertificates)
	if err == nil {
		err = n.Check(f.Cluster.Name)
	}
	switch {
	case err != nil && f.Quorum.Device.Net.TLS == "on": // there it may also do without
		if _, missing := os.Stat(peerCertificates); missing != nil {
			return nil, nil
		}
		fallthrough
	case err != nil:
		return nil, session.Fail(api.CodeConfig, "cannot migrate the quorum device certificates in %s: %v",
			peerCertificates, err)
	}
	return n, nil
}

// fromNSS reads the CA's certificate and that of the cluster with its key.
func fromNSS(ctx context.Context, dir string) (*credentials.Node, error) {
	tmp, err := os.MkdirTemp("", "hcs-adopt")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(tmp)
	password, store := filepath.Join(dir, "pwdfile.txt"), filepath.Join(tmp, "node.p12")
	n := &credentials.Node{}
	for _, cert := range []struct {
		nickname string
		to       *[]byte
	}{{"QNet CA", &n.CA}, {"Cluster Cert", &n.Cert}} {
		if *cert.to, err = output(ctx, "certutil", "-L", "-a", "-d", dir, "-f", password, "-n", cert.nickname); err != nil {
			return nil, err
		}
	}
	if _, err := output(ctx, "pk12util", "-d", dir, "-k", password, "-W", "", "-n", "Cluster Cert", "-o", store); err != nil {
		return nil, err
	}
	read := []string{"pkcs12", "-in", store, "-nocerts", "-nodes", "-passin", "pass:"}
	key, err := output(ctx, "openssl", read...)
	if err != nil { // an old NSS uses ciphers for which a new OpenSSL has to be asked
		if key, err = output(ctx, "openssl", append(read, "-legacy")...); err != nil {
			return nil, err
		}
	}
	block, _ := pem.Decode(key)
	if block == nil {
		return nil, errors.New("openssl found no key in the output of pk12util")
	}
	n.Key = pem.EncodeToMemory(block)
	return n, nil
}

// output runs a program that works on certificates.
func output(ctx context.Context, name string, args ...string) ([]byte, error) {
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%s: %w %s", name, err, strings.TrimSpace(errs.String()))
	}
	return out.Bytes(), nil
}
