#!/bin/bash
# The followers tell a killed leader from a silent one, and their clients' writes outlast both.
set -u
# shellcheck source=test/health/common.bash
. "$(dirname "$0")/common.bash"

# expect_reason REASON: a follower has given up the leader $l for it.
expect_reason() {
    cat "$dir/node$a/log" "$dir/node$b/log" | grep -q "Lost the leader.*\"leader\":$l,.*$1" ||
        die "no follower of node$l says: $1"
}

cluster start -n 3 --loopback
find_voters
must_write "$a"
must_write "$b"
fault kill9 "$l"
must_write "$a"
must_write "$b"
expect_reason 'its process has ended'

fault start "$l"
await_ready "$l"
must_write "$l"
await '^3$' eval "states $a | grep -c ,ONLINE,"
find_voters
fault stop "$l"
must_write "$a"
must_write "$b"
expect_reason 'it is silent'
kill -CONT "$(<"$dir/node$l/pid")"
