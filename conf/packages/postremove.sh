#!/bin/sh
# After removal. Configuration, keys and history stay until deb purges the package.
set -e
if [ "$1" = purge ]; then
	for dir in /etc/holdfast /var/lib/holdfast; do
		[ -d $dir ] || continue
		if [ -e /usr/sbin/holdfast-remote ]; then # the package holdfast-remote has taken over, and needs its certificate
			find $dir -mindepth 1 ! -path /etc/holdfast/remote ! -path '/etc/holdfast/remote/*' -delete
			continue
		fi
		find $dir -mindepth 1 -delete
		rmdir $dir 2>/dev/null || true # it may be a mount point
	done
fi
[ ! -d /run/systemd/system ] || systemctl daemon-reload
