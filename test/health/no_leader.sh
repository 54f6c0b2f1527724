#!/bin/bash
# A removal outlasts an election, and a member without a majority lists its own view.
set -u
# shellcheck source=test/health/common.bash
. "$(dirname "$0")/common.bash"

# A follower learns of a removal with a later heartbeat.
count_known_members() {
    get "$1" /internal/cluster/view | grep -o '"server_name"' | wc -l
}

cluster start -n 3 --loopback
find_voters
must_write "$l"
await '^lbstate_link_sent_bytes_total [1-9]' all_metrics "$l"
lb "$l" config set cluster.offline_threshold=60 || die "the threshold can't be set"

# The removal waits for the suspended voter. Meanwhile the leader loses its majority.
fault stop "$a"
lb "$l" cluster remove --force "node$b" >"$work/removal.log" 2>&1 &
removal=$!
await 'request="cluster_member_remove"' all_metrics "$l" "$b"
fault stop "$b"
await "^node$l,BLOCKED,Own view of node$l" states "$l"
await '^lbstate_cluster_leader 0' all_metrics "$l"
# contrib/kill would use up seconds of the removal's time while it looks for the leader.
kill -CONT "$(<"$dir/node$a/pid")" "$(<"$dir/node$b/pid")"
wait "$removal" || die "an election has ended the removal"
await 'add a third member' lb "$l" cluster list
await '^2$' count_known_members "$l"

fault kill9 "$a"
states "$l" >"$work/list" 2>"$work/list.log" && die "a list without a leader succeeds"
diff - "$work/list" < <(sort <<END
node$a,OFFLINE,Own view of node$l: doesn't answer,database
node$l,BLOCKED,Own view of node$l: reaches no leader,database
END
) || die "the own view is wrong"
grep -q "own view.*of its 2 voters, 2 must be up" "$work/list.log" || die "the reason is missing"
await 'status 503' get "$l" /internal/ready
fault start "$a"
await_ready "$l"
must_write "$l"
