#!/bin/bash
# A running server that joins a cluster is killed just before each step that it takes, in turn. At
# its next start it either stands alone as before, and joins by the same command, or it goes on.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

! is_sanitized || skip "the sanitizers' libraries must be loaded before any other"

either_has_ended() {
    has_ended new || ! kill -0 "$command" 2>/dev/null
}

is_member() {
    request new /1.0/cluster | grep -q '"enabled":true'
}

cluster start -n 1 --loopback
must lb 1 cluster enable node1 "$(cluster_setting prefix).1:$(cluster_setting port)"
address=$(cluster_setting prefix).2:$(cluster_setting port)

n_alone=0
n_member=0
joined=no
for ((step = 1; step <= 300; step++)); do
    rm -rf "$work/new" "$work/new.sock" "$work/note"
    start_daemon new "${kill_at[@]}" KILL_AT="$step"
    if ! becomes_ready new; then
        [[ -s $work/note ]] || die "it ends by itself, not by its step $step"
        continue # That start is another test's.
    fi
    lb 1 cluster add new | tail -n 1 >"$work/token"
    # It waits for the server to come back, which this test sees to.
    "$LBCTL" --socket "$work/new.sock" cluster join "@$work/token" "$address" >"$work/out" 2>&1 &
    command=$!
    eventually either_has_ended || die "the join doesn't end at step $step"
    # A killed server closes its connections before its process is gone.
    if [[ ! -s $work/note ]]; then
        wait "$command" || die "it doesn't join: $(cat "$work/out")"
        joined=yes
        break
    fi
    kill_daemon new
    kill "$command" 2>/dev/null
    wait "$command" 2>/dev/null
    call=$(cat "$work/note")
    start_daemon new
    becomes_ready new || die "after step $step ($call) it doesn't start"
    if is_member; then
        n_member=$((n_member + 1))
    else
        n_alone=$((n_alone + 1))
        lb new cluster join "@$work/token" "$address" >"$work/out" 2>&1 ||
            die "after step $step ($call) it can't join again: $(cat "$work/out")"
    fi
    await '^new.*ONLINE' lb 1 cluster list --format csv
    lb 1 cluster remove new >/dev/null || lb 1 cluster remove --force new >/dev/null ||
        fail "the member can't be removed after step $step ($call)"
    kill_daemon new
    echo "step $step: $call"
done
[[ $joined == yes ]] || fail "it never joined without being killed"
[[ $n_alone -gt 0 && $n_member -gt 0 ]] ||
    fail "it was killed $n_alone times before it was a member, and $n_member times after"
echo "a server that was killed while it joined stood alone $n_alone times, and went on $n_member times"
