package systemd

// slowMigrationAgent takes longer to migrate than crmd's TimeoutStopSec. It logs its starts and finished migrations.
const slowMigrationAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="vm"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start | migrate_from) echo "$1" >>/run/vm.log && touch /run/vm ;;
migrate_to) touch /run/vm.migrating && sleep 40 && rm /run/vm ;;
stop) rm -f /run/vm ;;
monitor) [ -e /run/vm ] || exit 7 ;;
esac
`

func checkRestartDuringMigration(x *cluster) {
	for _, node := range x.Names() {
		x.sh(node, "mkdir -p /usr/lib/ocf/resource.d/lab")
		x.must(x.Node(node).WriteFile("/usr/lib/ocf/resource.d/lab/vm", []byte(slowMigrationAgent), 0o755))
	}
	x.sh("n1", `hcs resource create vm ocf:lab:vm op migrate_to timeout=120s meta allow-migrate=true --disabled
		hcs constraint location vm prefers n1=10; hcs resource enable vm --wait; hcs constraint location vm prefers n2`)
	x.untilSucceeds("n1", "test -e /run/vm.migrating")
	x.sh("n1", "systemctl restart holdfast-crmd")
	x.untilSucceeds("n2", "test -e /run/vm")
	x.waitHealthy()
	if log := x.sh("n2", "cat /run/vm.log"); log != "migrate_from" {
		x.Errorf("the target has run %q", log)
	}
	x.sh("n1", "hcs resource delete vm --yes")
}
