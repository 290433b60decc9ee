package cmanconf

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
)

const shop = `<?xml version="1.0"?>
<cluster name="shop" config_version="7">
  <cman two_node="1" expected_votes="1"/>
  <totem token="20000" rrp_mode="active" secauth="off" consensus="24000"/>
  <clusternodes>
    <clusternode name="alpha" nodeid="1">
      <altname name="alpha-2"/>
      <fence>
        <method name="card"><device name="ilo-a"/></method>
        <method name="power">
          <device name="pdu1" port="3" action="off"/>
          <device name="pdu2" port="3" action="off"/>
          <device name="pdu1" port="3" action="on"/>
          <device name="pdu2" port="3" action="on"/>
        </method>
      </fence>
    </clusternode>
    <clusternode name="beta" nodeid="2">
      <altname name="beta-2"/>
      <fence><method name="hand"><device name="human" nodename="beta"/></method></fence>
    </clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="ilo-a" agent="fence_ilo" ipaddr="10.0.0.11" login="admin" passwd="secret"/>
    <fencedevice name="pdu1" agent="fence_apc" ipaddr="10.0.0.21"/>
    <fencedevice name="pdu2" agent="fence_apc" ipaddr="10.0.0.22"/>
    <fencedevice name="human" agent="fence_manual"/>
  </fencedevices>
  <quorumd label="disk" votes="1"/>
  <rm>
    <failoverdomains>
      <failoverdomain name="mostly-alpha" ordered="1" restricted="0" nofailback="1">
        <failoverdomainnode name="alpha" priority="1"/>
        <failoverdomainnode name="beta" priority="2"/>
      </failoverdomain>
      <failoverdomain name="only-beta" restricted="1"><failoverdomainnode name="beta"/></failoverdomain>
    </failoverdomains>
    <resources>
      <ip address="10.0.0.100/24" monitor_link="on"/>
      <fs name="data" device="/dev/vg/data" mountpoint="/srv" fstype="ext4" fsid="77"/>
      <script name="httpd" file="/etc/init.d/httpd"/>
    </resources>
    <service name="web" domain="mostly-alpha" recovery="relocate" depend="service:files" depend_mode="hard">
      <script ref="httpd"/>
      <ip ref="10.0.0.100/24"/>
      <lvm name="vg" vg_name="vg"/>
    </service>
    <service name="files" domain="only-beta" autostart="0" exclusive="1">
      <fs ref="data"><nfsexport name="export"><nfsclient name="all" target="*" options="rw"/></nfsexport></fs>
      <tomcat-6 name="cat"/>
    </service>
  </rm>
</cluster>
`

func lookup(host string) ([]netip.Addr, error) {
	known := map[string]string{"alpha": "10.9.0.1", "beta": "10.9.0.2", "alpha-2": "10.10.0.1"}
	if known[host] == "" {
		return nil, errors.New("no such host")
	}
	return []netip.Addr{netip.MustParseAddr("127.0.1.1"), netip.MustParseAddr(known[host])}, nil
}

func TestConvert_MakesGroupsAndFenceDevices(t *testing.T) {
	r, err := Convert(Source{Name: "cluster.conf", Text: shop, Lookup: lookup})
	if err != nil {
		t.Fatal(err)
	}
	f, err := clusterfile.Parse("made", []byte(r.Membership))
	if err != nil {
		t.Fatalf("%v\n%s", err, r.Membership)
	}
	if n := f.Node("beta"); f.Cluster.Name != "shop" || f.Totem.Token.Seconds() != 20 || !strings.Contains(r.Membership, `link_mode = "active"`) || n == nil || n.Links[0].String() != "10.9.0.2" || n.Links[1].String() != "240.2.0.2" {
		t.Errorf("%s", r.Membership)
	}
	if problems := schema.Check(nil, r.CIB); len(problems) > 0 {
		t.Errorf("%v", problems)
	}
	conf := r.CIB.Child("configuration")
	var members []string
	for g := range conf.Child("resources").Tags("group") {
		for p := range g.Tags("primitive") {
			members = append(members, g.ID()+" "+p.ID())
		}
	}
	if d := cmp.Diff([]string{"web lvm-vg", "web ip-10.0.0.100-24", "web script-httpd", "files fs-data", "files nfsclient-all"}, members); d != "" {
		t.Errorf("what starts after what: %s", d)
	}
	text := conf.Compact()
	for _, want := range []string{
		`<primitive id="ilo-a-alpha" class="stonith" type="fence_ilo"`, `name="ip" value="10.0.0.11"`, `name="username" value="admin"`, `name="plug" value="3"`,
		`index="1" target="alpha" devices="ilo-a-alpha"`, `index="2" target="alpha" devices="pdu1-alpha,pdu2-alpha"`,
		`rsc="web" node="alpha" score="100000"`, `rsc="web" node="beta" score="99000"`, `rsc="files" node="alpha" score="-INFINITY"`, `rsc="files" node="beta" score="1000"`,
		`name="resource-stickiness" value="INFINITY"`, `name="migration-threshold" value="1"`, `name="target-role" value="Stopped"`,
		`first="files" then="web" kind="Mandatory"`, `name="cidr_netmask" value="24"`, `name="directory" value="/srv"`, `name="fsid" value="77"`, `class="lsb" type="httpd"`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is not in:\n%s", want, conf)
		}
	}
	if strings.Contains(text, "pcmk_reboot_action") {
		t.Error("off and on of a power switch are a reboot")
	}
}

func TestConvert_NamesWithItsLineWhatHasNoCounterpart(t *testing.T) {
	r, err := Convert(Source{Name: "cluster.conf", Text: shop, Lookup: lookup})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range r.Options {
		if o.Fate == corosyncconf.Left || o.Fate == corosyncconf.Missing {
			got = append(got, fmt.Sprintf("%s %s", o.Key, o.Value))
			if before, _, _ := strings.Cut(shop, "<"+strings.Split(o.Key, ".")[0]+" "); o.Line <= strings.Count(before, "\n") {
				t.Errorf("line of %+v", o)
			}
		}
	}
	for _, want := range []string{"clusternode beta", "device human", "quorumd disk", "service.exclusive 1", "tomcat-6 cat"} {
		if !slices.Contains(got, want) {
			t.Errorf("%s is not reported: %q", want, got)
		}
	}
}

func TestConvert_GivesTheReasonOfEachOptionOfTotem(t *testing.T) {
	r, err := Convert(Source{Name: "cluster.conf", Text: shop, Lookup: lookup})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, o := range r.Options {
		if strings.HasPrefix(o.Key, "totem.") {
			got[o.Key] = string(o.Fate) + ", " + o.Why
		}
	}
	want := map[string]string{"totem.token": "used, ", "totem.rrp_mode": "mapped, link_mode", "totem.consensus": "no meaning, it is derived from the token timeout",
		"totem.secauth": "no meaning, every packet is encrypted with AES-256-GCM"}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestConvert_NamesLineAndCause(t *testing.T) {
	for name, c := range map[string]struct{ old, new, want string }{
		"id":     {`nodeid="2"`, `nodeid="1"`, `cluster.conf:18: clusternode: 1 is already the nodeid of the clusternode in line 6`},
		"name":   {`name="shop"`, `name="my shop"`, `cluster.conf:2: cluster: invalid cluster name "my shop"`},
		"nodes":  {`clusternodes>`, `nodes>`, `cluster.conf:2: cluster: has no clusternode in clusternodes`},
		"syntax": {`</rm>`, ``, `cluster.conf: line `},
		"token":  {`token="20000"`, `token="soon"`, `cluster.conf:4: totem: token is "soon"`},
	} {
		_, err := Convert(Source{Name: "cluster.conf", Text: strings.ReplaceAll(shop, c.old, c.new), Lookup: lookup})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}
