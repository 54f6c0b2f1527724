#!/bin/bash
# A firewall drops the connections of one voter in one direction. The cluster must not rely on it.
set -u
# shellcheck source=test/health/common.bash
. "$(dirname "$0")/common.bash"

cluster start -n 3
find_voters

echo "The others can't connect to node$a."
fault oneway-in "$a"
await 'Survives no failure' lb "$l" cluster list
await "Member node$a is cut off from the leader" states "$a"
await 'status 503' get "$a" /internal/ready
fault heal
await 'Survives 1 more' lb "$a" cluster list
find_voters

echo "node$a can't connect to the others, but answers their heartbeats."
fault oneway-out "$a"
await "^node$a,BLOCKED,.*firewall" states "$l"
await "Survives no failure: unblock node$a" lb "$l" cluster list
await 'status 503' get "$a" /internal/ready
await '^lbstate_ready 0' all_metrics "$a"
await "^lbstate_cluster_member_healthy{member=\"node$a\"} 0" all_metrics "$l" "$b"
await '^lbstate_cluster_survivable_failures 0' all_metrics "$l" "$b"
await "can't lead" lb "$l" cluster transfer "node$a"
lb "$l" cluster remove "node$b" || die "node$b can't be removed"
must_write "$l"

fault heal "$a"
await "^node$a,ONLINE,.*database\"\?$" states "$l"
await_ready "$a"
