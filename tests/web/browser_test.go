package web

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

var update = flag.Bool("update", false, "rewrite the screenshots in docs/images")

// axeScript is where tests/deps.sh puts axe-core.
const axeScript = "../../.tools/axe/axe.min.js"

type browser struct {
	x   *trial.Trial
	ctx context.Context
}

func findChromium(t *testing.T) string {
	for _, name := range []string{"chromium-headless-shell", "chromium"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("Chromium is not installed (apt-get install chromium-headless-shell)")
	return ""
}

// startBrowser needs no sandbox: in the lab it is root, and reaches nothing but the nodes.
func startBrowser(x *trial.Trial, program string) *browser {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.NoSandbox,
		chromedp.DisableGPU, chromedp.IgnoreCertErrors, chromedp.Flag("no-proxy-server", true))
	ctx, stop := chromedp.NewExecAllocator(x.Ctx, options...)
	x.T.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	x.T.Cleanup(closeTab)
	x.Must(chromedp.Do(ctx, chromedp.EmulateViewport(1280, 800)))
	return &browser{x, ctx}
}

// open retries, because Chromium aborts all requests when the interface of a dead node disappears.
func (b *browser) open(url string) {
	b.x.T.Helper()
	b.x.Until(url, func(context.Context) (bool, error) {
		if err := chromedp.Do(b.ctx, chromedp.Navigate(url)); err != nil {
			return false, err
		}
		loaded, err := b.evaluate(`typeof follow == "function" && document.styleSheets[0].cssRules.length > 0`)
		return loaded == "true", err
	})
}

func (b *browser) evaluate(script string) (string, error) {
	return chromedp.Run(b.ctx, chromedp.Evaluate[string]("Promise.resolve("+script+").then(String)",
		func(p *runtime.EvaluateParams) { chromedp.EvalAwaitPromise(p) }))
}

func (b *browser) run(script string) string {
	b.x.T.Helper()
	result, err := b.evaluate(script)
	b.x.Must(err)
	return result
}

func (b *browser) await(selector string) {
	b.x.T.Helper()
	b.awaitTrue("!!document.querySelector(`" + selector + "`)")
}

func (b *browser) awaitTrue(script string) {
	b.x.T.Helper()
	b.x.Until(script, func(context.Context) (bool, error) {
		result, err := b.evaluate(script)
		return result == "true", err
	})
}

func (b *browser) click(selector string) {
	b.x.T.Helper()
	b.await(selector)
	b.run("document.querySelector(`" + selector + "`).click()")
}

// inspect checks the page for accessibility and injected markup, and saves its picture with -update.
func (b *browser) inspect(name string) {
	t := b.x.T
	t.Helper()
	if b.run(`document.querySelectorAll("marquee").length`) != "0" {
		t.Errorf("%s: text of the cluster became markup", name)
	}
	if axe, err := os.ReadFile(axeScript); err != nil {
		testtier.SkipPart(t, "axe-"+name, "axe-core is absent: tests/deps.sh needs npm to fetch it")
	} else if found := b.run("(() => {" + string(axe) + `
		return axe.run({preload: false})})().then(r => r.violations.filter(v => /serious|critical/.test(v.impact))
			.map(v => v.id + ": " + v.nodes[0].html))`); found != "" {
		t.Errorf("%s: axe-core found %s", name, found)
	}
	if *update {
		capture := chromedp.FullScreenshot(100)
		if name == "move" || name == "phone" { // a dialog's backdrop covers only the viewport
			capture = chromedp.CaptureScreenshot()
		}
		picture, err := chromedp.Run(b.ctx, capture)
		b.x.Must(err)
		b.x.Must(os.WriteFile("../../docs/images/web-"+name+".png", picture, 0o644))
	}
}
