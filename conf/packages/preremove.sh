#!/bin/sh
# Before removal: deb calls with "remove", rpm with 0. A node that runs leaves its cluster in order first; when it cannot, it
# keeps the package.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac
[ -d /run/systemd/system ] || exit 0
if systemctl is-active --quiet holdfast-corosyncd.service; then
	hcs cluster stop --limit 20m || {
		echo "This node could not leave its cluster, so that Holdfast is not removed. hcs status says what is in the way." >&2
		exit 1
	}
fi
systemctl stop holdfast-control.socket holdfast-control.service 2>/dev/null || true
systemctl disable --now holdfast.service holdfast-sbd.service holdfast-qdevice.service 2>/dev/null || true
