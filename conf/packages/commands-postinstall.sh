#!/bin/sh
# Removes the links that the packages of Corosync, Pacemaker and sbd have left in /etc/systemd/system, and reloads
# systemd. The package's own files are in place already, and stay as they are.
set -e
hcs node setup --commands=only --dirs unit=/usr/lib/systemd/system
