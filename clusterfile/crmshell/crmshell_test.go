package crmshell

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// shown is a configuration with every kind of object, as crmsh shows it.
const shown = `node 1: alpha \
	attributes rack=1 standby=off
node 2: beta \
	utilization memory=4000
primitive db ocf:linbit:drbd \
	params drbd_resource=r0 \
	op monitor role=Master interval=10s \
	op monitor role=Slave interval=20s
primitive fence-a stonith:fence_ipmilan \
	params ip=10.0.0.11 username=admin password="a \"b\" c" pcmk_host_list=alpha \
	op monitor interval=60s
primitive fence-b stonith:fence_ipmilan \
	params ip=10.0.0.12 pcmk_host_list=beta
# the address of the shop
primitive vip IPaddr2 \
	params ip=10.0.0.100 cidr_netmask=24 \
	meta target-role=Started \
	op monitor interval=10s timeout=20s OCF_CHECK_LEVEL=10 \
	op start timeout=30s interval=0
primitive web systemd:nginx
primitive ping ocf:pacemaker:ping \
	params host_list="10.0.0.254 10.0.0.253"
group shop vip web \
	meta resource-stickiness=100
ms ms-db db \
	meta notify=true
clone c-ping ping
tag all vip web
colocation c1 inf: shop ms-db:Master
colocation c2 100: ( vip web ) ms-db
location cli-ban-shop-on-beta shop role=Started -inf: beta
location l1 shop \
	rule 50: #uname eq alpha and ping gt 0 \
	rule -inf: not_defined ping or ping number:lte 0
location l2 c-ping \
	rule $id=l2-rule date in start=2026-01-01 end=2026-02-01 or date spec hours=9-16 weekdays=1-5
location l3 { vip web } resource-discovery=never 10: alpha
order o1 Mandatory: ms-db:promote shop:start symmetrical=false
order o2 Optional: ms-db [ vip web ]
rsc_ticket t1 ticketA: ms-db:Master loss-policy=demote
fencing_topology \
	alpha: fence-a fence-b \
	beta: fence-b
property cib-bootstrap-options: \
	stonith-enabled=true \
	cluster-name=shop
rsc_defaults rsc-options: \
	migration-threshold=3
op_defaults op-options: \
	timeout=60s
role operator \
	write meta:vip:target-role \
	read xpath:"/cib"
acl_target carol \
	operator
alert mail "/usr/share/mail.sh" \
	attributes level=1 \
	select fencing nodes \
	to admin@example.org
`

func TestParse_ReadsWhatCrmshShows(t *testing.T) {
	doc, err := Parse("crm.txt", shown)
	if err != nil {
		t.Fatal(err)
	}
	conf := doc.Child("configuration")
	for _, want := range []string{
		`<node id="1" uname="alpha"><instance_attributes id="nodes-1-instance_attributes"><nvpair id="nodes-1-instance_attributes-rack" name="rack" value="1"/>`,
		`<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">`,
		`name="password" value="a &quot;b&quot; c"/>`,
		`<op id="vip-monitor-10s" name="monitor" interval="10s" timeout="20s"><instance_attributes id="vip-monitor-10s-instance_attributes">`,
		`name="OCF_CHECK_LEVEL" value="10"/>`,
		`<primitive id="web" class="systemd" type="nginx"/>`,
		`name="host_list" value="10.0.0.254 10.0.0.253"/>`,
		`<rsc_colocation id="c1" score="INFINITY" rsc="shop" with-rsc="ms-db" with-rsc-role="Master"/>`,
		`<rsc_colocation id="c2" score="100"><resource_set id="c2-set" sequential="false"><resource_ref id="vip"/><resource_ref id="web"/></resource_set><resource_set id="c2-set-1"><resource_ref id="ms-db"/></resource_set>`,
		`<rsc_location id="cli-ban-shop-on-beta" rsc="shop" role="Started" score="-INFINITY" node="beta"/>`,
		`score="50"><expression id="l1-rule-expr" attribute="#uname" operation="eq" value="alpha"/><expression id="l1-rule-expr-1" attribute="ping" operation="gt" value="0"/></rule>`,
		`operation="lte" type="number" value="0"/>`,
		`<date_spec id="l2-rule-expr-1-datespec" hours="9-16" weekdays="1-5"/>`,
		`<rsc_location id="l3" resource-discovery="never" score="10" node="alpha"><resource_set id="l3-set"><resource_ref id="vip"/><resource_ref id="web"/></resource_set>`,
		`<rsc_order id="o1" kind="Mandatory" first="ms-db" first-action="promote" then="shop" then-action="start" symmetrical="false"/>`,
		`<resource_set id="o2-set-1" sequential="false" require-all="false"><resource_ref id="vip"/>`,
		`<rsc_ticket id="t1" ticket="ticketA" loss-policy="demote" rsc="ms-db" rsc-role="Master"/>`,
		`<fencing-level id="fencing-1" index="2" target="alpha" devices="fence-b"/><fencing-level id="fencing-2" index="1" target="beta" devices="fence-b"/>`,
		`<acl_permission id="operator-write" kind="write" xpath="//primitive[@id=&apos;vip&apos;]/meta_attributes/nvpair[@name=&apos;target-role&apos;]"/>`,
		`<acl_target id="carol"><role id="operator"/></acl_target>`,
		`<select><select_fencing/><select_nodes/></select><recipient id="mail-recipient" value="admin@example.org"/>`,
	} {
		if text := conf.Format(cibxml.Style{Entities: true}); !strings.Contains(text, want) {
			t.Errorf("%s is not in:\n%s", want, conf)
		}
	}
	var top []string
	for e := range conf.Child("resources").Tags() {
		top = append(top, e.Name+" "+e.ID())
	}
	if d := cmp.Diff([]string{"primitive fence-a", "primitive fence-b", "group shop", "master ms-db", "clone c-ping"}, top); d != "" {
		t.Errorf("not in the order in which crmsh makes them, and the scheduler places them: %s", d)
	}
	if _, err := Parse("crm.txt", strings.ReplaceAll(shown, "primitive", "\x1b[32;1mprimitive\x1b[0m")); err != nil {
		t.Errorf("with colours: %v", err)
	}
	if !Like(shown) || Like("totem {\n version: 2\n}\n") || Like("[cluster]\nname = \"a\"\n") || Like("") {
		t.Error("crmsh's text is not told from other files")
	}
}

func TestParse_NamesLineAndCause(t *testing.T) {
	for text, want := range map[string]string{
		"node a\nprimitive x\n":                                                       "crm.txt:2: primitive x: must be: primitive ID AGENT",
		"node a\n\ngroup g \\\n x\n":                                                  "crm.txt:3: group g: x is not a resource",
		"primitive x Dummy params a=\"b\n":                                            "crm.txt:1: unclosed quote",
		"primitive x Dummy\nlocation l x a\n":                                         "crm.txt:2: location l: needs SCORE: NODE",
		"primitive x Dummy\nlocation l x high: a\n":                                   "crm.txt:2: location l: \"high:\" is not a score",
		"primitive x Dummy\nlocation l x rule 5: a is b\n":                            "crm.txt:2: location l: rule",
		"primitive x Dummy\norder o x\n":                                              "crm.txt:2: order o: must name at least two resources",
		"primitive x Dummy\ncolocation c inf: ( x x\n":                                "crm.txt:2: colocation c: \"(\" is not closed",
		"primitive x Dummy\norder o Mandatory: x gone\n":                              "crm.txt:2: <rsc_order id=\"o\">: attribute then refers to \"gone\"",
		"bundle b docker image=x\n":                                                   "crm.txt:1: bundle b: cannot be imported from this text; import the CIB instead",
		"node a\nproperty $id=a \\\n stonith-enabled=no \\\nrsc_defaults $id=b x=1\n": "crm.txt:2: property: \"rsc_defaults\" begins another object; the line before it must not end",
		"node a\n<primitive id=\"x\"/>\n":                                             "crm.txt:2: <primitive: is XML; import only the output of crm configure show xml",
		"node a\nprimitive x Dummy params fake=\"a\"property cib-bootstrap-options: \\\n stonith-enabled=true\n": "crm.txt:2: primitive x: \"cib-bootstrap-options:\" is not NAME=VALUE",
		"nodes a\n": "crm.txt:1: nodes a: crmsh has no such object",
		"crm configure node a\ncrm configure primitive x Dummy params fake='$1' state=\"$DIR/x\"\n": "crm.txt:2: $DIR is a script variable",
		"crm configure node a\nDIR=/tmp\n": "crm.txt:2: dir=/tmp: crmsh has no such object",
		"role r read params\n":             "crm.txt:1: role r: \"params\" is not supported",
	} {
		if _, err := Parse("crm.txt", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// A blank line that came into the text, or a backslash that got lost, takes nothing from an object.
func TestParse_JoinsWhatBelongsTogether(t *testing.T) {
	doc, err := Parse("crm.txt", "node $id=\"1\" a\n  attributes standby=\"off\"\nprimitive x Dummy \\\n\n\tparams fake=1\n\top monitor \\\n interval=10s\nprimitive y Dummy\n")
	if err != nil {
		t.Fatal(err)
	}
	text := doc.Child("configuration").Compact()
	for _, want := range []string{`<node id="1" uname="a"><instance_attributes`, `name="standby" value="off"`, `name="fake" value="1"`, `<op id="x-monitor-10s"`, `<primitive id="y"`} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is not in:\n%s", want, text)
		}
	}
}

// crmsh takes pairs before any keyword for parameters, and brackets need no blank.
func TestParse_TakesWhatPeopleTypeLessOf(t *testing.T) {
	doc, err := Parse("crm.txt", "node a site=north\nprimitive x azure-lb port=62500 op monitor interval=10s\nprimitive y Dummy description=\"a y\" fake=1 \\\n meta priority=5\n"+
		"clone cx x interleave=true\ngroup g y fake=2\nprimitive z Dummy\nprimitive fa stonith:null hostlist=a\nfencing-topology a: fa\norder o mandatory: cx (y z)\ncolocation c advisory: y z\n")
	if err != nil {
		t.Fatal(err)
	}
	text := doc.Child("configuration").Compact()
	for _, want := range []string{
		`<instance_attributes id="nodes-a-instance_attributes"><nvpair id="nodes-a-instance_attributes-site" name="site" value="north"/>`,
		`<nvpair id="x-instance_attributes-port" name="port" value="62500"/></instance_attributes><operations>`,
		`type="Dummy" description="a y"><instance_attributes id="y-instance_attributes"><nvpair id="y-instance_attributes-fake" name="fake" value="1"/>`,
		`<clone id="cx"><instance_attributes id="cx-instance_attributes"><nvpair id="cx-instance_attributes-interleave"`,
		`<group id="g"><instance_attributes id="g-instance_attributes"><nvpair id="g-instance_attributes-fake" name="fake" value="2"/>`,
		`target="a" devices="fa"/>`,
		`kind="Mandatory"><resource_set id="o-set"><resource_ref id="cx"/></resource_set><resource_set id="o-set-1" sequential="false"><resource_ref id="y"/><resource_ref id="z"/></resource_set>`,
		`<rsc_colocation id="c" score="0" rsc="y"`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is not in:\n%s", want, text)
		}
	}
}

func TestParse_KnowsTheShortcutsOfRoles(t *testing.T) {
	for word, want := range map[string]string{
		"meta:web":                  "//primitive[@id='web']/meta_attributes",
		"params:web:ip":             "//primitive[@id='web']/instance_attributes/nvpair[@name='ip']",
		"utilization:web":           "//primitive[@id='web']/utilization",
		"location:web":              "//rsc_location[@id='cli-prefer-web' and @rsc='web']",
		"property:maintenance-mode": "//crm_config/cluster_property_set/nvpair[@name='maintenance-mode']",
		"nodeattr:standby":          "//nodes/node/instance_attributes/nvpair[@name='standby']",
		"node:a":                    "//nodes/node[@uname='a']",
		"node":                      "//nodes/node",
		"status":                    "/cib/status",
	} {
		doc, err := Parse("crm.txt", "node a\nprimitive web Dummy\nrole operator write "+word+"\n")
		if err != nil {
			t.Errorf("%s: %v", word, err)
			continue
		}
		p := doc.Child("configuration").Child("acls").Child("acl_role").Child("acl_permission")
		if p.Get("xpath") != want || p.Get("kind") != "write" {
			t.Errorf("%s: %s", word, p)
		}
	}
}

func TestParse_ReadsWhatIsCopiedFromTerminalsScriptsAndWebPages(t *testing.T) {
	const want = `<primitive id="x" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="x-instance_attributes">` +
		`<nvpair id="x-instance_attributes-fake" name="fake" value="a b"/></instance_attributes><operations id="x-ops"><op id="x-monitor-10s" name="monitor" interval="10s"/></operations></primitive>`
	for name, text := range map[string]string{
		"shown on a SUSE":        "n1:~ # crm configure show\nnode 1: a\nprimitive x Dummy params fake=\"a b\" operations $id=x-ops op monitor interval=10s\nn1:~ #\n",
		"shown in a session":     "[root@n1 ~]# crm configure show\nnode 1: a\nprimitive x Dummy \\\n\tparams fake=\"a b\" \\\n\toperations $id=x-ops \\\n\top monitor interval=10s\ncrm(live)configure# verify\nWARNING: x: default timeout 20s for start is smaller than the advised 30s\ncrm(live)configure# \n",
		"typed in a session":     "crm(live)# configure\ncrm(live)configure# node 1: a\ncrm(live/a)configure# primitive x Dummy \\\n   > params fake='a b' \\\n   > operations $id=x-ops op monitor interval=10s\ncrm(live)configure# commit\ncrm(live)configure# exit\nbye\n",
		"a script":               "#!/bin/sh\ncrm configure node 1: a\nsudo crm -F configure primitive x ocf:heartbeat:Dummy \\\n  params fake=\"a b\" operations \\$id=\"x-ops\" op monitor interval=10s\ncrm configure commit\n",
		"a web page":             "node 1: a\nprimitive x Dummy \\\n\u00a0 params\u00a0fake=\u201ca b\u201d \\\n\u00a0 operations $id=\u201dx-ops\u201d op monitor interval=10s\n",
		"remarks of a blog":      "node 1: a\nprimitive x Dummy \\ // a test\n params \\  //of nothing\n fake='a b' \\\n operations $id=x-ops op monitor interval=10s\n",
		"wrapped by a mailer":    "node 1: a\nprimitive x Dummy params\nfake=\"a b\" operations $id=x-ops op monitor\ninterval=10s\n",
		"a mail":                 "> node 1: a\n> primitive x Dummy \\\n>   params fake='a b' \\\n>   operations $id=x-ops op monitor interval=10s\n",
		"a wiki":                 "```\nnode 1: a # the first\nprimitive x Dummy \\   # a test\n# of nothing\n  params fake='a b' \\\n operations $id=x-ops op monitor interval=10s\n```\n",
		"an old Mac":             "node 1: a\rprimitive x Dummy params fake='a b' \\\r operations $id=x-ops op monitor interval=10s\r",
		"a here-document's \\\\": "node 1: a\nprimitive x Dummy params fake='a b' \\\\\n operations $id=x-ops op monitor interval=10s\n",
	} {
		if !Like(text) {
			t.Errorf("%s: not recognised", name)
		}
		doc, err := Parse("crm.txt", text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := doc.Child("configuration").Child("resources").Compact(); got != "<resources>"+want+"</resources>" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// An old option is none of the problems of a text that is wrong elsewhere.
func TestParse_NamesOnlyWhatIsWrong(t *testing.T) {
	_, err := Parse("crm.txt", "node a\nprimitive x Dummy\nprimitive y Dummy\ncolocation c INFUNTY: x y\nproperty cluster-infrastructure=cman expected-quorum-votes=2\n")
	if err == nil || strings.Count(err.Error(), "crm.txt:") != 1 || !strings.Contains(err.Error(), "crm.txt:4: <rsc_colocation id=\"c\">: attribute score is \"INFUNTY\"") {
		t.Errorf("%v", err)
	}
}

func TestParse_TheLastWordOnAnOptionCounts(t *testing.T) {
	doc, err := Parse("crm.txt", "node a\nproperty stonith-enabled=false\nproperty no-quorum-policy=ignore\nproperty stonith-enabled=true\n")
	if err != nil {
		t.Fatal(err)
	}
	conf := doc.Child("configuration").Child("crm_config")
	if text := conf.Compact(); strings.Count(text, "<cluster_property_set") != 1 || strings.Count(text, "<nvpair") != 2 || !strings.Contains(text, `name="stonith-enabled" value="true"`) {
		t.Errorf("%s", text)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(shown)
	f.Add("xml <primitive id=\"a\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>\nprimitive b @t params rule date in start=1 2: x=1\n")
	f.Fuzz(func(t *testing.T, text string) {
		Like(text)
		if doc, err := Parse("x", text); err == nil && doc.Child("configuration") == nil {
			t.Error("a CIB without a configuration")
		}
	})
}

func TestParse_TypographyInQuotesIsText(t *testing.T) {
	doc, err := Parse("x.crm", "node 1: a\nprimitive x Dummy params fake=\"the \\\"new\\\" \u201ehost\u201c isn\u2019t\u00a0up\"\n")
	if err != nil {
		t.Fatal(err)
	}
	found := false
	doc.Walk(func(e *cibxml.Element) bool {
		found = found || e.Get("value") == "the \"new\" \u201ehost\u201c isn\u2019t\u00a0up"
		return true
	})
	if !found {
		t.Errorf("the text was changed: %s", doc)
	}
}
