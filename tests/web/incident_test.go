package web

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// oldSocket is the address at which the fence device is configured, and which stops working.
const oldSocket = "/tmp/old-pdu"

func TestIncident_IsResolvedInTheBrowserAfterTheServingNodeIsLost(t *testing.T) {
	chromium := findChromium(t)
	w := startWorld(t, 3, "ln -sf "+power.Socket+" "+oldSocket+"\n")
	w.apply(strings.Replace(resources, "{ pcmk_host_list", `{ socket = "`+oldSocket+`", pcmk_host_list`, 1))
	w.sh("hcs resource move app n1; hcs resource clear app")
	w.Idle()
	n2, n3, token := w.on("n2"), w.on("n3"), w.sh("hcs web token")
	w.awaitLoginExchange()
	n2.want(200, token, "GET /api/v1/overview", "")

	// The browser does not reach n2 during the login, so only the page's ticket can take it there.
	b := startBrowser(w.Trial, chromium)
	b.block(n2.url)
	link := w.logIn(b)
	session, _, _ := strings.Cut(b.run(`$(".peers a").dataset.ticket`), ".")
	secrets := []string{token, link, session + "."} // the last one begins every ticket
	b.block()
	for _, n := range w.Nodes() {
		w.on(n.Name).sh("rm " + oldSocket)
	}
	w.Must(w.n1.PowerOff())

	b.awaitText(".health", "unknown")
	b.click(`#stale a[href="` + n2.url + `"]`)
	b.awaitText("header", "root on n2")
	b.awaitTrue(`location.hash === "" && !document.referrer.includes("#")`)
	b.awaitText(".health", "unavailable")
	b.awaitText("main", "hcs stonith confirm n1")
	b.awaitText(".tiles", "Fencing0 / 3")
	b.awaitTrue(`/, [01] of 3 resources active/.test($(".hero").textContent)`) // the device may run elsewhere
	b.inspect("blocked")
	b.click(`.advice a[href="/fencing"]`)
	b.awaitText("[data-unclean=n1]", oldSocket)
	b.awaitText("[data-device=power]", "failing")
	b.inspect("fencing")
	b.checkPhone(n2.url, "/", "/alarms", "/fencing")
	if at := w.Running(w.Ctx)["app"]; at != "" && at != "n1" {
		t.Fatalf("app runs on %s before n1 is fenced", at)
	}

	b.click("[data-edit=power]")
	b.typeInto("dialog [name=socket]", power.Socket)
	b.inspect("device")
	b.click("#run")
	b.awaitText("#dialog-body", "socket="+power.Socket)
	b.inspect("repair")
	b.runPlan()
	b.awaitText("#fence-history li:has(.good)", "of n1")
	b.click(`nav a[href="/"]`)
	b.await(`.node:not([data-node=n1]) .good[href="/explain/app"]`)

	b.open(n3.url + "/alarms") // n3 has had its cookie since the login
	b.awaitText("main", "n1 has not reported")
	b.inspect("alarms")
	n2.continueAlone(b)
	w.Once()

	// n1 misses the logout and the revocation, and learns of them when it returns.
	b.click("#logout")
	b.await("#login-error")
	if list := n2.sh("hcs web logins"); strings.Contains(list, "session") {
		t.Errorf("the session outlives the logout:\n%s", list)
	}
	if out := n2.sh("hcs web revoke --all 2>&1"); !strings.Contains(out, "cannot reach the web interface of n1, n3") {
		t.Errorf("the revocation does not name the nodes that miss it: %s", out)
	}
	w.Must(w.n1.PowerOn(w.Ctx))
	w.Until("n1 without logins", func(ctx context.Context) (bool, error) {
		out, err := w.n1.Exec(ctx, "sh", "-ec", "hcs web status; hcs web logins")
		return strings.Contains(out, "There are no logins"), err
	})
	w.client.CloseIdleConnections()
	w.want(401, token, "GET /api/v1/overview", "")
	for _, n := range w.Nodes() {
		log := n.Console()
		hasSecret := slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(log, secret) })
		if hasSecret || !strings.Contains(log, "logged in") {
			t.Errorf("the log of %s has a secret, or lacks the login", n.Name)
		}
	}
}

// continueAlone loses n3 too, while no fence works. The user vouches for the quorum, and then for the fence.
func (w *world) continueAlone(b *browser) {
	w.sh("hcs resource move app n3 || true; hcs resource clear app")
	w.Until("app on n3", func(ctx context.Context) (bool, error) { return w.Running(ctx)["app"] == "n3", nil })
	w.Idle()
	w.Power.Behave("", power.Behaviour{Fail: "no route to the PDU"})
	w.Must(w.Node("n3").PowerOff())
	b.open(w.url)
	for _, button := range []string{`.advice [data-args*=expected-votes]`, `.advice [data-args*=confirm]`} {
		b.plan(button)
		b.await("#run:disabled")
		b.inspect("attestation")
		b.click(".attestation input")
		b.runPlan()
	}
	b.await(`[data-node=n2] .good[href="/explain/app"]`)
	w.Power.Behave("", power.Behaviour{KeepOff: true})
	b.open(w.url + "/fencing")
	b.perform(`#fence-history [data-args*=cleanup]`)
	b.awaitText("#fence-history", "No fence is recorded")
}

// block makes the browser fail the requests to some nodes, and to those only.
func (b *browser) block(urls ...string) {
	params := network.SetBlockedURLsParams{URLPatterns: []*network.BlockPattern{}}
	for _, url := range urls {
		params.URLPatterns = append(params.URLPatterns, &network.BlockPattern{URLPattern: url + "/*", Block: true})
	}
	_, err := chromedp.Call(b.ctx, network.SetBlockedURLs, params)
	b.x.Must(err)
}
