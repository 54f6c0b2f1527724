#!/bin/bash
# State directories with schemas 1 and 2, as their releases left them after kill -9: this version
# gives the answers that the release gave, and goes on from there.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# compare WHEN: line N of `targets` was answered with the file answers/N.
compare() {
    local n=0 target
    while read -r target; do
        n=$((n + 1))
        request state "$target" | cmp - "$work/answers/$n" || fail "$1 $target has another answer"
    done <"$work/targets"
    [[ $n -eq 12 ]] || fail "$n answers were compared"
}

for archive in format-1 schema-2-state; do
    tar -C "$work" --no-same-owner -xJf "$top/test/data/$archive.tar.xz" || die "$archive can't be read"
    serve state
    compare "After the upgrade of $archive"
    lb state sql --format csv "SELECT value FROM networks_forwards_config WHERE key = 'user.count'" |
        grep -qx 1100 || fail "the view of the configs lacks the last change"
    lb state lb create ovn0 203.0.113.251 2>&1 | grep -q overlaps || fail "the address of the forward is free"
    lb state lb create ovn0 203.0.113.252 && lb state lb delete ovn0 203.0.113.252 || fail "no record can be written"

    kill_daemon state
    serve state
    compare "After a restart of $archive"
    kill_daemon state
    rm -r "$work/state"
done
