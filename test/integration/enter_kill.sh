#!/bin/bash
# A running server that joins a cluster is killed just before each step that it takes, in turn. At
# its next start it either stands alone as before, and joins by the same command, or it goes on.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/integration/cluster_common.bash
. "$top/test/integration/cluster_common.bash"
KILL_AT_LIBRARY=${KILL_AT_LIBRARY:-$PWD/test/lib/.libs/kill_at.so}

if grep -q -e '-fsanitize=' "$PWD/Makefile"; then
    echo "the sanitizers' libraries must be loaded before any other"
    exit 77
fi

# ctl ARGUMENT...: lbctl on the server that joins.
ctl() {
    timeout 90 "$LBCTL" --socket "$work/new.sock" "$@"
}

# start [VARIABLE=VALUE...]
start() {
    env "$@" "$LBSTATED" --state-dir "$work/new" --socket "$work/new.sock" >>"$work/new.log" 2>&1 &
    extra=$!
}

# True once it is ready, false if it ended before.
started() {
    local i
    for ((i = 0; i < 1200; i++)); do
        curl -s --fail --max-time 5 --unix-socket "$work/new.sock" http://x/internal/ready >/dev/null &&
            return
        kill -0 "$extra" 2>/dev/null || return 1
        sleep 0.05
    done
    die "the server is neither ready nor gone within a minute"
}

end() {
    kill -KILL "$extra" 2>/dev/null
    wait "$extra" 2>/dev/null
    extra=
}

is_member() {
    curl -s --max-time 30 --unix-socket "$work/new.sock" http://x/1.0/cluster | grep -q '"enabled":true'
}

"$top/contrib/cluster" start -n 1 --loopback "$dir" >"$work/out" 2>&1 || die "$(cat "$work/out")"
number=$((RANDOM % 5000 + 20000))
lb 1 cluster enable node1 "127.0.0.1:$number" >/dev/null 2>&1 || die "there is no cluster"
address=127.0.0.1:$((number + 1))

n_alone=0
n_member=0
joined=no
for ((step = 1; step <= 300; step++)); do
    rm -rf "$work/new" "$work/new.sock" "$work/note"
    start LD_PRELOAD="$KILL_AT_LIBRARY" KILL_AT="$step" KILL_NOTE="$work/note"
    if ! started; then
        end
        continue # That start is another test's.
    fi
    lb 1 cluster add new | tail -n 1 >"$work/token"
    # It waits for the server to come back, which this test sees to.
    ctl cluster join "@$work/token" "$address" >"$work/out" 2>&1 &
    command=$!
    while kill -0 "$extra" 2>/dev/null && kill -0 "$command" 2>/dev/null; do
        sleep 0.05
    done
    # A killed server closes its connections before its process is gone.
    if [[ ! -s $work/note ]]; then
        wait "$command" || die "it doesn't join: $(cat "$work/out")"
        joined=yes
        break
    fi
    end
    kill "$command" 2>/dev/null
    wait "$command" 2>/dev/null
    call=$(cat "$work/note")
    start
    started || die "after step $step ($call) it doesn't start"
    if is_member; then
        n_member=$((n_member + 1))
    else
        n_alone=$((n_alone + 1))
        ctl cluster join "@$work/token" "$address" >"$work/out" 2>&1 ||
            die "after step $step ($call) it can't join again: $(cat "$work/out")"
    fi
    await '^new.*ONLINE' lb 1 cluster list --format csv
    lb 1 cluster remove new >/dev/null || lb 1 cluster remove --force new >/dev/null ||
        fail "the member can't be removed after step $step ($call)"
    end
    echo "step $step: $call"
done
[[ $joined == yes ]] || fail "it never joined without being killed"
[[ $n_alone -gt 0 && $n_member -gt 0 ]] ||
    fail "it was killed $n_alone times before it was a member, and $n_member times after"
[[ $n_failed -eq 0 ]] || exit 1
echo "a server that was killed while it joined stood alone $n_alone times, and went on $n_member times"
