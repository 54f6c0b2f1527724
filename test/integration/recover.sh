#!/bin/bash
# A majority that is lost for good is given up, on real clusters of four and of five: the member with
# the longest log becomes the cluster with all that was acknowledged. Those that were given up come
# back with their old disks and are turned away, then join anew with empty ones.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# recover K ARGUMENT...: lbstated --recover on node K's state directory.
recover() {
    recover_state "$dir/node$1/state" "${@:2}" </dev/null >"$work/out" 2>&1
}

# is_refused_without_leader K OTHER ARGUMENT...: the recovery of node K is refused. False while node
# OTHER still reports the dead leader.
is_refused_without_leader() {
    recover "$1" "${@:3}" && die "node$1 is recovered: $(<"$work/out")"
    ! grep -q "as node$2 reports" "$work/out"
}

# write K FROM TO: records, acknowledged by node K.
write() {
    local i
    for ((i = $2; i <= $3; i++)); do
        lb "$1" lb create ovn0 "192.0.2.1$i" >/dev/null || die "node$1 takes no write"
        written+=("192.0.2.1$i")
    done
}

nothing_is_lost() {
    has_load_balancers "$1" "${written[@]}"
}

# come_back NODES: with their old disks, at once. Each is told, and stays away.
come_back() {
    local k
    fault start "$1"
    for k in ${1//,/ }; do
        await 'This node was removed from its cluster.*lbstated --reinstate' cat "$dir/node$k/log"
        cluster stop-node "$k"
    done
}

# join K LEADER: node K, emptied, as a new member.
join() {
    rm -rf "$dir/node$1/state"
    lb "$2" cluster add "node$1" | tail -n 1 >"$dir/node$1/token"
    cluster start-node "$1"
    await_ready "$1"
    await "^node$1,.*ONLINE" lb "$2" cluster list --format csv
}

# history_of K: the id of the history that the revisions of node K belong to.
history_of() {
    request "$1" /1.0/projects/default --include | tr -d '\r' | sed -n 's/^Lbstate-History: //p'
}

# -- Four: two of the three voters are lost -----------------------------------------------------

written=()
cluster start -n 4 --loopback
make_networks 1
lb 1 cluster add late >/dev/null || die "there is no join token"
write 1 10 29
history=$(history_of 3)
[[ ${#history} -eq 32 ]] || fail "the history has no id, but \"$history\""
changed_at=$(request 3 '/2.0/history?limit=1' | grep -o '"time":"[^"]*' | head -n 1 | cut -d '"' -f 4)
fault kill9 1,2
recover 3 --yes && fail "a node that runs is recovered"
said 'Stop the service first'
cluster stop-node 3
before=$(cd "$dir/node3/state" && find . -type f ! -name lock -exec md5sum {} + | sort)
# node4 answers and has no vote, so that node3 can't be elected.
eventually is_refused_without_leader 3 4 || die "node4 still reports a leader"
said 'Nothing was changed.* with a terminal .* or add --yes'
said "That revision was written at $changed_at\."
said 'node4: the log goes to entry'
said 'node1: doesn'
grep -E 'answer at ([^ ]+): \1' "$work/out" && fail "an address is named twice"
said '20 load balancers'
said 'Given up: node1, node2, node4\.'
[[ $(cd "$dir/node3/state" && find . -type f ! -name lock -exec md5sum {} + | sort) == "$before" ]] ||
    fail "something was changed: $(ls -R "$dir/node3/state")"
cluster stop-node 4
recover 3 --yes || die "node3 can't be recovered: $(cat "$work/out")"
cluster start-node 3
await_ready 3
await '^node3,.*database-leader' lb 3 cluster list --format csv
nothing_is_lost 3
new=$(history_of 3)
[[ ${#new} -eq 32 && $new != "$history" ]] || fail "clients can't tell that revisions may be given again"
[[ -z $(lb 3 cluster list-tokens --format csv) ]] || fail "a join token of the lost cluster is left"
write 3 30 31
come_back 1,2,4
[[ $(lb 3 cluster list --format csv | wc -l) -eq 1 ]] || fail "there are others: $(lb 3 cluster list)"
[[ -e $dir/node3/state/former.json ]] || fail "those that were told once are forgotten"
join 1 3
join 2 3
await 'Survives 1 more failure' lb 3 cluster list
write 1 32 33
for k in 1 2 3; do
    nothing_is_lost "$k"
done
cluster stop

# -- Five: three are lost, and one of the others has more ----------------------------------------

written=()
dir=$work/five
cluster start -n 5 --loopback
make_networks 1
write 1 10 14
cluster stop-node 4
write 2 15 19
await '^node5,.*ONLINE' lb 5 cluster list --format csv
fault kill9 1,2,3
eventually is_refused_without_leader 4 5 --yes || die "node5 still reports a leader"
said 'node5 has a longer log'
cluster stop-node 5
# A member that node5 was told of, though its log lacks the record: no other may ever get the id.
printf -v pin '%064d' 0
sed -i -e 's/"checksum":"[0-9a-f]*",//' -e "s/],\"tokens\"/,{\"id\":90,\"name\":\"lost\",\"address\":\"127.0.0.1:1\",\
\"raft_address\":\"@lost\",\"pin\":\"$pin\"}&/" "$dir/node5/state/cluster.json"
recover 5 --yes || die "node5 can't be recovered: $(cat "$work/out")"
cluster start-node 5
await_ready 5
nothing_is_lost 5
come_back 1,2,3,4
join 4 5
join 1 5
await 'Survives 1 more failure' lb 5 cluster list
nothing_is_lost 4
grep -q '"id":91,"name":"node4"' "$dir/node5/state/cluster.json" ||
    fail "node4 doesn't have the next id: $(cat "$dir/node5/state/cluster.json")"

# Its log is damaged, but the others have all of it.
cluster stop-node 4
rm "$dir"/node4/state/engine/metadata?
await 'database-leader' lb 5 cluster list
recover 4 --yes --accept-loss && fail "a member of a cluster that lives is recovered"
said 'The cluster has a leader'
