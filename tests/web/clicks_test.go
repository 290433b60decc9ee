package web

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// clickedElsewhere are the verbs that need a cluster of their own.
var clickedElsewhere = map[string]string{"switchover": "TestDatabase"}

// act opens a page, clicks a button, runs its plan, and waits until a command on n1 succeeds.
func (w *world) act(b *browser, page, button, check string) {
	w.T.Helper()
	if page != "" {
		b.open(w.url + page)
	}
	b.perform(button)
	w.Until(button+": "+check, func(ctx context.Context) (bool, error) {
		_, err := w.n1.Exec(ctx, "sh", "-ec", check)
		return err == nil, err
	})
	w.Idle()
}

func (w *world) clickActions(b *browser) {
	const configuration = "cibadmin -Q -o configuration | "
	has := func(pattern string) string { return configuration + "grep -E '" + pattern + "'" }
	lacks := func(pattern string) string { return "! " + has(pattern) }
	const isOn = `[^>]*value="(on|true)"`
	for _, step := range [][3]string{
		{"/explain/app", "clear", lacks("cli-ban-app")},
		{"/explain/n2", "standby", has(`name="standby"` + isOn)},
		{"", "unstandby", lacks(`name="standby"` + isOn)},
		{"", "node-maintenance", has(`name="maintenance"` + isOn)},
		{"", "node-unmaintenance", lacks(`name="maintenance"` + isOn)},
		{"/explain/queue", "resource-maintenance", has(`name="maintenance"` + isOn)},
		{"", "resource-unmaintenance", lacks(`name="maintenance"` + isOn)},
		{"", "disable", "! crm_resource -W -r queue | grep 'is running'"},
		{"", "enable", "crm_resource -W -r queue | grep 'is running'"},
		{"/", "maintenance", has(`name="maintenance-mode"` + isOn)},
		{"", "unmaintenance", lacks(`name="maintenance-mode"` + isOn)},
		{"/explain/broken", "cleanup", "! cibadmin -Q -o status | grep fail-count-broken"},
	} {
		w.act(b, step[0], "[data-verb="+step[1]+"]", step[2])
	}

	w.sh("hcs property set maintenance-mode=true")
	w.act(b, "/", `.advice [data-args*=maintenance-mode]`, lacks(`name="maintenance-mode"`))

	w.sh("hcs config export >/tmp/now.toml")
	for _, step := range [][3]string{{"revert", "undone", lacks("undone")}, {"confirm", "kept", has("kept")}} {
		w.sh(`sed 's/[a-z]* backend/` + step[1] + `/' /tmp/now.toml >/tmp/next.toml
			hcs apply --yes --no-agents --confirm-within 10m /tmp/next.toml`)
		w.act(b, "", "[data-verb="+step[0]+"]", step[2]+" && ! hcs --json status | grep '\"unconfirmed\"'")
	}

	b.open(w.url + "/what-if")
	if got := b.perform("[data-verb=doctor]"); !regexp.MustCompile(`(?i)finding|node`).MatchString(got) {
		w.T.Errorf("the active checks have printed: %s", got)
	}
	b.open(w.url + "/fencing")
	if got := b.perform(`[data-device=power] [data-args*=test]`); !strings.Contains(got, "power answers") {
		w.T.Errorf("the test of the device has printed: %s", got)
	}
}

// checkAllClicked takes the verbs from the API's description, so that a new one needs a click.
func (w *world) checkAllClicked(b *browser, description string) {
	list := regexp.MustCompile(`Verbs: ([a-z, -]+)`).FindStringSubmatch(description)
	if list == nil {
		w.T.Fatal("the API's description lists no verbs")
	}
	for verb := range strings.SplitSeq(list[1], ", ") {
		if !b.clicked[verb] && clickedElsewhere[verb] == "" {
			w.T.Errorf("no test clicks %s; clicked: %v", verb, slices.Sorted(maps.Keys(b.clicked)))
		}
	}
}
