package confinement

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

const bundleDocument = `<cib><configuration><crm_config></crm_config>
<nodes><node id="1" uname="n1"></node></nodes><resources>
<bundle id="db"><podman image="i"/><primitive id="stonith" class="ocf" provider="x" type="y"/></bundle>
<bundle id="cache"><podman image="i"/><primitive id="redis" class="ocf" provider="x" type="y"/></bundle>
<primitive id="redis-2" class="ocf" provider="x" type="y"/></resources></configuration>
<status><node_state id="1" uname="n1"/></status></cib>`

func TestReplica_MayWriteOnlyTheStateOfItsResource(t *testing.T) {
	doc, replica := parse(t, bundleDocument), Scope{Node: "cache-0", Host: "n2"}
	sets := map[string]string{"</crm_config>": "cluster_property_set", "</node>": "instance_attributes"}
	for _, c := range []struct {
		scope   Scope
		name    string
		allowed bool
	}{
		{replica, "redis_REPL_INFO", true},
		{replica, "master-redis", true},
		{replica, "agent-state.crm_config.redis_REPL_INFO", true},
		{replica, "master-redis-2", false},
		{replica, "redistribute", false},
		{replica, "fail-count-redis#start_0", false},
		{replica, "replication-redis", false},
		{replica, "standby", false},
		{Scope{Node: "db-0", Host: "n2"}, "stonith-enabled", false},
		{Scope{Node: "db-0", Host: "n2"}, "redis_REPL_INFO", false},
		{Scope{Node: "cache-0"}, "redis_REPL_INFO", false}, // a machine with the name of a replica
	} {
		pair := `<nvpair id="p" name="` + c.name + `" value="1"/>`
		for end, set := range sets {
			after := parse(t, strings.Replace(bundleDocument, end, "<"+set+` id="s">`+pair+"</"+set+">"+end, 1))
			write, deletion := c.scope.GrantWrite(doc, after), c.scope.GrantWrite(after, doc)
			if (write != nil) != c.allowed || (deletion != nil) != c.allowed {
				t.Errorf("%s writes or deletes %s in a %s: want %v", c.scope.Node, c.name, set, c.allowed)
			}
		}
		if c.scope.IsUpdateGranted(doc, api.AttrUpdate{Node: "n1", Name: c.name}) != c.allowed {
			t.Errorf("%s sets the transient attribute %s: want %v", c.scope.Node, c.name, c.allowed)
		}
	}
	for _, set := range []string{
		`<cluster_property_set id-ref="x"/>`,
		`<cluster_property_set id="s"><nvpair id-ref="x" name="redis_a"/></cluster_property_set>`,
		`<cluster_property_set id="s"><nvpair id="a" name="redis_a"/><nvpair id="b" name="b"/></cluster_property_set>`,
	} {
		after := parse(t, strings.Replace(bundleDocument, "</crm_config>", set+"</crm_config>", 1))
		if replica.GrantWrite(doc, after) != nil {
			t.Errorf("a replica may add %s", set)
		}
	}
	if replica.IsUpdateGranted(doc, api.AttrUpdate{Node: "n1", Name: "master-redis", Private: true}) {
		t.Error("a replica may hide the promotion scores from the scheduler")
	}
}
