package hcs

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/fencing/budget"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// crmd answers as a node's crmd does.
func (f *fake) crmd() *http.ServeMux {
	mux := http.NewServeMux()
	f.handle(mux, "POST "+api.PathCIB, f.cib)
	f.handle(mux, "GET "+api.PathCRMStatus, func(r *http.Request) (any, error) {
		st := f.crm
		st.CIBVersion = cib.VersionOf(f.doc).String()
		if f.busy > 0 {
			f.busy--
			st.State, st.Pending, st.Transition = "S_TRANSITION_ENGINE", 2, 17
		}
		return st, nil
	})
	f.handle(mux, "GET "+api.PathNotes, func(r *http.Request) (any, error) {
		subject := r.URL.Query().Get("subject")
		return slices.DeleteFunc(slices.Clone(f.notes), func(n api.Note) bool { return subject != "" && n.Subject != subject }), nil
	})
	f.handle(mux, "GET "+api.PathTimeline, func(r *http.Request) (any, error) {
		since, _ := strconv.ParseInt(r.URL.Query().Get("since"), 10, 64)
		return slices.DeleteFunc(slices.Clone(f.timeline), func(e api.TimelineEvent) bool { return e.At < since }), nil
	})
	f.tellIncidents(mux)
	f.handle(mux, "GET "+api.PathThrottle, func(*http.Request) (any, error) { return f.throttle, nil })
	f.handle(mux, "GET "+api.PathAlarms, func(*http.Request) (any, error) { return f.alarms, nil })
	f.handle(mux, "POST "+api.PathCleanup, noted[api.CleanupRequest](f, func(api.CleanupRequest) any { return api.CleanupReply{Cleaned: f.cleaned} }))
	f.handle(mux, "GET "+api.PathAttrs, func(r *http.Request) (any, error) {
		found := slices.DeleteFunc(slices.Clone(f.attrs), func(v api.AttrValue) bool { return v.Name != r.URL.Query().Get("name") })
		if len(found) == 0 {
			return nil, ipc.Errorf(api.CodeNoSuchObject, "no node has such an attribute")
		}
		return found, nil
	})
	f.handle(mux, "POST "+api.PathAttrs, noted[api.AttrUpdate](f, nil))
	f.handle(mux, "POST "+api.PathShutdown, noted[api.ShutdownRequest](f, nil))
	f.handle(mux, "POST "+api.PathFail, noted(f, func(api.FailRequest) any { return nil }))
	f.handle(mux, "DELETE "+api.PathRemove, func(r *http.Request) (any, error) { f.call(r, nil); return nil, nil })
	f.handle(mux, "GET "+api.PathFile, func(*http.Request) (any, error) { return f.file, nil })
	f.handle(mux, "PUT "+api.PathFile, func(r *http.Request) (any, error) {
		var in api.ClusterFile
		if err := ipc.Read(r, &in); err != nil {
			return nil, err
		}
		if _, err := clusterfile.Parse("cluster.toml", []byte(in.Text)); err != nil {
			return nil, ipc.Errorf(api.CodeConfig, "%v", err)
		}
		if f.overtaken > 0 {
			f.overtaken--
			f.file = api.ClusterFile{Version: f.file.Version + 1, Text: f.file.Text + "# theirs\n"}
		}
		if in.Base != f.file.Version {
			return nil, ipc.Errorf(api.CodeOld, "the cluster file has changed meanwhile")
		}
		f.file = api.ClusterFile{Version: f.file.Version + 1, Text: in.Text}
		f.call(r, f.file.Version)
		return f.file, nil
	})
	f.handle(mux, "POST "+api.PathApply, f.applyBoth)
	f.handle(mux, "POST "+api.PathReadinessPreview, func(*http.Request) (any, error) { return api.Readiness{}, nil })
	f.handle(mux, "PUT "+api.PathApply, func(r *http.Request) (any, error) { return nil, f.endTrial(r) })
	f.handle(mux, "DELETE "+api.PathApply, func(r *http.Request) (any, error) { return nil, f.endTrial(r) })
	f.handle(mux, "GET "+api.PathTokens, func(*http.Request) (any, error) { return f.tokens, nil })
	f.handle(mux, "POST "+api.PathTokens, noted[api.TokenRequest](f, func(api.TokenRequest) any {
		return api.Token{ID: "q5w2ka", Secret: "abcdefghijklmnopqrstuvwxyz", CAHash: "sha256:c0ffee"}
	}))
	f.handle(mux, "POST "+api.PathRenew, noted[api.RenewRequest](f, func(in api.RenewRequest) any {
		const year = 365 * 24 * 3600 * 1000
		list := []api.Renewal{{Node: "n1", Ends: fixedNow.UnixMilli() + 5*year, CAEnds: fixedNow.UnixMilli() + 20*year}}
		if in.All {
			list = append(list, api.Renewal{Node: "n2", Ends: fixedNow.UnixMilli() + 5*year, CAEnds: fixedNow.UnixMilli() + 20*year},
				api.Renewal{Node: "n3", Error: "it is offline; it renews its certificate when it starts"})
		}
		return list
	}))
	f.handle(mux, "DELETE "+api.PathTokens, func(r *http.Request) (any, error) { f.call(r, nil); return nil, nil })
	return mux
}

// applyBoth changes the CIB and the cluster file as crmd does.
func (f *fake) applyBoth(r *http.Request) (any, error) {
	var in api.ApplyRequest
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	if in.File.Base != f.file.Version {
		return nil, ipc.Errorf(api.CodeOld, "the cluster file has changed meanwhile")
	}
	if in.CIB != nil {
		if _, err := f.write(*in.CIB); err != nil {
			return nil, err
		}
	}
	f.file = api.ClusterFile{Version: f.file.Version + 1, Text: in.File.Text}
	if in.ConfirmWithin > 0 {
		f.crm.Unconfirmed = &api.Unconfirmed{ID: 9, Until: fixedNow.UnixMilli() + in.ConfirmWithin, By: "root"}
	}
	f.call(r, f.file.Version)
	return api.ApplyReply{Version: cib.VersionOf(f.doc).String(), File: f.file.Version, Unconfirmed: f.crm.Unconfirmed}, nil
}

func (f *fake) endTrial(r *http.Request) error {
	if f.crm.Unconfirmed == nil {
		return ipc.Errorf(api.CodeNoSuchObject, "no change awaits confirmation")
	}
	f.crm.Unconfirmed = nil
	f.call(r, nil)
	return nil
}

// noted handles a request of which only a note is taken, and answers with what reply says.
func noted[T any](f *fake, reply func(T) any) func(r *http.Request) (any, error) {
	return func(r *http.Request) (any, error) {
		var in T
		if err := ipc.Read(r, &in); err != nil {
			return nil, err
		}
		f.call(r, in)
		if reply == nil {
			return nil, nil
		}
		return reply(in), nil
	}
}

// corosyncd answers as a node's corosyncd does.
func (f *fake) corosyncd() *http.ServeMux {
	mux := http.NewServeMux()
	f.handle(mux, "POST "+api.PathKey, func(r *http.Request) (any, error) {
		var in api.KeyChange
		if err := ipc.Read(r, &in); err != nil {
			return nil, err
		}
		switch {
		case in.Key != "" && !in.Force: // this key comes with a node that is down
			return nil, ipc.Errorf(api.CodeUnsafe, "n3 would keep the old key and be shut out")
		case in.Force:
			return api.KeyStatus{Key: "1a2b3c4d", Absent: []string{"n3"}}, nil
		}
		return api.KeyStatus{Key: "1a2b3c4d"}, nil
	})
	f.handle(mux, "GET "+api.PathCorosyncStatus, func(*http.Request) (any, error) { return f.corosync, nil })
	f.handle(mux, "GET "+api.PathLinks, func(*http.Request) (any, error) { return f.links, nil })
	f.handle(mux, "POST "+api.PathVotes, noted[api.VotesChange](f, nil))
	f.handle(mux, "PUT "+api.PathCmap, noted[api.CmapEntry](f, nil))
	f.handle(mux, "GET "+api.PathQdevice, func(*http.Request) (any, error) {
		if f.qdevice == nil {
			return nil, ipc.Errorf(api.CodeNoSuchObject, "there is no quorum device")
		}
		return f.qdevice, nil
	})
	f.handle(mux, "PUT "+api.PathQdeviceCredentials, func(r *http.Request) (any, error) { f.call(r, nil); return nil, nil })
	return mux
}

// fenced answers as a node's fenced does.
func (f *fake) fenced() *http.ServeMux {
	mux := http.NewServeMux()
	f.handle(mux, "GET "+api.PathFenceDevices, func(*http.Request) (any, error) { return append([]api.FenceDeviceStatus{}, f.devices...), nil })
	f.handle(mux, "GET "+api.PathFenceHealth, func(*http.Request) (any, error) { return f.health, nil })
	f.handle(mux, "GET "+api.PathFenceBudget, func(*http.Request) (any, error) { return f.budget, nil })
	f.handle(mux, "POST "+api.PathFenceBudget, func(r *http.Request) (any, error) {
		var in api.FenceConfig
		err := ipc.Read(r, &in)
		return budget.Report(budget.Cluster{Token: time.Second}.Add(in)), err
	})
	f.handle(mux, "GET "+api.PathFenceHistory, func(r *http.Request) (any, error) {
		target := r.URL.Query().Get("target")
		return slices.DeleteFunc(append([]api.FenceEvent{}, f.history...), func(e api.FenceEvent) bool { return target != "" && e.Target != target }), nil
	})
	f.handle(mux, "DELETE "+api.PathFenceHistory, func(r *http.Request) (any, error) { f.call(r, nil); return nil, nil })
	f.handle(mux, "POST "+api.PathFence, noted[api.FenceRequest](f, func(in api.FenceRequest) any {
		res := f.result
		res.Action = in.Action
		return res
	}))
	f.handle(mux, "POST "+api.PathFenceConfirm, noted[api.FenceConfirm](f, nil))
	f.handle(mux, "GET "+api.PathGuard, func(r *http.Request) (any, error) { return f.guard(r, nil) })
	f.handle(mux, "PUT "+api.PathGuard, func(r *http.Request) (any, error) {
		var in api.GuardChange
		if err := ipc.Read(r, &in); err != nil {
			return nil, err
		}
		return f.guard(r, &in)
	})
	f.handle(mux, "POST "+api.PathFenceTest, noted[api.FenceCheck](f, func(api.FenceCheck) any { return f.result }))
	f.handle(mux, "POST "+api.PathFenceVerify, func(r *http.Request) (any, error) {
		var in api.FenceVerify
		err := ipc.Read(r, &in)
		verdict := api.FenceVerdict{}
		for _, m := range f.verdict.Mappings {
			if slices.Contains(in.Devices, m.Device) && (in.Node == "" || in.Node == m.Node) {
				verdict.Mappings = append(verdict.Mappings, m)
			}
		}
		if slices.Contains(in.Devices, "harmful") {
			verdict.Harm = f.verdict.Harm
		}
		return verdict, err
	})
	return mux
}

// guard tells how a node is guarded, or changes that; n3 has no watchdog.
func (f *fake) guard(r *http.Request, c *api.GuardChange) (any, error) {
	node := r.URL.Query().Get("node")
	if node == "" {
		node = "n1"
	}
	g := f.guards[node]
	g.Node = node
	switch {
	case c == nil:
		return g, nil
	case c.Enable && !c.AnyWatchdog && node == "n3":
		return nil, ipc.Errorf(api.CodeError, "there is no watchdog %s", c.Settings["SBD_WATCHDOG_DEV"])
	case c.Check:
		return g, nil
	}
	f.call(r, c)
	if g.Enabled = c.Enable; c.Enable {
		seconds, _ := strconv.ParseInt(c.Settings["SBD_WATCHDOG_TIMEOUT"], 10, 64)
		g.Settings, g.Watchdog, g.Timeout = c.Settings, c.Settings["SBD_WATCHDOG_DEV"], 1000*seconds
		g.Devices = strings.FieldsFunc(c.Settings["SBD_DEVICE"], func(r rune) bool { return r == ';' })
	}
	if f.guards == nil {
		f.guards = map[string]api.Guard{}
	}
	f.guards[node] = g
	return g, nil
}
