#!/bin/bash
# A recovered member stops the members that it gave up. A recovered copy of a living member doesn't.
set -u
# shellcheck source=test/procedures/machines.bash
. "$(dirname "$0")/machines.bash"

# Sends writes to machine $1 until its daemon ends. Fails if one is acknowledged.
acknowledges_nothing() {
    local end=$((SECONDS + wait_s))
    while is_running "$1" && ((SECONDS < end)); do
        [[ -S $work/$1.sock ]] && on "$1" lbctl project create "lost-$1" >/dev/null 2>&1 &&
            die "$1 acknowledged a write"
        sleep 0.02
    done
}

old_members_return() {
    start n1 n2
    acknowledges_nothing n1
    are_removed n1 n2
    await_log n1 'member n3 continues without it. Keep '
}

old_members_are_told_each_time() {
    load n3 recovered
    start n3
    write n3 b
    old_members_return
    old_members_return
    stop n3
    start n3
    has n3 a b
    load n1 n1
    load n2 n2
    configure n1 'latency = 30' # It doesn't connect before its engine starts.
    old_members_return
    # No notice reaches this one.
    load_elsewhere n1
    start n4
    are_removed n4
}

running_members_are_told() {
    start n1 n2 n3
    is_healthy n1
    load n3 recovered
    start n3
    are_removed n1 n2
}

a_copy_of_the_leader_is_ignored() {
    start n1 n2 n3
    make_leader n3
    load_elsewhere recovered
    start n4
    await_log n4 'is a copy of a member that still runs'
    must eventually test ! -e "$(state_of n4)/former.json"
    write n1 b
    is_healthy n2
    has n4 a
}

a_copy_is_ignored_while_the_member_restarts() {
    must on n3 systemctl start --no-block lbstated
    await_socket n3
    start n1 n2
    is_healthy n1
    await_log n1 'has answered at its address","id":3'
    await_log n2 'has answered at its address","id":3'
    stop n3
    load_elsewhere recovered
    start n4
    await_log n1 'checking at its address'
    await_log n2 'checking at its address'
    write n1 b
    start n3
    await_log n4 'is a copy of a member that still runs'
    is_healthy n2
    has n3 a b
}

members_that_start_first_wait_for_the_real_one() {
    load_elsewhere recovered
    start n4 n1 n2
    await_log n1 'checking at its address'
    await_log n2 'checking at its address'
    start n3
    write n1 b
    is_healthy n2
}

a_member_with_a_new_address_and_key_stops_the_old_ones() {
    load_elsewhere recovered
    must on n4 systemctl start lbstated
    must on n4 lbctl cluster rotate-key
    stop n4
    start n4 n1 n2
    await_log n1 'checking at its address'
    await_log n2 'checking at its address'
    acknowledges_nothing n1
    are_removed n1 n2
    # It was only a copy.
    start n3
    await_socket n3
    start n1 n2
    is_healthy n1
}

the_last_member_is_recovered_without_a_file() {
    local file
    for file in cluster.json member.pem; do
        load n3 n3
        rm "$(state_of n3)/$file"
        refuses "Restore $file" on n3 lbstated --recover --yes
        must on n3 lbstated --recover --yes --accept-loss
        if [[ $file == member.pem ]]; then
            said 'returns to it only if you restore member.pem'
            refuses 'Restore the earlier key' on n3 lbstated --undo-recovery --yes
        else
            said 'returns to it\.$'
        fi
        must on n3 systemctl start lbstated
        join n4 n3
        has n4 a
        renew n4
    done
}

# Without a leader, only cluster.json gets the new address.
a_start_without_a_leader_precedes_the_recovery() {
    load_elsewhere n3
    rm "$(state_of n4)/node.json"
    refuses 'node.json is missing. Start the service' on n4 lbstated --recover --yes
    start n4
    await_socket n4
    stop n4
    ! says 'Stopping as the leader' cat "$work/n4.log" || die "n4 waited to hand over leadership"
    sed -i /^cluster-address/d "$work/n4/etc/lbstate/lbstated.conf"
    must on n4 lbstated --recover --yes
    start n4
    await "$(address_of n4):" on n4 lbctl cluster show n3
}

two_recoveries_are_undone_in_turn() {
    load n3 recovered
    start n3
    write n3 b
    must on n3 lbctl cluster rotate-key
    join n4 n3
    refuses 'Stop the service first' on n3 lbstated --undo-recovery --yes
    stop n4 n3
    must on n3 lbstated --recover --yes
    start n3
    write n3 c
    start n4
    are_removed n4
    stop n3
    refuses 'Nothing was changed' on n3 lbstated --undo-recovery
    must on n3 lbstated --undo-recovery --yes
    refuses 'Members have joined' on n3 lbstated --undo-recovery --yes
    must on n3 lbstated --undo-recovery --yes --accept-loss
    refuses 'nothing to undo' on n3 lbstated --undo-recovery --yes
    start n1 n2 n3
    is_healthy n3
    has n3 a
}

renew n1 n2 n3
make_cluster
must on n3 lbstated --recover --yes
save n3 recovered
run_cases "$*" old_members_are_told_each_time running_members_are_told \
    a_copy_of_the_leader_is_ignored a_copy_is_ignored_while_the_member_restarts \
    members_that_start_first_wait_for_the_real_one \
    a_member_with_a_new_address_and_key_stops_the_old_ones two_recoveries_are_undone_in_turn \
    the_last_member_is_recovered_without_a_file a_start_without_a_leader_precedes_the_recovery
