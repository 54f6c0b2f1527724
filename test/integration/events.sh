#!/bin/bash
# Events of a cluster of three real daemons on the loopback network: each change is told once on
# each member, whoever leads, and also if the leader dies during writes.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

LISTEN=$PWD/test/integration/listen

# times_heard K WORDS: how many lines with WORDS the subscriber of node K has written.
times_heard() {
    grep -c -- "$2" "$work/heard$1"
}

has_heard() {
    (($(times_heard "$2" "$3") >= $1))
}

# await_said N K WORDS: until there are N of them.
await_said() {
    eventually has_heard "$@" ||
        die "the subscriber of node$2 hasn't $1 times \"$3\": $(cat "$work/heard$2")"
}

change_project() {
    lb 1 project set p1 "user.n=$SRANDOM" >/dev/null
    cat "$work/monitor"
}

# heard K PROJECT: node K's subscriber hears that it was created.
heard() {
    await_said 1 "$1" "/1.0/projects/$2\""
}

cluster start -n 3 --loopback
await 'Survives 1 more failure' lb 3 cluster list
for k in 1 2 3; do
    "$LISTEN" "$dir/node$k/unix.socket" 'type=lifecycle&all-projects=true' >"$work/heard$k" 2>&1 &
done
for k in 1 2 3; do
    await_said 1 $k '^listening$'
done

# -- By whom, and where -----------------------------------------------------------------

for k in 1 2 3; do
    lb $k project create "p$k" >/dev/null || fail "node$k takes no write"
done
for k in 1 2 3; do
    heard $k p3
    for by in 1 2 3; do
        [[ $(times_heard $k "/1.0/projects/p$by\",\"requestor\":{\"username\":\"$(id -un)\",\"protocol\":\"unix\",\"address\":\"@\"}},\"location\":\"node$by\"") -eq 1 ]] ||
            fail "node$k doesn't tell who made p$by: $(cat "$work/heard$k")"
    done
done

first=$(leader 1)
if has_tool incus; then
    INCUS_CONF=$work/incus INCUS_SOCKET=$dir/node$first/unix.socket \
        incus monitor --all-projects --format=json >"$work/monitor" 2>&1 &
    # Until it listens: what it then hears of it hears of once.
    await project-updated change_project
    grep -q '"location":"node1"' "$work/monitor" ||
        fail "incus monitor hears nothing: $(cat "$work/monitor")"
fi

# -- Members, tokens and groups -------------------------------------------------------------

lb 2 cluster group create g1 >/dev/null || fail "node2 creates no group"
lb 3 cluster set node1 user.a=1 >/dev/null || fail "node3 changes no member"
lb 2 cluster add node4 >/dev/null || fail "node2 creates no token"
lb 3 cluster revoke-token node4 >/dev/null || fail "node3 revokes no token"
for k in 1 2 3; do
    await_said 1 $k cluster-token-revoked
    [[ $(grep -o '"cluster-[a-z-]*' "$work/heard$k" | tr -d '\n') == \
        '"cluster-group-created"cluster-member-updated"cluster-token-created"cluster-token-revoked' ]] ||
        fail "node$k doesn't tell each change of the cluster once: $(cat "$work/heard$k")"
done

# -- Another member leads -----------------------------------------------------------------

lb "$first" cluster transfer >/dev/null || fail "node$first can't give leadership away"
lb "$first" project create after-transfer >/dev/null || fail "no write after the leader changed"
for k in 1 2 3; do
    heard $k after-transfer
done

# -- The leader dies during writes --------------------------------------------------------

second=$(leader "$first")
writers=()
for k in 1 2 3; do
    for ((i = 0; i < 5000; i++)); do
        [[ ! -e $work/killed ]] || break
        # Errors are expected on the node that dies. The records show what was applied.
        lb $k project create "during-$k-$i" >/dev/null 2>&1
    done &
    writers+=($!)
done
await_said 30 "$first" during-
fault kill9 "$second"
touch "$work/killed"
wait "${writers[@]}"
lb "$first" project create after-kill >/dev/null || fail "no write after the leader died"
lb "$first" query /1.0/projects | grep -o 'projects/[a-z0-9-]*' | grep -v /default | sort >"$work/created"
for k in 1 2 3; do
    [[ $k -ne $second ]] || continue
    await_said 1 $k 'after-kill\|^closed'
    [[ $(times_heard $k '^closed') -eq 0 ]] || die "node$k: $(grep '^closed' "$work/heard$k")"
    await_said "$(wc -l <"$work/created")" $k project-created
    grep project-created "$work/heard$k" | grep -o 'projects/[a-z0-9-]*' | sort | diff "$work/created" - ||
        fail "node$k doesn't tell each change once"
done
lb "$first" cluster remove "node$second" --force >/dev/null || fail "node$second isn't removed"
for k in 1 2 3; do
    [[ $k -eq $second ]] ||
        await_said 1 $k "cluster-member-removed\",\"source\":\"/1.0/cluster/members/node$second\""
done
if [[ -e $work/monitor ]]; then
    await after-kill cat "$work/monitor"
fi
