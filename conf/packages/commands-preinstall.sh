#!/bin/sh
# The agents may have been upgraded since holdfast was installed. deb calls with a verb, rpm with a number.
set -e
[ -x /usr/lib/holdfast/keep-agents ] || exit 0 # holdfast is unpacked in the same run
case $1 in
[0-9]*) /usr/lib/holdfast/keep-agents save rpm ;;
*) /usr/lib/holdfast/keep-agents save deb ;;
esac
