#!/bin/bash
# The disk of a voter hangs in an idle cluster of four. The stand-by must get its vote.
set -u
# shellcheck source=test/health/common.bash
. "$(dirname "$0")/common.bash"

# expect_replacement K OTHER: freezes node K, and watches through the node OTHER.
expect_replacement() {
    fault freeze "$1"
    await "^node$1,BLOCKED,.*its disk.*,database-standby$" states "$2"
    await 'status 503' get "$1" /internal/ready
    await 'Survives 1 more failure\.' lb "$2" cluster list
    must_write "$2"
    fault thaw "$1"
    await "^node$1,ONLINE" states "$2"
    await_ready "$1"
}

cluster start -n 4 --disk 100
find_voters
expect_replacement "$a" "$b"
find_voters
expect_replacement "$l" "$b"
