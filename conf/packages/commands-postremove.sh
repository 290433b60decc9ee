#!/bin/sh
# corosync.service and pacemaker.service are no longer aliases of holdfast.service.
[ ! -d /run/systemd/system ] || systemctl daemon-reload
