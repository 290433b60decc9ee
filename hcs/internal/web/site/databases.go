package site

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/status"
)

type databaseSection struct {
	Name     string
	Servers  []database.Server
	Failover *database.Failover
	// Problem says why the servers are unknown. The rest of the page matters most then.
	Problem error
}

// loadDatabases returns the databases among the rows of a page.
func loadDatabases(r *request, all []status.Database, rows []resourceRow) (list []databaseSection) {
	for _, d := range all {
		if slices.ContainsFunc(rows, func(x resourceRow) bool { return x.ID == d.Name }) {
			list = append(list, databaseSection{Name: d.Name})
		}
	}
	if list == nil {
		return nil
	}
	servers, err := ask[[]database.Server](r, protocol.Query{Topic: protocol.TopicDatabases})
	for i := range list {
		d := &list[i]
		d.Problem = err
		for _, s := range servers {
			if s.Database == d.Name {
				d.Servers, d.Failover = append(d.Servers, s), s.Failover
			}
		}
	}
	return list
}

func formatBytes(n uint64) string {
	value, unit := float64(n), ""
	for _, next := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if value >= 1024 {
			value, unit = value/1024, next
		}
	}
	if unit == "" {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %s", value, unit)
}

// describeLags returns the WAL that a server has not received, and the WAL that it has not replayed.
func describeLags(s database.Server) [2]string {
	switch {
	case s.Role != "replica":
		return [2]string{"–", "–"}
	case s.LagUnknown || s.Term == 0:
		return [2]string{"unknown", "unknown"}
	case s.ReplayLag == nil:
		return [2]string{formatBytes(s.Lag), "unknown"}
	}
	return [2]string{formatBytes(s.Lag), formatBytes(*s.ReplayLag)}
}
