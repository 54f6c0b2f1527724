#!/bin/bash
# A node that joins is killed just before each step that it takes, in turn, until none is left. Each
# time the same command goes on from there and the node becomes a member. At every third step another
# node is killed there, too, and what it left is undone: nothing of it remains.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

! is_sanitized || skip "the sanitizers' libraries must be loaded before any other"

# start NAME [VARIABLE=VALUE...]: a node that joins with $token.
start() {
    start_daemon "$@" --join "$token" --cluster-address "$address"
}

# interrupt NAME STEP: a node that is killed before that step; false if it takes no such step.
interrupt() {
    rm -f "$work/note"
    token=$(lb 1 cluster add "$1" | tail -n 1)
    start "$1" "${kill_at[@]}" KILL_AT="$2"
    ! becomes_ready "$1" || return 1
    [[ -s $work/note ]] || die "$1 ended by itself, not by its step $2"
}

is_listed() {
    lb 1 cluster list --format csv | grep -q "^$1,"
}

# undo STEP CALL: a node that is killed before that step, and what undoes it.
undo() {
    if ! interrupt undone "$1"; then
        # The last steps come from several threads: it was ready before it took as many, and may
        # have been killed by now. Force removes it in either case.
        lb 1 cluster remove --force undone >/dev/null ||
            fail "a member that was ready before its step $1 ($2) can't be removed"
        kill_daemon undone
        rm -rf "$work/undone" "$work/undone.sock"
        return
    fi
    if is_listed undone; then
        lb 1 cluster remove --force undone >/dev/null || fail "step $1 ($2) can't be undone"
    else
        lb 1 cluster revoke-token undone >/dev/null || fail "the token isn't there after step $1 ($2)"
    fi
    ! is_listed undone || fail "it is still a member after step $1 ($2) was undone"
    start undone
    if becomes_ready undone; then
        # It knew already that it is a member, and wasn't there to be told that it is one no more.
        await_log undone 'No other member knows the key'
        kill_daemon undone
    else
        await_exit 1 undone
    fi
    ! is_listed undone || fail "it is a member again after step $1 ($2) was undone"
    rm -rf "$work/undone" "$work/undone.sock"
}

cluster start -n 3 --loopback
address=$(cluster_setting prefix).4:$(cluster_setting port)

declare -A seen=()
for ((step = 1; step <= 200; step++)); do
    # Killed and repeated.
    if ! interrupt again "$step"; then
        break
    fi
    call=$(<"$work/note")
    seen[$call]=$((${seen[$call]:-0} + 1))
    start again
    becomes_ready again || die "after step $step ($call) joining can't be repeated"
    await '^again.*ONLINE' lb 1 cluster list --format csv
    [[ $(grep -c , <<<"$output") -eq 4 ]] || fail "after step $step ($call) the members are: $output"
    lb 1 cluster remove again >/dev/null ||
        fail "the member can't be removed after step $step ($call)"
    kill_daemon again
    rm -rf "$work/again" "$work/again.sock"
    echo "step $step: $call"

    if ((step % 3 == 0)); then
        undo "$step" "$call"
    fi
done
((step <= 200)) || fail "it never joined without being killed"
kill_daemon again
lb 1 cluster remove --force again >/dev/null
[[ $(lb 1 cluster list --format csv | grep -c ,) -eq 3 ]] || fail "not three members are left"

# It was killed where it should have been.
# (The tunnel's thread has steps of its own, so that the numbers shift, and one call may be missed.)
for call in mkdir openat renameat fsync SSL_do_handshake; do
    [[ ${seen[$call]:-0} -gt 0 ]] || fail "it was never killed before $call"
done
echo "a node that was killed at any of its $((step - 1)) steps joins, or leaves nothing"
