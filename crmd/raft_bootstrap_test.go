package crmd

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// A machine that joined right after hcs cluster init was told that the cluster file had errors: it was still empty.
func TestToken_WaitsForTheFirstClusterFile(t *testing.T) {
	c := newCluster(t, 1)
	n := c.nodes[0]
	n.write("var/crmd/"+bootstrapCIB, "<", 0o600) // delays the first content until it is removed
	n.start()
	c.until("raft has a leader", func() bool { return n.d.store.Status().Ready })
	if err := os.Remove(filepath.Join(n.dirs.State("crmd"), bootstrapCIB)); err != nil {
		t.Fatal(err)
	}

	// The bootstrap tries again only after retryPause, so the request normally comes first.
	request := api.TokenRequest{TTL: time.Hour.Milliseconds()}
	if err := n.client.Call(t.Context(), http.MethodPost, api.PathTokens, request, &api.Token{}); err != nil {
		t.Fatal(err)
	}
	if n.d.store.File().Text == "" {
		t.Error("a token was created before the cluster had a cluster file")
	}
}
