package clients

import (
	"os/exec"
	"strings"
	"testing"
)

// agentWrite changes agent state as the agent of a resource would.
const agentWrite = "OCF_RESOURCE_INSTANCE=redis crm_attribute --type crm_config -s redis -n master -v "

// asNobody runs a command as a user who may open the socket, and whom ACLs restrict.
const asNobody = "setpriv --reuid=nobody --regid=haclient --clear-groups "

// talkingAgent installs ocf:site:talk on this node. It logs like ocf_log, and has a private parameter.
const talkingAgent = `mkdir -p /usr/lib/ocf/resource.d/site; cd /usr/lib/ocf/resource.d/site; cat >talk <<'E'
#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="talk"><parameters>
	<parameter name="pin" private="1"/></parameters></resource-agent>' ;;
start) echo "Jan 14 10:38:01 WARNING: the replica is behind" >&2; touch /run/talk ;;
stop) rm -f /run/talk ;;
monitor) [ -e /run/talk ] || exit 7 ;;
esac
E
chmod +x talk`

func TestHistory_RecordsEveryToolAndRollsBack(t *testing.T) {
	if _, err := exec.LookPath("pcs"); err != nil {
		t.Skip("pcs is not installed")
	}
	nodes := startCluster(t).Nodes()
	for _, s := range []struct {
		node int
		line string
		want string
		code int
	}{
		{0, talkingAgent, "", 0},
		{1, talkingAgent, "", 0},
		{0, "crm_attribute -n stonith-enabled -v false; " + agentWrite + "n1", "", 0},
		{1, "pcs property set batch-limit=4; crm_mon -1", `Last change: .* on n2`, 0},
		{1, "hcs resource create db ocf:site:talk pin=4711x --wait", "", 0},
		{1, "hcs config history -n 3", `(?s)root.* on n1\n\$ crm_attribute -n stonith-enabled -v false\n.*` +
			`root.* on n2\n\$ pcs property set batch-limit=4\n.*talk pin=\(secret\) --wait\n.*params.pin = \(secret\)`,
			0},
		{1, `hcs explain $(hcs incidents --kind change | grep stonith-enabled | grep -o '[0-9-]*revision-[0-9]*')`,
			`stonith-enabled=false \(by root on n1\)`, 0},

		// A delete is two revisions, and the agent's later state stays.
		{1, "hcs resource delete db; " + agentWrite + "n2; hcs config rollback",
			`(?s)\+ resource db.*Start db.*add --yes`, 64},
		{1, "hcs config rollback --yes; crm_resource -r db -W; crm_resource -r db -g pin; crm_attribute -qG -n master",
			`(?s)db is running on.*4711x\nn2\n`, 0},
		{1, `hcs config backup b; hcs config export | sed 's/^token = .*/token = 3000/' >t.toml; ` +
			"hcs apply t.toml --yes", "", 0},
		{1, "hcs config restore b.tar.bz2 --yes", `totem.token: 3000 → 1000`, 0},
		{1, "hcs config checkpoint diff 1 live", "revision 1 is not in the history", 105},

		// A file can be pushed again, also after an agent has written, but not over another person's change.
		{1, "hcs cluster cib w.xml; for i in 5 6; do hcs -f w.xml property set batch-limit=$i; " + agentWrite +
			"m$i; " +
			"hcs cluster cib-push w.xml || exit; done; crm_attribute -qG -n master", `(?s)5 → 6.*\nm6\n`, 0},
		{1, "hcs property set batch-limit=7; hcs cluster cib-push w.xml", "somebody else changed", 103},

		{1, "hcs resource defaults update resource-stickiness=100; on=$(crm_resource -r db -W -Q); " +
			"hcs constraint location db avoids $on=50 --wait; hcs resource relocate run; hcs constraint | grep -c " +
			"relocate",
			`Moved db from n. to n.\.\n0\n`, 1},

		{1, "hcs acl role create some read xpath //crm_config; hcs acl user create nobody some; hcs acl enable", "", 0},
		{1, asNobody + "hcs config history -n 0 >seen; grep -c talk seen; grep batch-limit=7 seen",
			`^0\n\$ hcs property set`, 0},
		{1, asNobody + "hcs config rollback --yes", "Permission denied", 4},

		{1, "corosync-cmapctl -s logging.debug str on", `\[logging\] of the cluster file`, 1},
		{1, "sed -i 's/^totem {/&\\n    token: 30000/' /etc/corosync/corosync.conf; hcs acl disable; " +
			"corosync-cfgtool -R",
			`totem.token is 1000, not 30000`, 7},
	} {
		if err := take(t.Context(), nodes[s.node], step{line: s.line, want: s.want, code: s.code}); err != nil {
			t.Error(err)
		}
	}
	const logged = `level=WARN msg="agent log" op=db_start_0 line="the replica is behind"`
	if !strings.Contains(nodes[0].Console()+nodes[1].Console(), logged) {
		t.Errorf("no node has logged %s", logged)
	}
}
