package web

import (
	"context"
	"strings"
)

// perform runs an action and waits until the cluster shows its effect.
func (w *world) perform(token, action string, isDone func(running map[string]string) bool) {
	w.T.Helper()
	w.want(200, token, "POST /api/v1/actions", action)
	w.Until(action, func(ctx context.Context) (bool, error) { return isDone(w.Running(ctx)), nil })
	w.Idle()
}

func (w *world) checkActions() {
	admin, node := w.sh("hcs web token"), w.Running(w.Ctx)["queue"]
	runs := func(at map[string]string) bool { return at["queue"] != "" }
	w.perform(admin, `{"verb":"standby","node":"`+node+`"}`,
		func(at map[string]string) bool { return runs(at) && at["queue"] != node })
	w.perform(admin, `{"verb":"unstandby","node":"`+node+`"}`, func(map[string]string) bool {
		return strings.Contains(w.sh("crm_standby -G -N "+node), "value=off")
	})
	w.perform(admin, `{"verb":"disable","resource":"queue"}`, func(at map[string]string) bool { return !runs(at) })
	w.perform(admin, `{"verb":"enable","resource":"queue"}`, runs)
}

// brokenAgent cannot start, and puts markup into its exit reason.
const brokenAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="broken"><parameters/><actions/></resource-agent>' ;;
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
	w.perform(admin, `{"verb":"cleanup","resource":"broken"}`, func(map[string]string) bool {
		return !strings.Contains(w.sh("cibadmin -Q -o status"), "fail-count-broken")
	})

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
