package readiness

import (
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/dbstatus"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// database is what the agents of a replicated database have published.
type database struct {
	arbitration.Readiness
	clone       string
	minStandbys int
}

func (c *checker) readDatabases() (list []database) {
	if c.Attributes == nil {
		return nil
	}
	for _, p := range dbstatus.Read(c.config, c.Attributes) {
		record, _, err := arbitration.ParseRecord(c.config.Options().Configured(arbitration.Property(p.ID)))
		i := slices.IndexFunc(c.services, func(r *model.Resource) bool { return r.XMLID == p.ID })
		if err != nil || i < 0 { // it has never had a primary, or has no instances
			continue
		}
		db := database{clone: c.services[i].Outermost().ID}
		db.Record, db.Fencing, db.Members, db.Health = record, c.model.Options.Fencing, p.Members, p.Health
		db.minStandbys, _ = strconv.Atoi(p.Param("min_standbys")) // the default is 0
		list = append(list, db)
	}
	return list
}

// listDatabaseOutages returns the databases that the scheduler would keep running without some nodes, although they
// would commit nothing.
func (c *checker) listDatabaseOutages(nodes ...string) (outages []api.ScenarioLoss) {
	for _, db := range c.databases {
		if why := db.ForecastOutage(nodes, db.minStandbys); why != "" {
			outages = append(outages, api.ScenarioLoss{Resource: db.clone, Why: why})
		}
	}
	return outages
}

// isDatabaseOutage reports whether the first loss of a scenario is one of those.
func (c *checker) isDatabaseOutage(s *api.Scenario, nodes ...string) bool {
	return len(s.Lost) > 0 && slices.Contains(c.listDatabaseOutages(nodes...), s.Lost[0])
}
