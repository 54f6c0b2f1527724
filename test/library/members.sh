#!/bin/bash
# A watch changes its member in the middle of transactions, and `lbctl watch` waits for its own.
# Both see each revision once, in order and whole.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
unset LBSTATE_PROJECT
export XDG_CONFIG_HOME=/nonexistent

# same WHAT FOUND EXPECTED
same() {
    [[ $2 == "$3" ]] || fail "$1: found \"$2\", expected \"$3\""
}

# is_applied BODY: sends the transaction. 409: an earlier try was applied.
is_applied() {
    local status
    status=$(request 3 /2.0/transactions -o /dev/null -w '%{http_code}' -d "$1")
    [[ $status != 40[04] ]] || die "the transaction was refused with $status"
    [[ $status == 200 || $status == 409 ]]
}

# pair N: creates the projects aN and bN in one transaction.
pair() {
    local create='{"op": "create", "kind": "project", "record": {"name": "%s"}}' body
    # shellcheck disable=SC2059
    printf -v body "{\"operations\": [$create, $create]}" "a$1" "b$1"
    eventually is_applied "$body" || die "the transaction $1 isn't applied"
}

# pairs FIRST LAST
pairs() {
    for ((n = $1; n <= $2; n++)); do
        pair "$n"
    done
}

cluster start -n 3 --loopback
await 'Survives 1 more failure' lb 3 cluster list
test/library/follow "$dir"/node{1,2,3}/unix.socket >"$work/followed" &
"$LBCTL" --socket "$dir/node1/unix.socket" watch --all-projects --kind project --since 0 \
    >"$work/watched" 2>"$work/notes" &
watcher=$!
await '^all [0-9]* default$' cat "$work/followed"
await ' create project default' cat "$work/watched"

for k in 1 2; do
    pairs $((k * 20 - 19)) $((k * 20 - 15))
    cluster stop-node "$k" &
    pairs $((k * 20 - 14)) $((k * 20 - 5))
    wait $! || die "node$k doesn't stop"
    pairs $((k * 20 - 4)) $((k * 20))
    await " b$((k * 20))\$" cat "$work/followed"
    grep -q "^lost .*/node$k/" "$work/followed" || fail "the loss of node$k wasn't reported"
    cluster start-node "$k"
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
