#!/bin/sh
# corosync.service and pacemaker.service are no longer aliases of holdfast.service.
if [ "$1" = 0 ]; then # the rpm does not own them
	for alias in /usr/lib/systemd/system/corosync.service /usr/lib/systemd/system/pacemaker.service; do
		[ "$(readlink $alias)" != holdfast.service ] || rm $alias
	done
fi
[ ! -d /run/systemd/system ] || systemctl daemon-reload
