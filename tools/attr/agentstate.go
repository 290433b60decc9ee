package attr

import (
	"context"
	"fmt"
	"hash/fnv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// recordAgentState notes in the CIB that an agent writes a property or a permanent node attribute, so that hcs export
// and apply leave it alone. Options of the cluster itself, such as standby, stay configuration.
func (e *edit) recordAgentState(ctx context.Context, name string) {
	options := map[string]option.Table{"crm_config": option.Cluster, "nodes": option.Node}[e.t.section]
	if e.agent == "" || !e.conn.Live() || options == nil || options.Find(name) != nil ||
		strings.HasPrefix(name, cib.Agreement) {
		return
	}
	entry := cib.AgentStateEntry(e.t.section, name)
	digest := fnv.New64a() // a name need not be valid as an id
	digest.Write([]byte(entry))
	id := fmt.Sprintf("%s-%x", cib.AgentStateSet, digest.Sum64())
	found, err := e.conn.Find(ctx, "/cib/configuration/crm_config/*/nvpair[@id='"+id+"']")
	if err != nil || found != nil {
		return
	}
	set := cibxml.New(cib.OptionSet, "id", cib.AgentStateSet).
		Append(cibxml.New("nvpair", "id", id, "name", entry, "value", e.agent))
	// The agent's own write matters more. It follows, and reports a CIB that cannot be changed.
	_, _ = e.conn.Do(ctx, cib.Command{Op: cib.OpModify, Section: "crm_config", AllowCreate: true,
		Input: cibxml.New("crm_config").Append(set)})
}
