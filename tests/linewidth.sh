#!/bin/sh
# linewidth.sh - check that Go files which are newer than the limit have at most 120 columns; a tab counts as four.
set -eu
cd "$(dirname "$0")/.."
before_limit=0de2ac97
added=$(git diff --name-only --diff-filter=A $before_limit -- '*.go')
status=0
for file in $added $(git ls-files --others --exclude-standard '*.go'); do
	expand -t 4 "$file" | LC_ALL=C.UTF-8 grep -n '.\{121\}' | sed "s|^\([0-9]*\):.*|$file:\1: longer than 120 columns|" |
		grep . && status=1
done
exit $status
