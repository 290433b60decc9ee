package cmanconf

import (
	"fmt"
	"strings"
	"testing"
)

// converted also returns the report as text.
func converted(t *testing.T, text string) (r *Result, said string) {
	t.Helper()
	r, err := Convert(Source{Name: "cluster.conf", Text: text, Lookup: lookup})
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range r.Options {
		said += fmt.Sprintf("%d %s %s: %s, %s\n", o.Line, o.Key, o.Value, o.Fate, o.Why)
	}
	return r, said
}

// Whoever compares the file with the report finds every setting that the cluster will not have.
func TestConvert_SaysWhatBecameOfEverySetting(t *testing.T) {
	const text = `<cluster name="shop" config_version="1">
  <clusternodes><clusternode name="alpha" nodeid="1"/></clusternodes>
  <cman><multicast addr="239.1.2.3"/></cman>
  <fencedevices><fencedevice name="spare" agent="fence_apc"/></fencedevices>
  <rm log_level="7">
    <failoverdomains><failoverdomain name="old"/></failoverdomains>
    <resources>
      <ip address="10.0.0.100" monitor_link="1"/>
      <fs name="idle" device="/dev/sdb" mountpoint="/idle"/>
    </resources>
    <service name="web" domain="gone" nfslock="1" exclusive="0">
      <ip ref="10.0.0.100"/>
      <fs name="data" device="/dev/sda" mountpoint="/srv" self_fence="1" force_fsck="1" quick_status="1"><action name="status" interval="60"/></fs>
      <clusterfs name="shared" device="/dev/sdc" mountpoint="/shared"/>
    </service>
  </rm>
</cluster>
`
	r, said := converted(t, text)
	for _, want := range []string{
		"3 multicast 239.1.2.3: no meaning", "4 fencedevice spare: no meaning, nothing uses it", "5 rm.log_level 7: no meaning", "6 failoverdomain old: no meaning, nothing uses it",
		"8 ip.monitor_link 1: left out, the agent does not monitor the link", "9 fs idle: no meaning, nothing uses it",
		"11 service.domain gone: left out, no failoverdomain has this name, so the service may run on any node", "11 service.nfslock 1: left out",
		"13 fs.self_fence 1: no meaning", "13 fs.quick_status 1: left out, Holdfast has no such setting", "13 action status: left out, set intervals",
		"13 fs data: missing, the agent needs fstype", "14 clusterfs shared: left out, GFS needs a lock manager",
	} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in:\n%s", want, said)
		}
	}
	for _, not := range []string{"exclusive", "force_fsck", "8 ip 10.0.0.100: no meaning"} {
		if strings.Contains(said, not) {
			t.Errorf("%q is said, although it is off or has a counterpart:\n%s", not, said)
		}
	}
	if conf := r.CIB.Compact(); !strings.Contains(conf, `name="run_fsck" value="force"`) || strings.Contains(conf, "rsc_location") {
		t.Errorf("%s", conf)
	}
}

// fenced went on with the next method, and rgmanager with the next resource.
func TestConvert_GoesOnWhereAReferenceLeadsNowhere(t *testing.T) {
	text := strings.NewReplacer(`<device name="ilo-a"/>`, `<device name="ilo-x"/>`, `<script ref="httpd"/>`, `<script ref="nginx"/>`).Replace(shop)
	r, err := Convert(Source{Name: "cluster.conf", Text: text, Lookup: lookup})
	if err != nil {
		t.Fatal(err)
	}
	said := ""
	for _, o := range r.Options {
		said += fmt.Sprintf("%s %s: %s\n", o.Key, o.Value, o.Fate)
	}
	for _, want := range []string{"device ilo-x: left out", "script nginx: left out"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in:\n%s", want, said)
		}
	}
	if conf := r.CIB.Compact(); strings.Contains(conf, `type="httpd"`) || strings.Contains(conf, `id="ilo-a-alpha"`) || !strings.Contains(conf, `devices="pdu1-alpha,pdu2-alpha"`) {
		t.Errorf("%s", conf)
	}
}

func TestConvert_FindsTheAgentsOfApplications(t *testing.T) {
	const text = `<cluster name="shop" config_version="1">
  <clusternodes><clusternode name="alpha" nodeid="1"/></clusternodes>
  <rm>
    <resources><SAPInstance InstanceName="PRD_ASCS00_vip" DIR_PROFILE="/sapmnt/PRD/profile"/><SAPDatabase SID="PRD" DBTYPE="ORA"/></resources>
    <service name="erp">
      <SAPDatabase ref="PRD"/>
      <SAPInstance ref="PRD_ASCS00_vip"/>
      <orainstance name="ORCL" home="/u01/db" user="oracle" listeners="LISTENER"/>
      <oralistener name="LISTENER" home="/u01/db" user="oracle"/>
      <named name="dns" config_file="/etc/named.ha" shutdown_wait="5"/>
      <openldap name="dir" config_file="/etc/slapd.ha" url_list="ldap:///"/>
      <drbd name="data" resource="r0"/>
    </service>
  </rm>
</cluster>
`
	r, said := converted(t, text)
	conf := r.CIB.Compact()
	for _, want := range []string{
		`type="SAPDatabase"`, `name="SID" value="PRD"`, `name="DBTYPE" value="ORA"`, `type="SAPInstance"`, `name="InstanceName" value="PRD_ASCS00_vip"`, `name="DIR_PROFILE" value="/sapmnt/PRD/profile"`,
		`type="oracle"`, `name="sid" value="ORCL"`, `type="oralsnr"`, `name="listener" value="LISTENER"`,
		`type="named"`, `name="named_config" value="/etc/named.ha"`, `type="slapd"`, `name="config" value="/etc/slapd.ha"`, `name="services" value="ldap:///"`,
	} {
		if !strings.Contains(conf, want) {
			t.Errorf("%s is not in:\n%s", want, conf)
		}
	}
	for _, want := range []string{
		"8 orainstance.listeners LISTENER: left out, the agent starts no listener", "9 oralistener LISTENER: missing, the agent needs sid",
		"10 named.shutdown_wait 5: no meaning", "12 drbd data: left out, create a promotable clone",
	} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in:\n%s", want, said)
		}
	}
}

func TestConvert_FindsTheNodesOfAPageWithoutClusternodes(t *testing.T) {
	r, said := converted(t, `<cluster name="shop" config_version="1"><clusternode name="alpha" nodeid="1"/><clusternode name="beta" nodeid="2"/></cluster>`)
	if strings.Count(r.Membership, "[[node]]") != 2 || !strings.Contains(r.Membership, `name = "beta"`) || strings.Contains(said, "no meaning") {
		t.Error(r.Membership, said)
	}
}
