package cib

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// receipt remembers which version of the cluster's CIB the last push of a file made, so that the next push of that file
// does not take the first for somebody else's change. The file itself is never written.
type receipt struct {
	path string // "" if there is no place for it
}

// receiptFor returns the receipt for a file. It is void once the file is fetched from the cluster again.
func receiptFor(s *session.Session, file string, doc *cibxml.Element) receipt {
	dir := s.Dirs.Run
	if own := s.Getenv("XDG_RUNTIME_DIR"); os.Geteuid() != 0 && own != "" {
		dir = own
	}
	abs, err := filepath.Abs(file)
	if err != nil {
		return receipt{}
	}
	key := sha256.Sum256(fmt.Appendln(nil, abs, s.CIBFile, doc.Get(lastWritten)))
	return receipt{filepath.Join(dir, fmt.Sprintf("hcs-pushed-%d", os.Geteuid()), fmt.Sprintf("%x", key[:12]))}
}

func (r receipt) load() (cib.Version, bool) {
	raw, err := os.ReadFile(r.path)
	if err != nil {
		return cib.Version{}, false
	}
	v, err := cib.ParseVersion(string(raw))
	return v, err == nil
}

// save may fail: the next push is then refused, which is the safe side.
func (r receipt) save(version string) {
	if r.path != "" && os.MkdirAll(filepath.Dir(r.path), 0o700) == nil {
		_ = atomicfile.Replace(r.path, []byte(version), 0o600)
	}
}

// onlyAgentStateChanged reports whether the history shows that nothing but agent state has changed since a version.
func onlyAgentStateChanged(ctx context.Context, s *session.Session, since cib.Version, live *cibxml.Element) bool {
	if s.CIBFile != "" || since.SameConfiguration(cib.VersionOf(live)) {
		return false
	}
	crm := s.CRM()
	defer crm.Close()
	var h api.History
	if crm.Call(ctx, http.MethodGet, api.PathHistory+"?limit=1", nil, &h) != nil || h.Behind || len(h.Revisions) == 0 {
		return false
	}
	last, err := cib.ParseVersion(h.Revisions[0].Version)
	return err == nil && !h.Revisions[0].Discarded && last.Compare(since) <= 0
}
