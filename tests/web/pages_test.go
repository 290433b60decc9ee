package web

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

func (w *world) checkBrowser(b *browser) {
	w.want(401, "", "POST /login", `{"secret":"`+w.logIn(b)+`"}`)
	if *update { // the forecast appears when the cluster has settled
		b.await(`.node a[href^="/what-if"]`)
	}
	b.inspect("overview")

	w.Idle()
	target := "n3"
	if w.Running(w.Ctx)["app"] == target {
		target = "n2"
	}
	b.open(w.url + "/explain/app")
	b.run(`document.querySelector("#target").value = "` + target + `"`)
	b.plan("[data-verb=move]")
	b.inspect("move")
	b.runPlan()
	if got := w.Running(w.Ctx)["app"]; got != target {
		w.T.Fatalf("app runs on %s", got)
	}
	if !*update {
		w.sh("hcs resource ban app n1")
		b.awaitText("main", "app cannot run on n1")
		b.checkSentences()
		b.inspect("explain")
	}
	for _, page := range []string{"resources", "what-if", "config"} {
		b.open(w.url + "/" + page)
		b.await("#live.good")
		b.inspect(page)
	}
	w.checkApplyAndRollback(b)
	if !*update {
		w.clickActions(b)
		w.sh("hcs resource move app " + target + " || true") // it may be there
		w.Idle()
	}
	b.open(w.url + "/config")
	b.run(`document.querySelector("#file").value += "# unsaved"`)
	b.run(`(history.replaceState(null, "", "/explain/missing"), loading = null, refresh())`)
	if b.run(`document.querySelector("#file")?.value.endsWith("# unsaved")`) != "true" {
		w.T.Error("an error page replaced the unsaved edits")
	}

	b.open(w.url)
	b.await("#live.good")
	lost := `[data-node=` + target + `]:not([data-state=online])`
	b.run("new MutationObserver(() => { if (document.querySelector(`" + lost + "`)) window.seen ??= Date.now() })" +
		".observe(document.body, {subtree: true, attributes: true, childList: true})")
	w.Must(w.Node(target).PowerOff())
	b.await(lost)
	seen, err := strconv.ParseInt(b.run("window.seen"), 10, 64)
	w.Must(err)
	view, err := holdfast.View(w.Ctx, w.n1)
	w.Must(err)
	w.T.Logf("the page showed the loss %d ms after the new view", seen-view.At)
	b.run(`document.querySelector("#theme").click()`)
	b.await(`a[data-kind=node-lost]`)
	b.open(b.run(`document.querySelector("a[data-kind=node-lost]").href`))
	b.await(".timeline .chart path")
	if *update { // the vitals are read again when the cluster has settled
		b.awaitTrue(`/peak 100 %/.test(document.querySelector(".timeline").textContent)`)
	}
	b.awaitText("main", "Decisions")
	b.checkSentences()
	b.inspect("incident")
	b.checkChart()
	b.checkPhone(w.url, "/", "/resources", "/explain/app", "/explain/n1", "/incidents", b.run("location.pathname"),
		"/alarms", "/fencing", "/what-if", "/config")
	w.checkBundle()

	description := w.want(200, w.sh("hcs web token"), "GET /api/v1/openapi.json", "")
	b.open(w.url + "/explain/n1")
	b.plan("[data-verb=fence]")
	b.awaitText(".interruption", "n1 serves this page")
	b.await("#elsewhere:not([hidden]) a")
	b.inspect("fence")
	b.click("#run")
	b.await(`#stale:not([hidden]) a[href^=https]`)
	w.Until("n1 is off", func(context.Context) (bool, error) { return !w.n1.Powered(), nil })
	if !*update {
		w.checkAllClicked(b, description)
	}
}

func (b *browser) checkSentences() {
	b.x.T.Helper()
	if text := b.run(`$("main").innerText`); strings.Contains(text, "INFINITY") {
		b.x.T.Errorf("the page has a raw score:\n%s", text)
	}
}

// checkChart moves the mouse along the chart of the memory, until it meets a sample.
func (b *browser) checkChart() {
	b.awaitText(".axis:has(+ [aria-label^=Memory])", "100 %50 %0 %")
	value, step := regexp.MustCompile(`^\d\d:\d\d:\d\d\nn1: [\d.]+ %\n`), 0
	b.until("a value under the mouse", func(context.Context) (bool, error) {
		var x, y, width float64
		_, err := fmt.Sscan(b.run(`((box) => [box.x, box.y + 20, box.width].join(" "))(
			$(".chart[aria-label^=Memory]").getBoundingClientRect())`), &x, &y, &width)
		step++
		x += width * float64(step%9+1) / 10
		b.x.Must(errors.Join(err, chromedp.Do(b.ctx, chromedp.MouseEvent("mouseMoved", x, y))))
		text := b.run(`$("#tip").hidden ? "" : $("#tip").innerText`)
		return value.MatchString(text), errors.New(text)
	})
	b.savePicture("hover")
}

// checkApplyAndRollback starts on the configuration page. Neither plan has a warning.
func (w *world) checkApplyAndRollback(b *browser) {
	perform := func(verb string, wantExtra bool) {
		output := b.perform("[data-verb=" + verb + "]")
		if strings.Contains(w.sh("cibadmin -Q -o resources"), `id="extra"`) != wantExtra {
			w.T.Fatalf("%s: %s", verb, output)
		}
	}
	before := b.run(`document.querySelector(".history a").href`)
	b.run(`document.querySelector("#file").value +=
		'\n[[resource]]\nid = "extra"\nagent = "ocf:pacemaker:Dummy"\nmeta = { target-role = "Stopped" }\n'`)
	perform("apply", true)
	b.open(before)
	perform("rollback", false)
}
