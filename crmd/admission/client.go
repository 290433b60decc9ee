package admission

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// Request is what a machine needs to join.
type Request struct {
	Addr   string   // host:port of any member's crmd
	Token  string   // ID.SECRET
	CAHash string   // sha256:HEX, printed with the token
	Node   string   // the name that this machine shall have
	Links  []string // its address on each link
}

// dialTimeout bounds connecting to the member.
const dialTimeout = 10 * time.Second

// Join asks a member to admit this machine. Nothing is written; see Membership.Write.
func Join(ctx context.Context, r Request) (*Membership, error) {
	var reply joinReply
	ca, key, err := exchange(ctx, r, pathJoin, &reply)
	if err != nil {
		return nil, err
	}
	m := &Membership{
		Node: r.Node, ID: reply.ID, CA: ca, CAKey: []byte(reply.CAKey), Cert: []byte(reply.Cert), Key: key,
		GossipKey: reply.GossipKey, File: reply.File,
	}
	if err := m.check(); err != nil {
		return nil, fmt.Errorf("cannot join through %s: invalid response: %w", r.Addr, err)
	}
	return m, nil
}

// exchange has a new key certified by a member of the cluster that made the token.
func exchange[Reply any](ctx context.Context, r Request, path string, reply *Reply) (caPEM, keyPEM []byte, err error) {
	id, secret, err := parseToken(r.Token)
	if err != nil {
		return nil, nil, err
	}
	d := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: &tls.Config{
		// The certificate is checked below, as soon as the CA is known.
		InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, NextProtos: []string{mesh.Join},
	}}
	c, err := d.DialContext(ctx, "tcp", r.Addr)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot join through %s: %w", r.Addr, err)
	}
	defer c.Close()
	conn := c.(*tls.Conn)
	client := ipc.NewClientOn("the cluster node at "+r.Addr,
		&http.Transport{DialContext: once(conn), MaxConnsPerHost: 1})
	defer client.Close()
	if caPEM, err = checkMember(ctx, client, conn, r); err != nil {
		return nil, nil, err
	}
	csr, keyPEM, err := pki.Request(r.Node)
	if err != nil {
		return nil, nil, err
	}
	call, err := newCall(conn, id, secret, joinRequest{Node: r.Node, Links: r.Links, CSR: string(csr)})
	if err == nil {
		err = client.Call(ctx, http.MethodPost, path, call, reply)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot join through %s: %w", r.Addr, err)
	}
	return caPEM, keyPEM, nil
}

// once dials the connection that exists, so that both calls run on the session whose certificate was checked.
func once(c net.Conn) func(context.Context, string, string) (net.Conn, error) {
	var mu sync.Mutex
	return func(context.Context, string, string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		conn := c
		c = nil
		if conn == nil {
			return nil, errors.New("the connection to the cluster broke; try again")
		}
		return conn, nil
	}
}

// checkMember makes sure that the other end belongs to the cluster that made the token.
func checkMember(ctx context.Context, client *ipc.Client, conn *tls.Conn, r Request) (caPEM []byte, err error) {
	var reply caReply
	if err := client.Call(ctx, http.MethodGet, pathCA, nil, &reply); err != nil {
		return nil, fmt.Errorf("cannot join through %s: %w", r.Addr, err)
	}
	ca, err := pki.ParseCA([]byte(reply.CA))
	if err != nil {
		return nil, fmt.Errorf("cannot join through %s: invalid response: %w", r.Addr, err)
	}
	if got := pki.Hash(ca.Cert); !strings.EqualFold(got, strings.TrimSpace(r.CAHash)) {
		return nil, fmt.Errorf("%s is not in the cluster that issued the token: its CA fingerprint is %s, expected %s",
			r.Addr, got, r.CAHash)
	}
	leaf := conn.ConnectionState().PeerCertificates[0]
	// Only a node's certificate has the usage ClientAuth. That of a web server must not receive the token.
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: ca.Pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}); err != nil {
		return nil, fmt.Errorf("%s presented a certificate that has expired or was not signed by the cluster's CA: %w",
			r.Addr, mesh.Explain(err, "that node"))
	}
	return []byte(reply.CA), nil
}

func newCall(conn *tls.Conn, id, secret string, req joinRequest) (joinCall, error) {
	body, err := json.Marshal(req)
	if err != nil {
		return joinCall{}, err
	}
	binding, err := mesh.Binding(conn)
	return joinCall{Token: id, Body: string(body), Proof: prove(proofKey(id, secret), binding, body)}, err
}
