package agent

import (
	"errors"
	"io/fs"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

func TestParseRef_WantsTheFullName(t *testing.T) {
	for text, want := range map[string]Ref{
		"ocf:heartbeat:IPaddr2": {"ocf", "heartbeat", "IPaddr2"}, "systemd:nginx": {"systemd", "", "nginx"},
		"systemd:getty@tty1": {"systemd", "", "getty@tty1"}, "stonith:fence_ipmilan": {"stonith", "", "fence_ipmilan"},
	} {
		if got, err := ParseRef(text); err != nil || got != want || got.String() != text {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{
		"IPaddr2": "full name", "ocf:IPaddr2": "no provider", "ofc:heartbeat:IPaddr2": `did you mean "ocf:heartbeat:IPaddr2"`, "lsb:": "full name",
	} {
		if _, err := ParseRef(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestCheckParams_OldNamesSatisfyNewOnes(t *testing.T) {
	a, err := metadata.Parse(`<resource-agent name="x"><parameters>
		<parameter name="ip" required="1"><content type="string"/></parameter>
		<parameter name="ipaddr" required="1"><content type="string"/><deprecated><replaced-with name="ip"/></deprecated></parameter>
		<parameter name="mode" required="1"><content type="select" default="a"><option value="a"/><option value="b"/></content></parameter>
		</parameters><actions/></resource-agent>`)
	if err != nil {
		t.Fatal(err)
	}
	ref := Ref{"ocf", "p", "x"}
	if f := CheckParams(ref, a, map[string]string{"ipaddr": "1"}); len(f) != 0 {
		t.Errorf("old name: %+v", f)
	}
	if f := CheckParams(ref, a, map[string]string{"ip": "1"}); len(f) != 0 {
		t.Errorf("new name: %+v", f)
	}
	if f := CheckParams(ref, a, map[string]string{"mode": "c"}); len(f) != 2 { // ip is missing, not ipaddr too
		t.Errorf("nothing: %+v", f)
	}
}

// Fence agents name the old parameter at the new one, and some were renamed twice.
func TestCheckParams_ObsoletedNamesSatisfyNewOnes(t *testing.T) {
	a, err := metadata.Parse(`<resource-agent name="x"><parameters>
		<parameter name="ip" required="1" obsoletes="ipaddr"/>
		<parameter name="ipaddr" required="1" deprecated="1" obsoletes="host"/>
		<parameter name="host" required="1" deprecated="1"/></parameters></resource-agent>`)
	if err != nil {
		t.Fatal(err)
	}
	ref := Ref{Class: "stonith", Type: "x"}
	for _, name := range []string{"ip", "ipaddr", "host"} {
		if f := CheckParams(ref, a, map[string]string{name: "1"}); len(f) != 0 {
			t.Errorf("%s: %+v", name, f)
		}
	}
	if f := CheckParams(ref, a, nil); len(f) != 1 || !strings.HasSuffix(f[0].Message, "parameter ip") {
		t.Errorf("nothing: %+v", f)
	}
}

// Filesystem declares force_unmount as a boolean, and explains a third value.
func TestCheckParams_DescriptionsAreTrustedMoreThanTypes(t *testing.T) {
	a := &metadata.Agent{Params: []metadata.Param{{Name: "force_unmount", Type: "boolean", Default: "true", Long: `Kill processes. With "safe" they are found in another way.`}}}
	for value, wrong := range map[string]bool{"safe": false, "yes": false, "sfae": true, "a": true, "2": true} {
		if f := CheckParams(Ref{"ocf", "heartbeat", "Filesystem"}, a, map[string]string{"force_unmount": value}); len(f) > 0 != wrong {
			t.Errorf("%s: %+v", value, f)
		}
	}
}

// The operations of a new resource must be the same as with pcs.
func TestDefaultOps_AsPcsAddsThem(t *testing.T) {
	t.Setenv("OCF_ROOT", "/usr/lib/ocf")
	out, err := exec.Command("/usr/lib/ocf/resource.d/pacemaker/Stateful", "meta-data").Output()
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("ocf:pacemaker:Stateful is not installed")
	} else if err != nil {
		t.Fatal(err)
	}
	a, err := metadata.Parse(string(out))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, op := range DefaultOps(Ref{"ocf", "pacemaker", "Stateful"}, a) {
		got = append(got, op.Name+" "+build.Get(op.Attrs, "interval")+" "+build.Get(op.Attrs, "timeout")+" "+build.Get(op.Attrs, "role"))
	}
	want := []string{"start 0s 20s ", "stop 0s 20s ", "monitor 10s 20s Promoted", "monitor 11s 20s Unpromoted", "promote 0s 10s ",
		"demote 0s 10s ", "notify 0s 5s ", "reload-agent 0s 10s "}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestLooksSecret(t *testing.T) {
	for name, want := range map[string]bool{"passwd": true, "password_script": true, "Passwd": true, "pass": true, "api_key": true, "access_key": true, "secret_key": true,
		"auth-token": true, "apikey": true, "community": true, "ip": false, "keyboard": false, "monkey": false, "bypass_fsck": false, "compass": false} {
		if LooksSecret(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}
