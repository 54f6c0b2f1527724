#!/bin/bash
# lbstated --recover is killed just before each step that it takes on the disk, in turn, until none is
# left. Each time the same command goes on from there, or finds that all was done, or the service
# starts on what it left; and no record is missing.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

! is_sanitized || skip "the sanitizers' libraries must be loaded before any other"

recover() {
    env "$@" "$LBSTATED" --recover --yes --state-dir "$work/state" >"$work/out" 2>&1 </dev/null
}

# The service starts, leads, and has the record.
serves_the_record() {
    serve state
    has_load_balancers state 192.0.2.150
    kill_daemon state
}

cluster start -n 3 --loopback
make_networks 1
lb 1 lb create ovn0 192.0.2.150 >/dev/null || die "no record can be made"
cluster stop
# Further copies skip the holes, so they don't read the space that the engine has reserved.
cp -r --sparse=always "$dir/node2/state" "$work/stopped"

for ((step = 1; ; step++)); do
    rm -rf "$work/state" "$work/note"
    cp -r --sparse=always "$work/stopped" "$work/state"
    if recover "${kill_at[@]}" KILL_AT="$step"; then
        break
    fi
    [[ -s $work/note ]] || die "it failed by itself, not by its step $step: $(cat "$work/out")"
    call=$(cat "$work/note")
    if [[ -e $work/state/recovery/ready ]]; then
        n_committed=$((${n_committed:-0} + 1))
        serves_the_record
    elif ! recover && ! grep -q 'nothing to recover' "$work/out"; then
        fail "after step $step ($call): $(cat "$work/out")"
    fi
    [[ ! -e $work/state/recovery ]] || fail "a copy is left after step $step ($call)"
done
serves_the_record
[[ $step -gt 20 ]] || fail "it took $step steps only"
[[ ${n_committed:-0} -gt 3 ]] || fail "it was killed ${n_committed:-0} times within the exchange"
