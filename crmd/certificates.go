package crmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// certificates renews this node's certificate long before it ends, and signs those of nodes that have no key of the CA.
type certificates struct {
	node   string
	dir    string
	keeper *pki.Keeper
	view   func() *api.View
	client func(node string) *ipc.Client
	log    *slog.Logger

	mu      sync.Mutex
	tried   time.Time
	problem string // why the last try has failed
}

// renewRetry is the pause after a try. It also bounds what a clock that is wrong can cause.
const renewRetry = time.Minute

func (c *certificates) run(ctx context.Context) {
	if err := pki.Settle(c.dir); err != nil {
		c.log.Error("cannot complete an interrupted renewal of this node's certificate", "err", err)
	}
	c.keeper.Every(ctx, c.log, func() {
		if !c.due() {
			return
		}
		if err := c.renew(ctx); err != nil && ctx.Err() == nil {
			c.log.Error("cannot renew this node's certificate; retrying every minute",
				"ends", c.keeper.Identity().Ends().Format(time.DateOnly), "err", err)
		}
	})
}

// due reports whether it is time for a try.
func (c *certificates) due() bool {
	id := c.keeper.Identity()
	c.mu.Lock()
	defer c.mu.Unlock()
	return (id.Due(id.Now()) || c.problem != "") && (c.tried.IsZero() || time.Since(c.tried) >= renewRetry)
}

// renew gives this node a new certificate and has it used at once.
func (c *certificates) renew(ctx context.Context) error {
	err := pki.Renew(ctx, c.dir, c.keeper.Identity().Now(), c.elsewhere)
	if err == nil {
		_, err = c.keeper.Look()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tried, c.problem = time.Now(), ""
	if err != nil {
		c.problem = err.Error()
	}
	return err
}

// vitals are the certificates as the detectors see them.
func (c *certificates) vitals() []api.CertificateVitals {
	id := c.keeper.Identity()
	c.mu.Lock()
	defer c.mu.Unlock()
	return []api.CertificateVitals{{Name: api.CertificateNode, Ends: id.Ends().UnixMilli(), Problem: c.problem},
		{Name: api.CertificateCA, Begins: id.CA.NotBefore.UnixMilli(), Ends: id.CAEnds.UnixMilli()}}
}

// pathCertificate is where a node has its own certificate renewed by another one.
const pathCertificate = "/peer/v1/certificate"

type certificateRequest struct {
	CSR string `json:"csr"` // PEM
}

// elsewhere has another member sign.
func (c *certificates) elsewhere(ctx context.Context, csrPEM []byte) (pki.Signed, error) {
	var refused []string
	for _, m := range c.latest().Members {
		if m.Name == c.node {
			continue
		}
		var out pki.Signed
		err := c.ask(ctx, m.Name, pathCertificate, certificateRequest{CSR: string(csrPEM)}, &out)
		if err == nil {
			return out, nil
		}
		refused = append(refused, fmt.Sprintf("%s did not sign the certificate: %v", m.Name, err))
	}
	if len(refused) == 0 {
		refused = []string{"no other node is online to sign the certificate"}
	}
	return pki.Signed{}, fmt.Errorf("%s. %w", strings.Join(refused, "; "), pki.ErrNoKey)
}

// latest is the view, an empty one before the first.
func (c *certificates) latest() *api.View {
	if v := c.view(); v != nil {
		return v
	}
	return &api.View{}
}

// ask calls another node's crmd, which may have a version from before certificates were renewed.
func (c *certificates) ask(ctx context.Context, node, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	err := c.client(node).Call(ctx, http.MethodPost, path, in, out)
	if ipc.IsUnknownRoute(err) {
		return errors.New("its version cannot renew certificates; upgrade it")
	}
	return err
}

// sign signs for the node that asks, under the name in the certificate that it shows, whatever name it asks for.
func (c *certificates) sign(w http.ResponseWriter, r *http.Request) {
	var in certificateRequest
	if err := ipc.Read(r, &in); err != nil {
		ipc.Fail(w, err)
		return
	}
	node := mesh.Peer(r.Context())
	signed, err := pki.Certify(c.dir, c.keeper.Identity().Now(), node, []byte(in.CSR))
	if err == nil {
		c.log.Info("signed a new certificate", "node", node)
	}
	finish(w, signed, err)
}

// answer renews the certificate of this node, or of every one, because an administrator wants it.
func (c *certificates) answer(r *http.Request) (any, error) {
	var in api.RenewRequest
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	if !in.All {
		return []api.Renewal{c.own(r.Context())}, nil
	}
	v := c.latest()
	if len(v.Nodes) == 0 {
		return nil, ipc.Errorf(api.CodeNotConnected, "this node does not know the cluster membership yet; try again")
	}
	return onEach(v, func(node string) api.Renewal { return c.of(r.Context(), v, node) }), nil
}

func (c *certificates) own(ctx context.Context) api.Renewal {
	out := api.Renewal{Node: c.node}
	if err := c.renew(ctx); err != nil {
		out.Error = err.Error()
	}
	id := c.keeper.Identity()
	out.Ends, out.CAEnds = id.Ends().UnixMilli(), id.CAEnds.UnixMilli()
	return out
}

func (c *certificates) of(ctx context.Context, v *api.View, node string) api.Renewal {
	if node == c.node {
		return c.own(ctx)
	}
	if !hasMember(v, node) {
		return api.Renewal{Node: node, Error: "it is offline; it renews its certificate when it starts"}
	}
	var list []api.Renewal
	err := c.ask(ctx, node, pathClient+api.PathRenew, api.RenewRequest{}, &list)
	if err == nil && len(list) != 1 {
		err = fmt.Errorf("it answered for %d nodes", len(list))
	}
	if err != nil {
		return api.Renewal{Node: node, Error: err.Error()}
	}
	return list[0]
}
