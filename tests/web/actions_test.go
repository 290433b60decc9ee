package web

import (
	"context"
	"strings"
)

// checkCommands sends what no button does.
func (w *world) checkCommands() {
	admin := w.sh("hcs web token")
	command := func(line string) string {
		return `{"verb":"command","args":["` + strings.ReplaceAll(line, " ", `","`) + `"]}`
	}
	for _, line := range []string{"cluster destroy", "resource update app --cib=/tmp/x", "stonith confirm",
		"resource update app password=(secret)"} {
		w.want(400, admin, "POST /api/v1/actions", command(line))
	}
	w.want(404, admin, "POST /api/v1/plan", command("stonith confirm n9"))
	w.want(200, admin, "POST /api/v1/plan", command("resource cleanup app --node n2"))
	// request fails for a response that has the password in it.
	secret := command("resource update broken password=" + password + "-2")
	w.want(200, admin, "POST /api/v1/plan", secret)
	w.want(200, admin, "POST /api/v1/actions", secret)
	if got := w.sh("crm_resource -r broken -g password"); got != password+"-2" {
		w.T.Errorf("the password is %q", got)
	}
}

// brokenAgent cannot start, and puts markup into its exit reason.
const brokenAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="broken"><parameters><parameter name="note"/>
	<parameter name="password"/></parameters><actions/></resource-agent>' ;;
start) echo 'ocf-exit-reason:<marquee>reason' >&2; exit 1 ;;
monitor) exit 7 ;;
esac
`

// checkMarkup requires each text to appear escaped. request fails for any response that has it unescaped.
func (w *world) checkMarkup() {
	admin := w.sh("hcs web token")
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/broken", []byte(brokenAgent), 0o755))
	}
	w.sh(`cibadmin -C -o resources -X '<primitive id="broken" class="ocf" provider="lab" type="broken"
			description="&lt;marquee>description"><instance_attributes id="broken-params">
			<nvpair id="broken-note" name="note" value="&lt;marquee>parameter"/></instance_attributes></primitive>'
		crm_attribute -N n2 -n site -v '<marquee>site'; crm_attribute -N n2 -i odd -n '<marquee>name' -v 1`)
	w.Until("the failure", func(context.Context) (bool, error) {
		return strings.Contains(w.sh("cibadmin -Q -o status"), "marquee"), nil
	})
	w.Idle()
	for _, x := range [][2]string{{"/", "site"}, {"/", "reason"}, {"/resources", "reason"}, {"/explain/n2", "name"},
		{"/explain/broken", "description"}, {"/explain/broken", "parameter"}, {"/config", "site"}} {
		w.Until(x[1]+" as text in "+x[0], func(context.Context) (bool, error) {
			_, page := w.request(admin, "GET "+x[0], "")
			return strings.Contains(page, "&lt;marquee&gt;"+x[1]), nil
		})
	}
	if page := w.want(404, admin, "GET /explain/%3Cmarquee%3Eid", ""); !strings.Contains(page, "&lt;marquee&gt;id") {
		w.T.Errorf("the unknown id is not shown as text: %s", page)
	}
	w.sh("hcs resource disable broken")
	w.Idle()

	// The CIB refuses such ids, but a bundle can contain them.
	if _, err := w.n1.Exec(w.Ctx, "cibadmin", "-C", "-o", "resources", "-X",
		`<primitive id="&lt;marquee>id" class="ocf" provider="lab" type="journal"/>`); err == nil {
		w.T.Error("the CIB accepted markup in an id")
	}
	w.sh(`mkdir -p /tmp/ids/holdfast; cd /tmp/ids; echo {} >holdfast/status.json
		cibadmin -Q | sed 's/"queue/"\&lt;marquee>queue/g; s/"n3"/"\&lt;marquee>n3"/g' >holdfast/cib.xml
		tar czf /tmp/bundle.tar.gz holdfast`)
	laptop := w.openBundle()
	for _, x := range [][2]string{{"/", "n3"}, {"/resources", "queue"}} {
		if page := laptop.want(200, "", "GET "+x[0], ""); !strings.Contains(page, "&lt;marquee&gt;"+x[1]) {
			w.T.Errorf("%s does not show the id %s as text: %s", x[0], x[1], page)
		}
	}
}
