package controller

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// view builds the view that a script's line describes. Incarnations are written as NODE:N, and default to 1.
func (w *world) view(f []string) api.View {
	seq, _ := strconv.ParseUint(arg(f, "ring", "1"), 10, 64)
	v := api.View{Ring: api.RingID{Rep: 1, Seq: seq}, Local: w.m.cluster.ID, Cluster: "shop", Token: 1000,
		TokenInterval: 200, Quorum: api.Quorum{Quorate: arg(f, "quorate", "yes") == "yes", Reason: "votes"},
		TwoNode: arg(f, "two_node", "") != "", Stale: arg(f, "stale", "") != "", At: w.now.UnixMilli()}
	incarnations := map[string]api.Incarnation{}
	for _, n := range w.nodes {
		incarnations[n] = 1
	}
	for _, l := range list(arg(f, "incarnations", "")) {
		name, incarnation, _ := strings.Cut(l, ":")
		inc, _ := strconv.ParseUint(incarnation, 10, 64)
		incarnations[name] = api.Incarnation(inc)
	}
	for _, n := range w.nodes {
		isIn := func(option string) bool { return slices.Contains(list(arg(f, option, "")), n) }
		v.Nodes = append(v.Nodes, api.ConfiguredNode{ID: w.id(n), Name: n, Votes: 1})
		gone := api.Departed{ID: w.id(n), Name: n, Incarnation: incarnations[n]}
		switch {
		case isIn("members"):
			member := api.Member{ID: w.id(n), Name: n, Incarnation: incarnations[n], Votes: 1, Boot: 1}
			if isIn("rebooted") {
				member.Boot = uint32(incarnations[n])
			}
			if arg(f, "device", "") != "" { // the members for which the quorum device votes
				v.Quorum.Device.Votes, member.Device = 1, "A,NV,NMW"
			}
			if isIn("device") {
				member.Device = "A,V,NMW"
			}
			v.Members = append(v.Members, member)
		case isIn("lost"):
			gone.How, gone.Reason = api.DepartureLost, "silent"
			if silence, err := time.ParseDuration(arg(f, "silent", "")); err == nil {
				gone.LastHeard = w.now.Add(-silence).UnixMilli()
			}
			v.Departed = append(v.Departed, gone)
		case isIn("left"):
			gone.How, gone.Reason = api.DepartureLeft, "said goodbye"
			v.Departed = append(v.Departed, gone)
		}
	}
	return v
}
