package adopt

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// customizeHost gives a node what sites have outside the CIB: a variable that the fence and alert agents need, a
// drop-in, and an agent whose package depends on Pacemaker. apt is as strict as it can be configured.
const customizeHost = appUnit + `rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*
echo 'APT::AutoRemove::RecommendsImportant "false"; APT::AutoRemove::SuggestsImportant "false";' \
	>/etc/apt/apt.conf.d/99strict
printf 'SITE_GATEWAY="rack 1"\r\n' >>/etc/default/pacemaker
cat >/usr/sbin/fence_site <<'END'
#!/bin/sh
[ $# = 0 ] || exec fence_lab "$@"
input=$(cat)
case $input in *action=metadata*) ;; *) [ "$SITE_GATEWAY" = "rack 1" ] || exit 1 ;; esac
echo "$input" | fence_lab
END
printf '#!/bin/sh\necho "$CRM_alert_kind $SITE_GATEWAY" >>/tmp/alerts\n' >/usr/sbin/site-alert
chmod +x /usr/sbin/fence_site /usr/sbin/site-alert
if [ "$(hostname)" = n3 ]; then
	mkdir -p /etc/systemd/system/pacemaker.service.d
	printf '[Unit]\nAfter=iscsi.service\n' >/etc/systemd/system/pacemaker.service.d/site.conf
fi
mkdir -p /tmp/p/DEBIAN /tmp/p/usr/lib/ocf/resource.d/site
printf '#!/bin/sh\nexec /usr/lib/ocf/resource.d/heartbeat/Dummy "$@"\n' >/tmp/p/usr/lib/ocf/resource.d/site/db
chmod 755 /tmp/p/usr/lib/ocf/resource.d/site/db
printf '%s\n' 'Package: site-agent' 'Version: 1' 'Architecture: all' 'Maintainer: none' 'Description: an agent' \
	'Depends: pacemaker (>= 2.0), corosync (>= 3.0)' >/tmp/p/DEBIAN/control
dpkg --build /tmp/p /tmp/p.deb; dpkg --install /tmp/p.deb
apt-mark auto pacemaker-resource-agents pacemaker-common resource-agents
`

func addSiteResources(cib string) string {
	return strings.NewReplacer(`type="fence_lab"`, `type="fence_site"`, `</resources>`, `
<clone id="pings"><primitive id="ping" class="ocf" provider="pacemaker" type="ping">
 <instance_attributes id="ping-i"><nvpair id="ping-h" name="host_list" value="127.0.0.1"/>
 <nvpair id="ping-a" name="attempts" value="1"/></instance_attributes>
 <operations><op id="ping-m" name="monitor" interval="5s" timeout="60s"/></operations></primitive></clone>
<primitive id="own" class="ocf" provider="site" type="db">
 <operations><op id="own-m" name="monitor" interval="5s" timeout="60s"/></operations></primitive></resources>`,
		`</configuration>`, `<alerts><alert id="page" path="/usr/sbin/site-alert"/></alerts></configuration>`,
	).Replace(addAppResource(cib))
}

const apt = "DEBIAN_FRONTEND=noninteractive apt-get --yes --no-install-recommends "

// swapPackages is the last step of docs/adopt.md, and the cleanup that follows it sooner or later.
const swapPackages = apt + "install " + holdfast.Repository + "/holdfast-commands_*.deb\n" + apt + `autoremove
test ! -e /usr/sbin/corosync-cpgtool
for agent in site/db pacemaker/ping heartbeat/IPaddr2; do test -x /usr/lib/ocf/resource.d/$agent; done
test -x /usr/sbin/fence_legacy
pcs config; pcs status; pcs cluster uidgid
dpkg --purge corosync pacemaker pacemaker-cli-utils
systemctl is-enabled holdfast`

// A host goes from the distribution's Pacemaker to Holdfast, and ends without either.
func TestLifecycle_FromPacemakerToUninstall(t *testing.T) {
	if os.Getenv("HOLDFAST_SYSTEMD") == "" {
		t.Skip("part of make systemd and make debian13")
	}
	x := start(t, 3, extra{before: customizeHost, cib: addSiteResources})
	t.Log(x.exec("n1", "sh", "-c", "cat /etc/debian_version; pacemakerd --version"))

	report := strings.Join(strings.Fields(x.exec("n1", "hcs", "cluster", "adopt", "--check")), " ")
	for _, want := range []string{
		"/etc/default/pacemaker on n1, n2, n3: resource, fence and alert agents keep SITE_GATEWAY",
		"pacemaker.service.d/site.conf on n3: ", "site-agent", "stay installed: pacemaker-resource-agents",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("the report lacks %q:\n%s", want, report)
		}
	}
	x.undisturbed("n1", "hcs", "--yes", "cluster", "adopt")
	for _, node := range x.Names() {
		x.undisturbed(node, "sh", "-ec", swapPackages)
	}
	x.undisturbed("n1", "crm_resource", "--wait", "--timeout=120")
	status := x.exec("n1", "crm_mon", "--output-as=xml", "--inactive")
	for _, sign := range []string{`<failure `, `failed="true"`, `active="false"`, `online="false"`} {
		if strings.Contains(status, sign) {
			x.Fatalf("the status after the swap has %s:\n%s", sign, status)
		}
	}
	x.rebootAndCheck(there, x.Names()...)
	x.exec("n1", "pcs", "config")

	x.client.pause()
	lost := x.appNode()
	others := slices.DeleteFunc(x.Names(), func(name string) bool { return name == lost })
	x.must(x.Node(lost).PowerOff())
	x.until("the lost node is fenced, and the service answers", func(ctx context.Context) (bool, error) {
		err := x.client.ask(ctx)
		return err == nil && x.fenced(lost), err
	})
	x.until("an alert agent got the variable", func(context.Context) (bool, error) {
		return slices.ContainsFunc(others, func(node string) bool {
			return strings.Contains(x.exec(node, "sh", "-c", "cat /tmp/alerts || true"), "fencing rack 1\n")
		}), nil
	})
	x.must(x.Node(lost).PowerOn(t.Context()))
	x.until(lost+" is back", func(ctx context.Context) (bool, error) { return x.sees(ctx, x.Node(lost), true) })

	x.exec("n1", "hcs", "cluster", "stop", "--all", "--yes")
	for _, node := range x.Names() {
		// The lab has holdfast-hello, and a mount on /var/lib/holdfast, which must be empty.
		left := x.exec(node, "sh", "-ec", apt+`purge holdfast-commands holdfast >/dev/null 2>&1
pidof corosyncd crmd fenced || true
find /etc /usr/sbin /usr/lib /usr/libexec /var/lib -iname '*holdfast*' -o -lname '*holdfast*' |
	grep -v -e ^/usr/sbin/holdfast-hello -e ^/var/lib/dpkg/ -e '^/var/lib/holdfast$' || true`)
		if left != "" {
			t.Errorf("the packages have left on %s:\n%s", node, left)
		}
	}
	for _, node := range others {
		if x.fenced(node) {
			t.Errorf("the healthy node %s was fenced", node)
		}
	}
}
