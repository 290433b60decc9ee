package release

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/version"
)

// standIns are rpms with the names, files and relations that matter in a distribution's Pacemaker stack.
var standIns = map[string]string{
	"base": "provides: [/bin/sh, iproute, procps-ng]",
	"pacemaker-cli": `contents:
  - {src: agent, dst: /usr/lib/ocf/resource.d/pacemaker/ping, file_info: {mode: 0755}}
  - {src: agent, dst: /usr/sbin/crm_mon}
  - {src: settings, dst: /etc/sysconfig/pacemaker, type: config|noreplace}`,
	// The real script stops and disables the unit.
	"pacemaker": `contents: [{src: settings, dst: /usr/lib/systemd/system/pacemaker.service}]
scripts: {preremove: preremove}`,
	"corosync":   "contents: [{dst: /etc/corosync/uidgid.d, type: dir}]",
	"site-agent": "depends: [pacemaker >= 2.0, pacemaker-cli >= 2.1.0, corosync >= 3.0]",
	// With this, rpm removes them in the same transaction, as dnf --allowerasing does.
	"erase": "replaces: [pacemaker, pacemaker-cli, corosync]",
}

// makeRoot builds the stand-ins, and installs them in a system that has only busybox.
const makeRoot = `echo 'echo pong' >agent; echo '# defaults' >settings
echo '[ ! -L /usr/lib/systemd/system/pacemaker.service ] || touch /node-was-stopped' >preremove
for config in *.yaml; do $nfpm package --config $config --packager rpm --target ${config%.yaml}.rpm; done
mkdir -p root/bin root/etc root/dev root/var/tmp
cp "$(command -v busybox)" root/bin/; chroot root /bin/busybox --install -s /bin
printf '#!/bin/sh\ngrep "^$2:" /etc/$1\n' >root/bin/getent; chmod +x root/bin/getent; touch root/dev/null
printf 'root:x:0:0::/:\nhacluster:x:189:189::/:\n' >root/etc/passwd
printf 'root:x:0:\nhaclient:x:189:\n' >root/etc/group
rpm --install base.rpm pacemaker.rpm pacemaker-cli.rpm corosync.rpm site-agent.rpm
echo SITE=a >>root/etc/sysconfig/pacemaker`

// checkKept fails unless what the replaced packages brought is still there.
const checkKept = `
chroot root sh /usr/lib/ocf/resource.d/pacemaker/ping | grep pong
grep SITE=a root/etc/sysconfig/pacemaker
readlink root/usr/sbin/crm_mon | grep holdfast-`

const checkNode = checkKept + `
test ! -e root/node-was-stopped
test "$(readlink root/usr/lib/systemd/system/pacemaker.service)" = holdfast.service
test -d root/etc/corosync/uidgid.d
test "$(stat -c %u root/var/lib/pacemaker/cib)" = 189
rpm --query site-agent
rpm --verify holdfast holdfast-commands`

const checkRemoved = `
test -z "$(find root/usr -lname '*holdfast*' -o -path '*/lib/holdfast/*' -type f)"`

// checkRPMs installs a snapshot, swaps the packages, upgrades to the release, and removes it.
func checkRPMs(t *testing.T, clone string) {
	if os.Geteuid() != 0 {
		t.Skip("rpm --root needs root")
	}
	for name, steps := range map[string][]string{
		"in one transaction": {
			"rpm --install $old/holdfast-[0-9]*.rpm; rpm --query pacemaker",
			"if rpm --install $old/holdfast-commands-*.rpm 2>refusal; then exit 1; fi; grep conflicts refusal",
			"rpm --upgrade $old/holdfast-commands-*.rpm erase.rpm" + checkNode,
			"rpm --upgrade $new/holdfast-[0-9]*.rpm $new/holdfast-commands-*.rpm" + checkNode,
			"test $(rpm --query --queryformat %{VERSION} holdfast) = " + version.Number,
			"chroot root /usr/sbin/hcs --version",
			"rpm --erase site-agent holdfast-commands holdfast" + checkRemoved,
		},
		"after Pacemaker's removal": {
			"rpm --install $new/holdfast-[0-9]*.rpm; rpm --erase --nodeps pacemaker pacemaker-cli corosync",
			"rpm --install $new/holdfast-commands-*.rpm" + checkNode,
		},
		"on a remote node": {
			"rpm --erase site-agent; rpm --upgrade $old/holdfast-remote-*.rpm erase.rpm" + checkKept,
			"rpm --upgrade $new/holdfast-remote-*.rpm" + checkKept,
			"rpm --erase holdfast-remote" + checkRemoved,
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for name, rest := range standIns {
				config := "name: " + name + "\narch: all\nversion: 2.1.5\n" + rest + "\n"
				if name == "corosync" {
					config = strings.Replace(config, "2.1.5", "3.1.7", 1)
				}
				if err := os.WriteFile(filepath.Join(dir, name+".yaml"), []byte(config), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			prelude := "old=" + clone + "/bin/snapshot new=" + clone + "/dist nfpm=" + clone + "/.tools/nfpm\n" +
				`rpm() { command rpm --root "$PWD/root" --dbpath /var/lib/rpm "$@"; }` + "\n"
			for _, step := range append([]string{makeRoot}, steps...) {
				// rpm only warns of a script that fails after the files are in place.
				if out := sh(t, dir, prelude+step); strings.Contains(out, "scriptlet failed") {
					t.Fatalf("%s\n%s", step, out)
				}
			}
		})
	}
}
