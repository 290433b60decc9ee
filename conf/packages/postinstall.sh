#!/bin/sh
# After installation of holdfast or holdfast-remote:
# deb calls with "configure OLD-VERSION", rpm with the number of installed versions.
set -e
getent group haclient >/dev/null || groupadd --system haclient
getent passwd hacluster >/dev/null || useradd --system --gid haclient --home-dir /var/lib/holdfast --no-create-home \
	--shell /usr/sbin/nologin --comment "cluster user" hacluster

case $1 in
[0-9]*) /usr/lib/holdfast/keep-agents save rpm ;;
*) /usr/lib/holdfast/keep-agents save deb ;;
esac

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
case "$1-$2" in
configure-?* | [2-9]-*)
	# A restart would drain a remote node. If the reload fails, Restart= has taken over, or the node is draining.
	if systemctl is-active --quiet holdfast-remote.service; then systemctl reload holdfast-remote.service || true; fi
	[ -e /usr/lib/systemd/system/holdfast.service ] || exit 0
	# The new daemons take over from the old ones within the token. Resources go on; the guard stays until the next boot.
	for unit in corosyncd fenced crmd qdevice web; do
		systemctl try-restart holdfast-$unit.service
	done
	# cpgd restarts only when it has no clients, because dlm_controld never reconnects.
	systemctl kill --kill-who=main --signal=HUP holdfast-cpgd.service 2>/dev/null || true
	if systemctl is-active --quiet holdfast.service; then systemctl start holdfast-web.path 2>/dev/null || true; fi
	# It starts only on a cluster node, and not if it is masked.
	systemctl start holdfast-control.socket 2>/dev/null || true
	;;
esac
