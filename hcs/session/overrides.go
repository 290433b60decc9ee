package session

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// FindOverrides lists the keys of the cluster's file that the properties of a configuration override. It returns nil
// if the file cannot be read.
func (s *Session) FindOverrides(ctx context.Context, conf *cibxml.Element) []watch.Override {
	if s.CIBFile != "" {
		return nil
	}
	crm := s.CRM()
	defer crm.Close()
	var agreed api.ClusterFile
	if crm.Call(ctx, http.MethodGet, api.PathFile, nil, &agreed) != nil {
		return nil
	}
	f, err := clusterfile.Parse("cluster.toml", []byte(agreed.Text))
	if err != nil {
		return nil
	}
	return watch.FindOverrides(f, effective.New(conf, s.Now()).Options().Configured)
}
