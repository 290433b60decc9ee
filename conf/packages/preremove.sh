#!/bin/sh
# Before removal of holdfast or holdfast-remote: deb calls with "remove", rpm with 0. A running node leaves its cluster
# cleanly first. A cluster node that cannot do that keeps the package.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac
if [ -d /run/systemd/system ]; then
	systemctl disable --now holdfast-remote.service 2>/dev/null || true # waits for the drain; the unit may be masked
	if systemctl is-active --quiet holdfast-corosyncd.service; then
		hcs cluster stop --limit 20m || {
			echo "This node could not leave its cluster, so that Holdfast is not removed. hcs status says what is in the way." >&2
			exit 1
		}
	fi
	systemctl stop holdfast-control.socket holdfast-control.service 2>/dev/null || true
	systemctl disable --now holdfast.service holdfast-sbd.service holdfast-qdevice.service 2>/dev/null || true
fi
/usr/lib/holdfast/keep-agents drop
