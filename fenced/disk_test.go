package fenced

import (
	"errors"
	"net/http"
	"os"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestUnwritableDisk_StartsFencesAndConfirms(t *testing.T) {
	c := newCluster(t, "n1", "n2")
	n1 := c.nodes["n1"]
	n1.Stop()
	dir := n1.Dirs.State("fenced") // a file is in the way, even for root
	if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	n1.Start()
	n1.configure(c.device("d1", "n2"))
	if r, err := n1.fence("n2", "off"); err != nil || !r.Proven() {
		t.Errorf("%+v, %v", r, err)
	}
	n1.Must(http.MethodPost, api.PathFenceConfirm, api.FenceConfirm{Target: "n3", Client: "test"}, nil)
}
