package corosyncd

import "github.com/holdfast-ha/holdfast/internal/ondemand"

// requestCPG has cpgd started while the cluster file enables it.
func (d *Daemon) requestCPG() {
	err := ondemand.Set(d.cfg.Dirs, ondemand.CPGDaemon, ondemand.ClusterFile, d.file.Load().CPG.Enabled)
	if err != nil {
		d.cfg.Log.Warn("cannot apply cpg.enabled", "err", err)
	}
}

// releaseCPG lets cpgd exit once this node has left the cluster.
func (d *Daemon) releaseCPG() {
	for _, reason := range []ondemand.Reason{ondemand.ClusterFile, ondemand.Resource} {
		if err := ondemand.Set(d.cfg.Dirs, ondemand.CPGDaemon, reason, false); err != nil {
			d.cfg.Log.Warn("cannot stop cpgd", "err", err)
		}
	}
}
