package crmd

import (
	"sync/atomic"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
)

// lag knows whether this node's configuration is older than the DC's, as it is for a moment after each change.
type lag struct{ last atomic.Pointer[dcVersion] }

// dcVersion is the version of the CIB that a DC has said it has.
type dcVersion struct {
	dc     string
	acting bool
	cib.Version
}

// heard notes what a DC has said. An older one names no version.
func (l *lag) heard(dc string, said api.Mirror) dcVersion {
	v, _ := cib.ParseVersion(said.Version)
	last := dcVersion{dc, said.Acting, v}
	l.last.Store(&last)
	return last
}

// behind reports whether the DC of a snapshot has a later configuration.
func (l *lag) behind(s *snapshot) bool {
	said := l.last.Load()
	if said == nil || s == nil || s.doc == nil || s.leads || said.dc != s.dc {
		return false
	}
	own := cib.VersionOf(s.doc)
	return !said.SameConfiguration(own) && said.Compare(own) > 0
}

// followsElectedDC reports whether a snapshot has the configuration of a DC that can write.
func (l *lag) followsElectedDC(s *snapshot) bool {
	said := l.last.Load()
	return said != nil && said.dc == s.dc && s.obeys == s.dc && !said.acting && !l.behind(s)
}
