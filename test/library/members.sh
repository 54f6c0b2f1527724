#!/bin/bash
# A watch changes its member in the middle of transactions, and `lbctl watch` waits for its own.
# Both see each revision once, in order and whole.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/integration/cluster_common.bash
. "$top/test/integration/cluster_common.bash"
unset LBSTATE_PROJECT
export XDG_CONFIG_HOME=/nonexistent
children=()

end_children() {
    [[ ${#children[@]} -eq 0 ]] || kill "${children[@]}" 2>/dev/null
    clean_up
}
trap end_children EXIT

# same WHAT FOUND EXPECTED
same() {
    [[ $2 == "$3" ]] || fail "$1: found \"$2\", expected \"$3\""
}

# pair N: creates the projects aN and bN in one transaction. 409: an earlier try was applied.
pair() {
    local create='{"op": "create", "kind": "project", "record": {"name": "%s"}}' body status=
    # shellcheck disable=SC2059
    printf -v body "{\"operations\": [$create, $create]}" "a$1" "b$1"
    until [[ $status == 200 || $status == 409 ]]; do
        status=$(curl -s -o /dev/null -w '%{http_code}' --unix-socket "$dir/node3/unix.socket" \
            -d "$body" http://lbstate/2.0/transactions)
        [[ $status != 40[04] ]] || die "the transaction was refused with $status"
    done
}

# pairs FIRST LAST
pairs() {
    for ((n = $1; n <= $2; n++)); do
        pair "$n"
    done
}

"$top/contrib/cluster" start -n 3 --loopback "$dir" >"$work/out" 2>&1 || die "$(cat "$work/out")"
await 'Survives 1 more failure' lb 3 cluster list
test/library/follow "$dir"/node{1,2,3}/unix.socket >"$work/followed" &
children+=($!)
"$LBCTL" --socket "$dir/node1/unix.socket" watch --all-projects --kind project --since 0 \
    >"$work/watched" 2>"$work/notes" &
watcher=$!
children+=("$watcher")
await '^all [0-9]* default$' cat "$work/followed"
await ' create project default' cat "$work/watched"

for k in 1 2; do
    pairs $((k * 20 - 19)) $((k * 20 - 15))
    "$top/contrib/cluster" stop-node "$k" "$dir" >/dev/null &
    pairs $((k * 20 - 14)) $((k * 20 - 5))
    wait $! || die "node$k doesn't stop"
    pairs $((k * 20 - 4)) $((k * 20))
    await " b$((k * 20))\$" cat "$work/followed"
    grep -q "^lost .*/node$k/" "$work/followed" || fail "the loss of node$k wasn't reported"
    "$top/contrib/cluster" start-node "$k" "$dir" >/dev/null || die "node$k doesn't start"
    await 'Survives 1 more failure' lb "$k" cluster list
done
await ' b40$' cat "$work/watched"

same "the library's events" "$(grep -v '^lost' "$work/followed" | cut -d' ' -f1,3-)" \
    "$(echo 'all default' && for n in {1..40}; do echo "changes a$n b$n"; done)"
same "the lines of lbctl" "$(tail -n +2 "$work/watched")" \
    "$(awk '/^changes/ { print $2, "create project", $3; print $2, "create project", $4 }' "$work/followed")"
grep '^changes' "$work/followed" | cut -d' ' -f2 | sort -cnu || fail "the revisions don't rise"

kill -INT "$watcher"
wait "$watcher"
same "the exit code after SIGINT" $? 0
same "the notes of lbctl" "$(cut -d: -f1 "$work/notes")" $'Warning\nConnected again\nTo go on from here'
read -ra position < <(sed -n 's/^To go on from here: //p' "$work/notes")

# Each of these ends because its reader does.
lb 3 project create c --description $'\e[2J\xc2\x9b\n' >/dev/null
same "going on" "$(lb 2 watch -q --all-projects "${position[@]}" | head -n 1 | cut -d' ' -f2-)" \
    'create project c "\x1b[2J\x9b\n"'
lb 2 watch -q --project c --format json "${position[@]}" | sed -n '/"create"/{p;n;p;q}' >"$work/json"
same "the exit code after a closed pipe" "${PIPESTATUS[0]}" 0
grep -q '^{"revision":[0-9]*,"type":"create","kind":"project",.*"\\u001B\[2J\\u009B\\n"' "$work/json" ||
    fail "the change as JSON: $(cat "$work/json")"
grep -q '^{"revision":[0-9]*,"type":"progress"}$' "$work/json" || fail "JSON has no progress line"
same "another history" "$(lb 2 watch -q --since 1 --history x | head -n 2 | cut -d' ' -f2-4)" \
    $'reset: all records\ncreate project default'

for wrong in --since=-1 --since=1x '--kind=project,' --kind=lb --history=x --format=yaml --network=; do
    lb 1 watch "$wrong" 2>/dev/null
    same "the exit code of $wrong" $? 2
done
lb 1 watch --since 0 >/dev/full 2>/dev/null
same "the exit code with a full disk" $? 1
lb 9 watch 2>/dev/null
same "the exit code without a daemon" $? 3
((n_failed == 0))
