package crmd

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ondemand"
)

// requestCPGForDLM has cpgd started once the CIB has a controld resource. A ring needs cpgd on every member, also on
// those that never run or probe DLM.
func (d *Daemon) requestCPGForDLM(ctx context.Context) {
	isDLM := func(r *effective.Resource) bool { return r.Agent.Type == "controld" }
	var checked *cibxml.Element
	for hasDLM := false; ; {
		doc, next := d.snaps.cib()
		conf := doc.Child("configuration")
		if resources := conf.Child("resources"); resources != checked {
			checked, hasDLM = resources, slices.ContainsFunc(effective.NewUndated(conf).Primitives(), isDLM)
		}
		if hasDLM { // repeated, because corosyncd withdraws the request when it leaves
			if err := ondemand.Set(d.cfg.Dirs, ondemand.CPGDaemon, ondemand.Resource, true); err != nil {
				d.log.Error("cannot start cpgd", "err", err)
			}
		}
		select {
		case <-next:
		case <-ctx.Done():
			return
		}
	}
}
