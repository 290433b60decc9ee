package revision

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func state(t *testing.T, sections string) State {
	t.Helper()
	doc, err := cibxml.Parse(`<cib epoch="3" admin_epoch="0" num_updates="0" update-user="anna" update-client="cibadmin"
		update-origin="n1"><configuration>` + sections + `</configuration></cib>`)
	if err != nil {
		t.Fatal(err)
	}
	return State{Doc: doc}
}

func resource(id string, nameValues ...string) string {
	text := fmt.Sprintf(`<primitive id="%s" class="ocf" provider="x" type="y"><instance_attributes id="%[1]s-p">`, id)
	for i := 0; i < len(nameValues); i += 2 {
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, nameValues[i], nameValues[i+1])
	}
	return text + `</instance_attributes></primitive>`
}

func resources(list ...string) string { return "<resources>" + strings.Join(list, "") + "</resources>" }

func noPrivate(*cibxml.Element) []string { return nil }

func TestDescribe_HidesSecretsButListsTheirChange(t *testing.T) {
	origin := Origin{Author: api.Author{User: "root", Node: "n2"},
		Args: []string{"hcs", "resource", "update", "db", "password=second", "pin=12", "dsn=pg://me:third@h",
			"vault=fourth"}}
	c := Commit{Request: RequestName("id", origin),
		Before: state(t, resources(resource("db", "password", "first"), resource("other"))),
		After: state(t, resources(
			resource("db", "password", "second", "pin", "12", "dsn", "pg://me:third@h", "vault", "fourth"),
			resource("other")))}
	c.After.File = `params = { vault = { file = "/etc/vault" } }`
	h := Describe(c, func(*cibxml.Element) []string { return []string{"pin"} })
	raw, _ := json.Marshal(h)
	for _, secret := range []string{"first", "second", "third", "fourth", "=12", `"12"`} {
		if strings.Contains(string(raw), secret) {
			t.Errorf("%s is in %s", secret, raw)
		}
	}
	r := h.Revision
	want := api.SettingChange{Key: "params.password", Old: "(secret)", New: "(secret)"}
	if len(r.Changes) != 1 || r.Changes[0].Settings[0] != want || r.User != "root" || r.Node != "n2" {
		t.Errorf("got %+v", r)
	}
}

func TestOrigin_OfAnOlderVersionComesFromTheCIB(t *testing.T) {
	c := Commit{Request: "ABCDEF", Before: state(t, resources()), After: state(t, resources(resource("a")))}
	want := api.Author{User: "anna", Node: "n1", NodeUncertain: true, Command: "cibadmin"}
	if got := Describe(c, noPrivate).Revision.Author; got != want {
		t.Errorf("got %+v", got)
	}
	c.Before, c.After.File = c.After, "[totem]\ntoken = 2000\n"
	if got := Describe(c, noPrivate).Revision; got.Author != (api.Author{}) ||
		Summary(got) != "cluster file: totem.token=2000" {
		t.Errorf("a change of the file alone has the author of the CIB's last change: %+v", got)
	}
}

func TestIsRecorded_AgentStateOnlyWhenAPersonEditsIt(t *testing.T) {
	with := func(master string) State {
		return state(t, `<crm_config><cluster_property_set id="holdfast-agent-state">
			<nvpair id="e" name="agent-state.crm_config.master" value="redis"/></cluster_property_set>
			<cluster_property_set id="r"><nvpair id="m" name="master" value="`+master+`"/></cluster_property_set>
			</crm_config>`)
	}
	for request, want := range map[string]bool{
		"OLDERVERSION": false,
		RequestName("id", Origin{Author: api.Author{Agent: "redis"}}): false,
		RequestName("id", Origin{Author: api.Author{User: "root"}}):   true,
	} {
		if got := (Commit{Request: request, Before: with("n1"), After: with("n2")}).IsRecorded(); got != want {
			t.Errorf("request %s: recorded is %v", request, got)
		}
	}
	if with("n1").Digest() != with("n2").Digest() {
		t.Error("a change of agent state would show as a gap")
	}
}

func TestLink_FindsGapsAndDiscardedBranches(t *testing.T) {
	// A revision is epoch, index, and the states before and after it. ? marks a gap before one, x a discarded one.
	for _, c := range []struct{ name, revisions, live, want string }{
		{"complete", "11ab 12bc", "12c", "2 1"},
		{"gap", "11ab 15cd", "15d", "5? 1"},
		{"newest missing", "11ab", "19z", "behind 1"},
		{"ahead of this node", "11ab 12bc", "11b", "1"},
		{"new epoch", "11ab 22bc", "22c", "2 1"},
		{"losing partition", "11ab 12bx 13xy 22bc", "22c", "2 3x 2x 1"},
		{"losing partition, no change since", "11ab 12bx", "25b", "2x 1"},
		{"restored disks", "11ab 12bx 12bc 13xy 14cd", "24d", "4 3x 2 2x 1"},
		{"later epoch that was lost", "11ab 12bc 23bx 24xy", "12c", "2 4x 3x 1"},
		{"undone by an evicted automatic change", "11ab 12bx 14bc*", "14c", "4? 2 1"},
	} {
		key := func(s string) Key { return Key{Epoch: uint64(s[0] - '0'), Index: uint64(s[1] - '0')} }
		var headers []Header
		for _, s := range strings.Fields(c.revisions) {
			headers = append(headers, Header{Key: key(s), Before: s[2:3], After: s[3:4]})
			headers[len(headers)-1].Revision.Cluster = strings.HasSuffix(s, "*")
		}
		linked, behind := Link(headers, key(c.live), c.live[2:])
		got := map[bool]string{true: "behind"}[behind]
		for _, h := range linked {
			got += fmt.Sprint(" ", h.Key.Index) + map[bool]string{true: "?"}[h.Revision.Gap] +
				map[bool]string{true: "x"}[h.Revision.Discarded]
		}
		if got = strings.TrimSpace(got); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestViewer_SeesNothingOfADeniedResource(t *testing.T) {
	acls := func(deny string) string {
		return `<crm_config><cluster_property_set id="o">
			<nvpair id="acl" name="enable-acl" value="true"/></cluster_property_set>
			</crm_config><acls><acl_role id="r"><acl_permission id="p" kind="read" xpath="//resources"/>` + deny +
			`</acl_role><acl_target id="bert"><role id="r"/></acl_target></acls>`
	}
	denying := acls(`<acl_permission id="d" kind="deny" reference="payroll"/>`)
	first := state(t, denying+resources(resource("web", "port", "80"), resource("payroll", "port", "1")))
	second := state(t, denying+resources(resource("web", "port", "80"), resource("payroll", "port", "2")))
	third := state(t, denying+resources(resource("web", "port", "81"), resource("payroll", "port", "2")))
	live := state(t, acls("")+resources(resource("web", "port", "82"))) // the rule was deleted with the resource
	v := Viewer{User: "bert", Live: live.Doc, File: func(string) string { return "" }}
	h := Header{Revision: api.Revision{Author: api.Author{Command: "typed"}}}
	if r, ok := v.Revision(h, first, second); ok {
		t.Errorf("a denied change is listed: %+v", r)
	}
	if r, ok := v.Revision(h, second, third); !ok || r.Command != "typed" ||
		Summary(r) != "resource web: params.port=81" {
		t.Errorf("a readable change: %+v", r)
	}
	if r, ok := v.Revision(h, third, live); !ok || r.Command != "" || Summary(r) != "resource web: params.port=82" {
		t.Errorf("a partly readable change: %+v", r)
	}
}
