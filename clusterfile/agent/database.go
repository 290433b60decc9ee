package agent

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

// Server is the agent of a replicated database's servers, and Address that of its addresses.
var (
	Server  = Ref{Class: "ocf", Provider: "holdfast", Type: "postgres"}
	Address = Ref{Class: "ocf", Provider: "holdfast", Type: "vip"}
)

// databaseActions are what these agents advise, for machines that cannot ask them.
var databaseActions = map[Ref][]metadata.Action{
	Server: {{Name: "start", Timeout: "300s"}, {Name: "stop", Timeout: "120s"}, {Name: "promote", Timeout: "120s"}, {Name: "demote", Timeout: "120s"},
		{Name: "notify", Timeout: "60s"}, {Name: "monitor", Timeout: "30s", Interval: "5s", Role: "Promoted"},
		{Name: "monitor", Timeout: "30s", Interval: "6s", Role: "Unpromoted"}, {Name: "reload-agent", Timeout: "20s"}},
	Address: {{Name: "start", Timeout: "20s"}, {Name: "stop", Timeout: "20s"}, {Name: "monitor", Timeout: "20s", Interval: "10s"},
		{Name: "reload-agent", Timeout: "20s"}},
}

// Database describes a replicated database with the operations that its agents advise. write and read are IP addresses, or "".
func Database(c Catalogue, id string, params []build.Pair, write, read string) build.Database {
	made := func(id string, ref Ref, params []build.Pair) build.Primitive {
		a, _ := c.Describe(ref)
		a = cmp.Or(a, &metadata.Agent{Actions: databaseActions[ref]})
		return build.Primitive{ID: id, Class: ref.Class, Provider: ref.Provider, Type: ref.Type, Params: params, Ops: DefaultOps(ref, a)}
	}
	d := build.Database{Server: made(id, Server, params)}
	if write != "" {
		d.Write = made(id+"-ip", Address, []build.Pair{{Name: "ip", Value: write}})
	}
	if read != "" {
		d.Read = made(id+"-read-ip", Address, []build.Pair{{Name: "ip", Value: read}})
	}
	return d
}
