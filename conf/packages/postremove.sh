#!/bin/sh
# After removal. Configuration, keys and history stay until deb purges the package.
set -e
if [ "$1" = purge ]; then
	for dir in /etc/holdfast /var/lib/holdfast; do
		[ -d $dir ] || continue
		find $dir -mindepth 1 -delete
		rmdir $dir 2>/dev/null || true # it may be a mount point
	done
fi
[ ! -d /run/systemd/system ] || systemctl daemon-reload
