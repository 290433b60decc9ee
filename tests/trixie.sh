#!/bin/sh
# trixie.sh COMMAND... - run a command in Debian 13 with its Pacemaker, pcs and systemd. It needs root.
#
# The system is made once, in .tools/trixie. The command sees this repository and Go with its caches at their usual
# paths. The mounts belong to a namespace of its own, and end with it.
set -eu
cd "$(dirname "$0")/.."
root=$PWD/.tools/trixie
[ "$(id -u)" = 0 ] || { echo "cannot enter Debian 13: run this as root" >&2; exit 1; }

if ! [ -e "$root" ]; then
	echo "fetching Debian 13 to .tools/trixie"
	mkdir -p .tools
	rm -rf "$root.part"
	mmdebstrap --quiet --variant=minbase --aptopt='Acquire::Languages "none"' --aptopt='Acquire::Check-Valid-Until "false"' \
		--dpkgopt=force-unsafe-io --include=systemd-sysv,dbus,mount,iproute2,iputils-ping,procps,psmisc,kmod \
		--include=git,make,apt-utils,pacemaker,pacemaker-cli-utils,pcs,sbd,resource-agents trixie "$root.part"
	# The lab's nodes boot from this system, and the tests decide what starts.
	systemctl --root="$root.part" disable corosync pacemaker pcsd sbd 2>/dev/null
	mv "$root.part" "$root"
fi

shared=$(printf '%s\n' "$PWD" "$(git rev-parse --path-format=absolute --git-common-dir)" &&
	go env GOROOT GOCACHE GOMODCACHE)
PATH=$(go env GOROOT)/bin:/usr/sbin:/usr/bin:$PATH
export root shared
exec unshare --mount --propagation private sh -euc '
	mount --bind "$root" "$root"
	for dir in proc sys dev; do mount --rbind /$dir "$root/$dir"; done
	for dir in run tmp; do mount -t tmpfs tmpfs "$root/$dir"; done
	echo "$shared" | while read -r dir; do
		mkdir -p "$dir" "$root$dir"
		mount --bind "$dir" "$root$dir"
	done
	# After chroot, a process that enters one of the mount namespaces of the lab would see this machine again.
	here=$PWD
	cd "$root"
	pivot_root . mnt
	umount --lazy /mnt
	cd "$here"
	exec "$@"
' trixie "$@"
