package web

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-ha/holdfast/internal/testtier"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

var update = flag.Bool("update", false, "rewrite the screenshots in docs/images")

var pictures = flag.String("pictures", "", "a directory for a screenshot of every inspected page")

// documented are the screenshots in docs/images.
var documented = []string{"overview", "move", "resources", "what-if", "config", "incident", "phone", "fencing"}

// axeScript is where tests/deps.sh puts axe-core.
const axeScript = "../../.tools/axe/axe.min.js"

type browser struct {
	x   *trial.Trial
	ctx context.Context
	// clicked are the verbs whose plans were shown.
	clicked map[string]bool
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
	failOnScriptErrors(x, ctx)
	return &browser{x, ctx, map[string]bool{}}
}

// failOnScriptErrors covers exceptions, rejected promises, console.error and violations of the content security policy.
func failOnScriptErrors(x *trial.Trial, ctx context.Context) {
	var mu sync.Mutex
	var found []string
	x.Must(chromedp.Listen(ctx, func(event any) {
		mu.Lock()
		defer mu.Unlock()
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			raw, _ := json.Marshal(e.ExceptionDetails) // of plain values
			found = append(found, string(raw))
		case *runtime.EventConsoleAPICalled:
			if e.Type == "error" {
				found = append(found, "console.error was called")
			}
		case *log.EventEntryAdded:
			if e.Entry.Level == "error" && e.Entry.Source != "network" { // tests cut the network
				found = append(found, e.Entry.Text)
			}
		}
	}))
	x.T.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		for _, text := range found {
			x.T.Errorf("script error: %s", text)
		}
	})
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

// until fails with the text of the page.
func (b *browser) until(what string, holds func(context.Context) (bool, error)) {
	b.x.T.Helper()
	if err := holdfast.Poll(b.x.Ctx, what, trial.Limit, holds); err != nil {
		text, _ := b.evaluate(`location.pathname + "\n" + document.body.innerText`)
		b.x.T.Fatalf("%v\nthe page: %s", err, text)
	}
}

func (b *browser) awaitTrue(script string) {
	b.x.T.Helper()
	b.until(script, func(context.Context) (bool, error) {
		result, err := b.evaluate(script)
		return result == "true", err
	})
}

func (b *browser) awaitText(selector, want string) {
	b.x.T.Helper()
	b.until(want+" in "+selector, func(context.Context) (bool, error) {
		text, err := b.evaluate("document.querySelector(`" + selector + "`)?.textContent")
		return strings.Contains(text, want), err
	})
}

// click waits until a user could click the element: it is enabled, and nothing covers it.
func (b *browser) click(selector string) {
	b.x.T.Helper()
	b.awaitTrue("((e) => {" + `
		if (!e || e.disabled || document.readyState !== "complete") return false;
		e.scrollIntoView({block: "center"});
		const box = e.getClientRects()[0];
		if (!box || !e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2))) return false;
		e.click();
		return true;
	` + "})(document.querySelector(`" + selector + "`))")
}

func (b *browser) typeInto(selector, text string) {
	b.x.T.Helper()
	b.await(selector)
	b.run("((e) => (e.focus(), e.select()))(document.querySelector(`" + selector + "`))")
	b.x.Must(chromedp.Do(b.ctx, chromedp.KeyEvent(text)))
}

// plan clicks a button, and waits for its plan. It clicks again if Chromium has aborted the request.
func (b *browser) plan(button string) {
	b.x.T.Helper()
	for {
		b.await(button)
		b.clicked[b.run("document.querySelector(`"+button+"`)?.dataset.verb ?? 'command'")] = true
		b.click(button)
		b.await("#dialog-body h3")
		text := b.run(`$("#dialog-body").innerText`)
		if b.run(`$("#run").hidden`) == "false" {
			return
		} else if !strings.HasPrefix(text, "No answer") {
			b.x.T.Fatalf("%s has no plan: %s", button, text)
		}
		b.click("#cancel")
	}
}

// runPlan runs the plan that is shown, closes the dialog, and returns the output.
func (b *browser) runPlan() string {
	b.x.T.Helper()
	b.click("#run")
	b.await("#dialog-body h3")
	text := b.run(`$("#dialog-body").innerText`)
	if !strings.HasPrefix(text, "Done") {
		b.x.T.Fatalf("%s: %s", b.run(`$("#dialog-title").textContent`), text)
	}
	b.click("#cancel")
	return text
}

func (b *browser) perform(button string) string {
	b.x.T.Helper()
	b.plan(button)
	return b.runPlan()
}

// findClipped lists the elements that leave the screen, or hide a part of their content.
const findClipped = `[...document.querySelectorAll("body *:not(.skip, svg *, textarea, input, select, option)")]
	.filter((e) => e.checkVisibility() && (e.getBoundingClientRect().right > root.clientWidth + 1 ||
		e.clientWidth > 0 && !e.matches("svg") && e.scrollWidth > e.clientWidth + 1))
	.slice(-3).map((e) => e.outerHTML.slice(0, 200))`

// checkPhone opens pages on a small phone, and returns to the page that was open.
func (b *browser) checkPhone(url string, paths ...string) {
	b.x.T.Helper()
	before := b.run("location.href")
	b.x.Must(chromedp.Do(b.ctx, chromedp.EmulateViewport(360, 800)))
	for _, path := range paths {
		b.open(url + path)
		b.await("#live:is(.good, .bad)")
		if clipped := b.run(findClipped); clipped != "" {
			b.x.T.Errorf("%s is clipped on a phone: %s", path, clipped)
		}
		b.savePicture("phone" + strings.TrimRight(strings.ReplaceAll(path, "/", "-"), "-"))
	}
	b.x.Must(chromedp.Do(b.ctx, chromedp.EmulateViewport(1280, 800)))
	b.open(before)
}

// inspect checks the page for accessibility and injected markup, and saves its picture.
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
	b.savePicture(name)
}

func (b *browser) savePicture(name string) {
	var paths []string
	if *pictures != "" {
		paths = append(paths, filepath.Join(*pictures, b.x.T.Name()[4:7]+"-"+name+".png"))
	}
	if *update && slices.Contains(documented, name) && (name != "phone" || b.x.T.Name() == "TestWeb") {
		paths = append(paths, "../../docs/images/web-"+name+".png")
	}
	for _, path := range paths {
		capture := chromedp.FullScreenshot(100)
		// A dialog's backdrop covers only the viewport.
		if b.run(`$("dialog").open || !$("#tip").hidden`) == "true" || strings.HasSuffix(path, "web-phone.png") {
			capture = chromedp.CaptureScreenshot()
		}
		picture, err := chromedp.Run(b.ctx, capture)
		b.x.Must(err)
		b.x.Must(os.WriteFile(path, picture, 0o644))
	}
}
