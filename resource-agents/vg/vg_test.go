package vg

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// node is a node with a fake LVM.
type node struct {
	t     *testing.T
	state string
	log   string
}

func newNode(t *testing.T, f *fakeLVM) *node {
	t.Helper()
	dir := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"lvm", "vgs", "vgchange", "dmsetup"} {
		if err := os.Symlink(self, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	n := &node{t: t, state: filepath.Join(dir, "state")}
	f.write(n.state)
	t.Setenv("PATH", dir)
	t.Setenv("FAKE_LVM", n.state)
	t.Setenv("GORACE", "atexit_sleep_ms=0") // the race detector otherwise makes every fake command take 1 s
	return n
}

// change edits the state of the fake.
func (n *node) change(edit func(*fakeLVM)) {
	f := readFake(n.state)
	edit(f)
	f.write(n.state)
}

func (n *node) called(part string) bool {
	return strings.Contains(strings.Join(readFake(n.state).Calls, "\n"), part)
}

// want runs an action and compares its exit code and a part of its reason.
func (n *node) want(code int, reason, action string, params ...string) {
	n.t.Helper()
	env := map[string]string{"OCF_RESKEY_vgname": "data", "OCF_RESKEY_CRM_meta_timeout": "2000", "OCF_RESKEY_CRM_meta_interval": "10000"}
	env["HA_RSCTMP"] = filepath.Dir(n.state)
	for _, p := range params {
		name, value, _ := strings.Cut(p, "=")
		switch name {
		case "probe":
			env["OCF_RESKEY_CRM_meta_interval"] = "0"
		case "OCF_CHECK_LEVEL":
			env[name] = value
		default:
			env["OCF_RESKEY_"+name] = value
		}
	}
	var stderr bytes.Buffer
	got := ocf.Main(n.t.Context(), Agent(), ocf.Process{Args: []string{action}, Stdout: &bytes.Buffer{}, Stderr: &stderr,
		Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok }})
	n.log = stderr.String()
	_, why, _ := strings.Cut(n.log, "ocf-exit-reason:")
	if got != code || !strings.Contains(why, reason) || reason == "" && why != "" {
		n.t.Errorf("%s %v: exit code %d, want %d; %s", action, params, got, code, n.log)
	}
}

func twoVolumes(host, owner string) *fakeLVM {
	return &fakeLVM{Host: host, SystemID: owner, Volumes: []*fakeVolume{{Name: "one"}, {Name: "two"}}}
}

func TestVG_TakesOverFromAnotherNode(t *testing.T) {
	n := newNode(t, twoVolumes("b", "a"))
	n.want(7, "", "monitor")
	n.want(0, "", "stop")
	n.want(0, "", "start")
	if f := readFake(n.state); f.SystemID != "b" || !f.Volumes[0].Active || !f.Volumes[1].Active {
		t.Errorf("after the start: owner %s, %+v", f.SystemID, f.Volumes)
	}
	n.want(0, "", "monitor")
	n.want(0, "", "monitor", "probe=")
	n.want(0, "", "start")
	n.want(0, "", "stop")
	n.want(7, "", "monitor")
	n.want(0, "", "stop")
	if f := readFake(n.state); f.Volumes[0].Active || f.SystemID != "b" {
		t.Errorf("after the stop: owner %s, %+v", f.SystemID, f.Volumes)
	}
}

func TestVG_DisablesAutoactivation(t *testing.T) {
	n := newNode(t, twoVolumes("b", "a"))
	n.want(0, "", "start")
	if !readFake(n.state).NoAutoactivation {
		t.Error("it is still enabled after a start")
	}
	n.change(func(f *fakeLVM) { f.NoAutoactivation = false })
	n.want(0, "", "monitor", "probe=")
	if !readFake(n.state).NoAutoactivation {
		t.Error("it is still enabled after a probe that found the volume group active")
	}
	n.change(func(f *fakeLVM) { f.NoAutoactivation, f.Old = false, true })
	n.want(0, "", "start")
	if !strings.Contains(n.log, "auto_activation_volume_list") {
		t.Errorf("an old LVM gets no advice: %s", n.log)
	}
}

func TestVG_ActiveUnderAnotherNodesIDIsAFailure(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	n.want(0, "", "start")
	n.change(func(f *fakeLVM) { f.SystemID = "a" })
	n.want(1, "belongs to the system ID a", "monitor", "probe=")
	n.want(1, "belongs to the system ID a", "monitor", "OCF_CHECK_LEVEL=10")
	n.want(0, "", "stop")
	n.want(7, "", "monitor", "probe=")
}

func TestVG_EveryVolumeCountsExceptSkippedOnes(t *testing.T) {
	f := twoVolumes("b", "b")
	f.Volumes = append(f.Volumes, &fakeVolume{Name: "snapshot", Skip: true})
	n := newNode(t, f)
	n.want(0, "", "start")
	n.change(func(f *fakeLVM) { f.Volumes[1].Active = false })
	n.want(1, "(inactive: two)", "monitor", "OCF_CHECK_LEVEL=10")
}

func TestVG_RefusesToBeCloned(t *testing.T) {
	n := newNode(t, twoVolumes("b", "a"))
	n.want(2, "cannot run as a clone", "start", "CRM_meta_clone_max=2")
	n.want(7, "", "monitor", "CRM_meta_clone_max=2")
	n.want(0, "", "start", "CRM_meta_clone_max=1")
}

func TestVG_WithoutOwnerBecomesOurs(t *testing.T) {
	n := newNode(t, twoVolumes("b", ""))
	n.want(0, "", "start")
	if f := readFake(n.state); f.SystemID != "b" {
		t.Errorf("owner %q", f.SystemID)
	}
}

func TestVG_StartFailures(t *testing.T) {
	cases := []struct {
		name, reason string
		code         int
		change       func(*fakeLVM)
	}{
		{"shared", "vg_access_mode=lvmlockd", 6, func(f *fakeLVM) { f.Shared = true }},
		{"volume_list with one volume", "only 1 of 2 logical volumes of data are active (inactive: two)", 1,
			func(f *fakeLVM) { f.VolumeList = []string{"data/one"} }},
		{"no volume group", "sees no volume group data; if its disks are there, add them to LVM's devices file", 1, func(f *fakeLVM) { f.Missing = true }},
		{"no system ID", `set system_id_source = "uname"`, 5, func(f *fakeLVM) { f.Host = "" }},
		{"lost disk", "1 physical volumes of data are missing; repair it or set partial_activation=true", 1, func(f *fakeLVM) { f.Lost = 1 }},
		{"exported", "run vgimport data", 1, func(f *fakeLVM) { f.Exported = true }},
		{"empty", "no logical volumes", 1, func(f *fakeLVM) { f.Volumes = nil }},
		{"a volume on a lost disk", "Refusing activation of partial LV data/two", 1, func(f *fakeLVM) { f.Volumes[1].Partial = true }},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			f := twoVolumes("b", "a")
			c.change(f)
			n := newNode(t, f)
			n.want(c.code, c.reason, "start")
			n.want(0, "", "stop")
			n.want(7, "", "monitor")
		})
	}
}

func TestVG_PartialActivationOfADeadNodesGroup(t *testing.T) {
	f := twoVolumes("b", "a")
	f.Lost, f.Volumes[1].Partial = 1, true
	n := newNode(t, f)
	n.want(0, "", "start", "partial_activation=true")
	if !strings.Contains(n.log, "activating data as system ID a") {
		t.Errorf("log: %s", n.log)
	}
	if f := readFake(n.state); !f.Volumes[0].Active || !f.Volumes[1].Active {
		t.Errorf("%+v", f.Volumes)
	}
	n.want(0, "", "monitor", "partial_activation=true")
	n.want(0, "", "monitor", "partial_activation=true", "probe=")
	n.want(0, "", "stop", "partial_activation=true")
	n.want(7, "", "monitor", "partial_activation=true")
}

func TestVG_Tagging(t *testing.T) {
	n := newNode(t, twoVolumes("b", ""))
	params := []string{"vg_access_mode=tagging", "tag=ours"}
	n.want(2, "needs volume_list", "start", params...)
	for _, entry := range []string{"data", "data/one", "@ours"} {
		n.change(func(f *fakeLVM) { f.VolumeList = []string{"root", entry} })
		n.want(2, "remove that entry", "start", params...)
	}
	n.change(func(f *fakeLVM) { f.VolumeList = []string{"root", "database"} })
	n.want(0, "", "start", params...)
	if f := readFake(n.state); f.SystemID != "" || len(f.Tags) != 1 || f.Tags[0] != "ours" || !f.Volumes[0].Active {
		t.Errorf("after the start: %+v", f)
	}
	n.want(0, "", "start", params...)
	n.want(0, "", "monitor", params...)
	n.want(0, "", "stop", params...)
	if f := readFake(n.state); len(f.Tags) != 0 || f.Volumes[0].Active {
		t.Errorf("after the stop: %+v", f)
	}
}

func TestVG_StopWaitsForUsersAndNamesThem(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	n.want(0, "", "start")
	n.change(func(f *fakeLVM) { f.Volumes[0].Users = 2 })
	n.want(0, "", "stop")
	if !strings.Contains(n.log, "waiting for the users of data: one is open") {
		t.Errorf("log: %s", n.log)
	}
	n.want(0, "", "start")
	n.change(func(f *fakeLVM) { f.Volumes[0].Users = 1 << 30 })
	begin := time.Now()
	// It gives up by itself, before the cluster would end it without a reason.
	n.want(1, "data cannot be deactivated: one is open; fuser -v /dev/mapper/data-one", "stop")
	if d := time.Since(begin); d < 1200*time.Millisecond {
		t.Errorf("gave up after %v of 2 s", d)
	}
	n.want(0, "", "monitor")
}

func TestVG_StopWhenTheDisksAreGone(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	n.want(0, "", "start")
	n.change(func(f *fakeLVM) { f.Missing = true })
	n.want(0, "", "monitor")
	n.want(0, "", "stop")
	n.want(7, "", "monitor")
	if !n.called("dmsetup remove data-one") {
		t.Error("the volumes were not removed from the kernel")
	}
}

func TestVG_DeepMonitorReads(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	n.want(0, "", "start")
	n.want(0, "", "monitor")
	n.want(1, "data/one cannot be read", "monitor", "OCF_CHECK_LEVEL=10")
}

func TestVG_WithoutLVM(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	t.Setenv("PATH", "/nowhere")
	n.want(5, "lvm2", "start")
	n.want(7, "", "monitor")
	n.want(7, "", "monitor", "probe=")
	n.want(0, "", "stop")
	n.want(6, "invalid volume group name", "validate-all", "vgname=a b")
	n.want(6, "invalid tag", "validate-all", "tag=-x")
}

// If somebody removes the package while a volume group is active, the volume group must not be activated on another node
// too.
func TestWithoutTools_SeesWhatIsActive(t *testing.T) {
	dir := t.TempDir()
	for number, d := range []struct{ name, uuid string }{{"web--data-one", "LVM-a"}, {"cache-one", "CRYPT-b"}} {
		dm := filepath.Join(dir, fmt.Sprint("dm-", number), "dm")
		if err := os.MkdirAll(dm, 0o755); err != nil {
			t.Fatal(err)
		}
		for name, text := range map[string]string{"name": d.name, "uuid": d.uuid} {
			if err := os.WriteFile(filepath.Join(dm, name), []byte(text+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	for group, active := range map[string]bool{"web-data": true, "web": false, "data": false, "cache": false} {
		_, err := withoutTools(dir, group)
		if failure, _ := err.(*ocf.Error); (err != nil) != active || active && failure.Code != ocf.ErrGeneric {
			t.Errorf("%s: %v", group, err)
		}
	}
}

func TestVG_WhatCannotRunIsStopped(t *testing.T) {
	n := newNode(t, twoVolumes("b", "b"))
	for _, name := range []string{"vgname=", "vgname=a b", "vgname=-x"} {
		n.want(7, "", "monitor", name, "probe=")
		n.want(0, "", "stop", name)
		n.want(6, "vgname", "start", name)
	}
	n.want(0, "", "start")
	wrong := []string{"vg_access_mode=sytem_id", "tag=-x", "partial_activation=perhaps"}
	n.want(0, "", "monitor", append(wrong, "probe=")...)
	n.want(0, "", "stop", wrong...)
	n.want(7, "", "monitor")
}

func TestUsers_AreNamedByWhatTheyDo(t *testing.T) {
	devices := []device{{name: "data-one", open: 1, major: 253, minor: 9000, volume: "one"},
		{name: "data-two", open: 1, major: 253, minor: 9001, volume: "two"}, {name: "data-idle", major: 253, minor: 9002, volume: "idle"}}
	mounts := "28 1 253:9000 / /mnt/a\\040b rw,relatime - ext4 /dev/data/one rw\n29 1 253:9000 / /srv rw - ext4 x rw\n30 1 0:4 / /proc rw - proc p rw\n"
	swaps := "Filename Type Size Used Priority\n/dev/dm-9001 partition 1 0 -2\n"
	if got := describeUsersFrom(devices, mounts, swaps); got != "one is mounted on /mnt/a b, /srv, two is used for swapping" {
		t.Errorf("%s", got)
	}
}
