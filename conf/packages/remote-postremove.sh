#!/bin/sh
# After removal. The certificate stays until deb purges the package, and also if the package holdfast has taken over.
set -e
if [ "$1" = purge ] && ! [ -e /usr/sbin/holdfast-remote ]; then
	rm -rf /etc/holdfast/remote
	rmdir /etc/holdfast 2>/dev/null || true
fi
[ ! -d /run/systemd/system ] || systemctl daemon-reload
