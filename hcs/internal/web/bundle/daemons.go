package bundle

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// CRMHandler stands in for crmd.
func (b *Bundle) CRMHandler() http.Handler {
	mux := http.NewServeMux()
	for path, name := range map[string]string{api.PathCRMStatus: "status", api.PathAlarms: "alarms",
		api.PathThrottle: "throttle", api.PathTimeline: "timeline", api.PathSupervise: "supervision",
		api.PathHistory: "history"} {
		mux.HandleFunc("GET "+path, b.serveFile(name))
	}
	for _, path := range []string{api.PathNotes, api.PathAttrs} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			ipc.Reply(w, json.RawMessage("[]"))
		})
	}
	mux.HandleFunc("GET "+api.PathFile, func(w http.ResponseWriter, _ *http.Request) {
		ipc.Reply(w, api.ClusterFile{Text: string(b.files["cluster.toml"])})
	})
	mux.HandleFunc("POST "+api.PathCIB, b.serveCIB)
	mux.HandleFunc("GET "+api.PathRevision, b.serveRevision)
	mux.HandleFunc("GET "+api.PathVitals, b.serveVitals)
	mux.HandleFunc("GET "+api.PathIncidents, b.serveIncidents)
	mux.HandleFunc("GET "+api.PathIncident, b.serveIncident)
	return mux
}

// CorosyncHandler stands in for corosyncd.
func (b *Bundle) CorosyncHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+api.PathLinks, b.serveFile("links"))
	mux.HandleFunc("GET "+api.PathCorosyncStatus, func(w http.ResponseWriter, _ *http.Request) {
		// A bundle does not record the protections of corosyncd, so their absence must not become a finding.
		ipc.Reply(w, api.CorosyncStatus{Version: b.Status.Version, Cluster: b.Status.View.Cluster,
			Local: b.Status.NodeID, Name: b.Status.Node, View: b.Status.View,
			Realtime: true, Locked: true, OOMProtected: true})
	})
	return mux
}

func (b *Bundle) serveFile(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		if raw := b.files[name+".json"]; json.Valid(raw) {
			ipc.Reply(w, json.RawMessage(raw))
			return
		}
		ipc.Fail(w, ipc.Errorf(api.CodeNoSuchObject, "the bundle has no %s", name))
	}
}

func (b *Bundle) serveCIB(w http.ResponseWriter, r *http.Request) {
	var req api.CIBRequest
	if err := ipc.Read(r, &req); err != nil || req.Op != string(cib.OpQuery) {
		ipc.Fail(w, ipc.Errorf(api.CodePermission, "cannot change a support bundle"))
		return
	}
	ipc.Reply(w, api.CIBReply{XML: string(b.files["cib.xml"]), Version: cib.VersionOf(b.doc).String()})
}

func (b *Bundle) serveRevision(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Get("id") != api.LiveRevision {
		ipc.Fail(w, ipc.Errorf(api.CodeNoSuchObject, "a bundle has only the summaries of earlier revisions"))
		return
	}
	ipc.Reply(w, api.Configuration{XML: cib.WithStatus(b.doc, cibxml.New("status")).Compact(),
		File: string(b.files["cluster.toml"])})
}

func (b *Bundle) serveVitals(w http.ResponseWriter, r *http.Request) {
	if node := r.URL.Query().Get("node"); node != "" && node != b.Status.Node || b.files["vitals.json"] == nil {
		ipc.Reply(w, api.VitalsReport{Node: node, Silent: "not in the bundle"})
		return
	}
	b.serveFile("vitals")(w, r)
}

func (b *Bundle) serveIncidents(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	since, _ := strconv.ParseInt(q.Get("since"), 10, 64) // 0 is all of them
	list := []api.Incident{}
	for _, in := range b.incidents {
		concerns := func(subject string) bool {
			return subject == in.Subject || subject == in.Node || slices.Contains(in.Resources, subject)
		}
		if in.Started >= since && (!q.Has("kind") || q.Get("kind") == in.Kind) &&
			(!q.Has("subject") || slices.ContainsFunc(q["subject"], concerns)) {
			list = append(list, in)
		}
	}
	ipc.Reply(w, list)
}

func (b *Bundle) serveIncident(w http.ResponseWriter, r *http.Request) {
	id := r.URL.Query().Get("id")
	if i := slices.IndexFunc(b.incidents, func(in api.Incident) bool { return in.ID == id }); i >= 0 {
		ipc.Reply(w, b.incidents[i])
		return
	}
	ipc.Fail(w, ipc.Errorf(api.CodeNoSuchObject, "the bundle has no incident %s", id))
}
