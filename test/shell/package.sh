#!/bin/bash
# contrib/package deletes its folder, but never one with other files.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

mkdir "$work/packages"
echo precious >"$work/packages/file"
exits 1 "$top/contrib/package" "$work/packages"
said 'has other files: name a new folder'
[[ $(<"$work/packages/file") == precious ]] || fail "a file of somebody else is gone"
