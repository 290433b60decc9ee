package postgres

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

const (
	// Password is that of User in a production database.
	Password = "lab secret"
	// etc has the files that a production database needs on each machine.
	etc = "/etc/postgresql-lab"
	// PasswordFile has Password, for initdb.
	PasswordFile = etc + "/password"
	// ProductionAccess is a line for pg_hba.conf that lets the lab in with TLS and a password only.
	ProductionAccess = "hostssl all,replication all 10.0.0.0/8 scram-sha-256\n"
	// Conninfo is what a machine adds to a connection string to reach a production database.
	Conninfo = "passfile=" + etc + "/pgpass sslmode=verify-full sslrootcert=" + etc + "/server.crt"
	// LocalSettings is included by postgresql.conf. No base backup copies it to another machine.
	LocalSettings = etc + "/local.conf"
	// Repository is a directory for backups and the WAL archive that all machines share.
	Repository = "/run/lab/repository"
	// ArchiveOutage makes the archive unreachable while it exists.
	ArchiveOutage = Repository + "/outage"
)

// TLSSettings are lines for postgresql.conf that use the files of PrepareProduction.
const TLSSettings = `ssl = on
ssl_cert_file = '` + etc + `/server.crt'
ssl_key_file = '` + etc + `/server.key'
`

// productionSettings make a database as most are run: with TLS, and with a WAL archive that replicas read too.
const productionSettings = TLSSettings + `archive_mode = on
archive_command = '` + etc + `/archive push %p %f'
restore_command = '` + etc + `/archive get %p %f'
include = '` + LocalSettings + `'
`

// archiveScript follows PostgreSQL's rules for an archive: a file appears whole, and is never replaced by another one.
const archiveScript = `#!/bin/sh -e
archived=` + Repository + `/wal/$3.gz
[ ! -e ` + ArchiveOutage + ` ] || { echo "the archive is unreachable" >&2; exit 1; }
if [ "$1" = get ]; then
	[ -e "$archived" ] && exec gzip -dc "$archived" >"$2"
elif [ -e "$archived" ]; then
	gzip -dc "$archived" | cmp - "$2" >&2
else
	partial=$(mktemp "$archived.XXXXXX")
	gzip -1c "$2" >"$partial"
	ln "$partial" "$archived"
	rm "$partial"
fi
`

const initProduction = `mkdir -p "$2" && chown postgres: "$2" && chmod 700 "$2"
setpriv --reuid=postgres --regid=postgres --clear-groups "$1/initdb" -D "$2" -k -U postgres \
	--auth-local=peer --auth-host=scram-sha-256 --pwfile=` + PasswordFile + ` >/dev/null
printf %s "$3" >>"$2/postgresql.conf"
printf %s "$4" >>"$2/pg_hba.conf"`

// InitProduction is Init for a database with passwords, TLS and a WAL archive. It prepares all machines, which must be
// on, and makes the database on the first one.
func InitProduction(ctx context.Context, machines []*lab.Node) error {
	if err := PrepareProduction(ctx, machines); err != nil {
		return err
	}
	_, err := machines[0].Exec(ctx, "sh", "-ec", initProduction, "initdb", Programs(), Data,
		Settings+productionSettings, ProductionAccess)
	return err
}

// PrepareProduction gives machines that are on a certificate, a password file and the Repository.
func PrepareProduction(ctx context.Context, machines []*lab.Node) error {
	certificate, key, err := newCertificate(machines)
	if err != nil {
		return err
	}
	for _, n := range machines {
		err := errors.Join(
			n.WriteFile(etc+"/server.crt", certificate, 0o644),
			n.WriteFile(etc+"/server.key", key, 0o600),
			n.WriteFile(PasswordFile, []byte(Password+"\n"), 0o600),
			n.WriteFile(etc+"/pgpass", []byte("*:*:*:"+User+":"+Password+"\n"), 0o600),
			n.WriteFile(LocalSettings, nil, 0o644),
			n.WriteFile(etc+"/archive", []byte(archiveScript), 0o755))
		if err == nil {
			_, err = n.Exec(ctx, "chown", "-R", "postgres:", etc)
		}
		if err != nil {
			return err
		}
	}
	_, err = machines[0].Exec(ctx, "install", "-d", "-o", "postgres", Repository, Repository+"/wal")
	return err
}

// newCertificate makes a self-signed certificate for the names of all machines, and its key, both in PEM.
func newCertificate(machines []*lab.Node) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "lab"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().AddDate(0, 0, -1), NotAfter: time.Now().AddDate(0, 1, 0)} // clocks jump in the lab
	for _, n := range machines {
		template.DNSNames = append(template.DNSNames, n.Name)
	}
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), errors.Join(certificateErr, keyErr)
}

// Shell runs a script on a machine as the user postgres, with PostgreSQL's programs in its PATH.
func Shell(ctx context.Context, n *lab.Node, script string, args ...string) (string, error) {
	return n.Exec(ctx, append([]string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups",
		"env", "-C", "/", "HOME=/var/lib/postgresql", "PGHOST=/tmp", "PATH=" + Programs() + ":/usr/bin:/bin",
		"sh", "-ec", script, "script"}, args...)...)
}
