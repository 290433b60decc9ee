#!/bin/sh
# Runs when the packages of Corosync, Pacemaker and sbd are gone: as postinst of the deb, and as posttrans of the rpm.
# It restores their agents and directories, removes the links that they have left in /etc/systemd/system, and reloads
# systemd. For the rpm it also creates the unit aliases.
set -e
/usr/lib/holdfast/keep-agents restore
hcs node setup --commands=only --dirs unit=/usr/lib/systemd/system
