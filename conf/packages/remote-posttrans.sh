#!/bin/sh
# rpm removes the replaced packages only after postinstall.sh.
/usr/lib/holdfast/keep-agents restore
