package host

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/testtier"
)

const agentsCIB = `<cib><configuration><crm_config/><resources>
<template id="base" class="ocf" provider="site" type="pinned"/><primitive id="a" template="base"/>
<clone id="c"><primitive id="b" class="ocf" provider="pacemaker" type="ping"/></clone>
<primitive id="d" class="ocf" provider="site" type="pulled"/>
<primitive id="e" class="ocf" provider="pacemaker" type="o2cb"/>
<primitive id="f" class="stonith" type="external/sbd"/>
</resources><alerts><alert id="g" path="/usr/share/site/page"/></alerts></configuration></cib>`

// surveyFiles surveys a system with these files. It returns a line for each finding, which begins with its section.
func surveyFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	root := t.TempDir()
	for path, text := range files {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	doc, err := cibxml.Parse(agentsCIB)
	if err != nil {
		t.Fatal(err)
	}
	f := Survey(t.Context(), root, effective.NewUndated(doc))
	var out strings.Builder
	for i, section := range [][]survey.Finding{f.Same, f.Differs, f.ByHand} {
		for _, x := range section {
			fmt.Fprintf(&out, "%s %s: %s > %s\n", []string{"same", "differs", "manual"}[i], x.Subject, x.Text, x.Advice)
		}
	}
	return out.String()
}

// wantFindings demands exactly one finding for each pattern, and no others.
func wantFindings(t *testing.T, got string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + pattern).MatchString(got) {
			t.Errorf("no finding matches %q", pattern)
		}
	}
	if t.Failed() || strings.Count(got, "\n") != len(patterns) || strings.Contains(got, "hunter2") {
		t.Errorf("want %d findings without a password, got:\n%s", len(patterns), got)
	}
}

func TestSurvey_HasNoFindingsForDefaultFiles(t *testing.T) {
	wantFindings(t, surveyFiles(t, map[string]string{
		"/etc/default/pacemaker":  "# PCMK_debug=no\nVALGRIND_OPTS=\"-q\"\nPCMK_node_start_state=default\n",
		"/etc/sysconfig/corosync": "COROSYNC_OPTIONS=\"\"\n",
		"/etc/default/sbd":        "SBD_PACEMAKER=yes\n",

		"/lib/systemd/system/pacemaker.service":                      "[Unit]\nRequires=corosync.service\n",
		"/etc/systemd/system/corosync.service.requires/sbd.service":  "",
		"/run/systemd/system/nginx.service.d/50-pacemaker.conf":      "[Unit]\nBefore=pacemaker.service\n",
		"/etc/systemd/system/pacemaker.service.d/commented-out.conf": "[Service]\n#Nice=1\n",
	}))
}

func TestSurvey_NamesEveryVariable(t *testing.T) {
	wantFindings(t, surveyFiles(t, map[string]string{
		"/etc/sysconfig/pacemaker": "\ufeffTOKEN=hunter2\r\nexport https_proxy=hunter2\r\n" +
			"PCMK_node_start_state=\"standby\"\r\nPCMK_fail_fast=yes\r\nOCF_TRACE_RA=1\r\nBAD='hunter2\r\n",
		"/etc/default/corosync":       "OPTIONS=-r\n",
		"/etc/default/sbd":            "SBD_DEVICE=/dev/sdb\nSITE=hunter2\n",
		"/etc/corosync/uidgid.d/qpid": "",
	}),
		"same /etc/sysconfig/pacemaker: .* keep TOKEN >",
		"differs /etc/sysconfig/pacemaker: agents will get https_proxy;",
		"differs /etc/sysconfig/pacemaker: .* no effect on Holdfast: PCMK_fail_fast >",
		"differs /etc/sysconfig/pacemaker: .* not get OCF_TRACE_RA ",
		"manual /etc/sysconfig/pacemaker:3: PCMK_node_start_state=standby has no effect",
		"manual environment: /etc/sysconfig/pacemaker:6: invalid value of BAD",
		"differs /etc/default/corosync: .* sets OPTIONS >",
		"manual /etc/default/sbd: .* no longer get SITE from",
		"differs /etc/corosync/uidgid.d/qpid: ")
}

func TestSurvey_NamesOverridesAndDependentUnits(t *testing.T) {
	const etc = "/etc/systemd/system/"
	wantFindings(t, surveyFiles(t, map[string]string{
		etc + "pacemaker.service.d/site.conf": "[Unit]\r\nAfter=iscsi.service\r\n[Service]\r\n" +
			"Environment=\"A=x hunter2=y\" \\\r\n B=hunter2\r\nExecStartPre=/bin/login hunter2\r\n",
		etc + "corosync.service":                      "[Service]\nNice=-5\n",
		etc + "pacemaker.service.wants/agent.service": "",
		etc + "backup.service.d/order.conf":           "[Unit]\nRequires=network.target pacemaker.service\n",

		"/usr/lib/systemd/system/sbd.service.d/delay.conf": "[Service]\nTimeoutSec=200\n",
	}),
		"manual "+etc+"pacemaker.service.d/site.conf: .*: After=iscsi.service, Environment=A, Environment=B, "+
			"ExecStartPre > .*/etc/default/holdfast.*edit holdfast-crmd.service; delete",
		"manual "+etc+"corosync.service: .*: Nice > .*edit holdfast-corosyncd.service; delete",
		"manual "+etc+"pacemaker.service.wants/agent.service: .*add-wants holdfast-crmd.service agent.service",
		"manual "+etc+"backup.service.d/order.conf: .*: Requires=pacemaker.service >",
		"manual /usr/lib/systemd/system/sbd.service.d/delay.conf: .*TimeoutSec > .*edit holdfast-sbd.service$")
}

func TestSurvey_NamesWhatThePackageSwapWouldRemove(t *testing.T) {
	testtier.Full(t)
	if _, err := exec.LookPath("dpkg-query"); err != nil {
		t.Skip("dpkg-query is not installed")
	}
	const plugin = "/usr/lib/stonith/plugins/external/sbd"
	files := map[string]string{keptDir + plugin: ""}
	for _, p := range []struct{ name, depends, file, automatic string }{
		{"pacemaker", "corosync (>= 1.99)", ocfAgents + "/pacemaker/o2cb", "0"},
		{"sbd", "libc6", plugin, "0"},
		{"pacemaker-resource-agents", "procps", ocfAgents + "/pacemaker/ping", "1"},
		{"pinned", "pacemaker (= 2.1.5-1) | absent", ocfAgents + "/site/pinned", "0"},
		{"pulled", "pacemaker (>= 2.0), corosync", ocfAgents + "/site/pulled", "1"},
		{"pager", "pacemaker (<< 2) | pulled", "/usr/share/site/page", "0"},
	} {
		files["/var/lib/dpkg/status"] += fmt.Sprintf("Package: %s\nStatus: install ok installed\nVersion: 1\n"+
			"Architecture: all\nMaintainer: none\nDescription: none\nDepends: %s\n\n", p.name, p.depends)
		files["/var/lib/apt/extended_states"] += "Package: " + p.name + "\nAuto-Installed: " + p.automatic + "\n\n"
		files["/var/lib/dpkg/info/"+p.name+".list"], files[p.file] = p.file+"\n", ""
	}
	wantFindings(t, surveyFiles(t, files),
		"same packages: .* dependencies of pager, pulled >",
		"same packages: .* stay installed: pacemaker-resource-agents, pager >",
		"same "+plugin+": Holdfast keeps",
		"manual package pinned: .* depends on pacemaker = 2.1.5-1 >",
		"manual "+ocfAgents+"/site/pinned: .* remove its package pinned",
		"manual "+ocfAgents+"/pacemaker/o2cb: .* remove its package pacemaker",
		"manual "+ocfAgents+"/site/pulled: .* > apt-mark manual pulled")
}

// The survey predicts what the packages do, so both must have the same lists.
func TestSurvey_AgreesWithThePackages(t *testing.T) {
	find := func(file, pattern string) [][]string {
		text, err := os.ReadFile("../../../../conf/packages/" + file)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
	}
	provides := map[string]string{}
	for _, m := range find("holdfast-commands.yaml", `(?m)^ +- ([a-z-]+) \(?= ([\d.]+)\)?$`) {
		provides[m[1]] = m[2]
	}
	if fmt.Sprint(provides) != fmt.Sprint(provided) {
		t.Errorf("holdfast-commands provides %v, want %v", provides, provided)
	}
	var patterns []string
	for _, m := range find("apt.conf", `"\^(.*)\$";`) {
		patterns = append(patterns, m[1])
	}
	if got := "^(" + strings.Join(patterns, "|") + ")$"; got != protected.String() {
		t.Errorf("apt protects %s, want %s", got, protected)
	}
}

func TestMerge_NamesTheNodesOfAFindingOnce(t *testing.T) {
	shared, single := survey.Finding{Subject: "a", Text: "x"}, survey.Finding{Subject: "a", Text: "y"}
	var r survey.Report
	Merge(&r, map[string]Findings{
		"n2": {ByHand: []survey.Finding{single, shared}}, "n1": {ByHand: []survey.Finding{shared}}, "n3": {},
	})
	if got := fmt.Sprint(r.ByHand); got != "[{a on n1, n2 x } {a on n2 y }]" {
		t.Error(got)
	}
}
