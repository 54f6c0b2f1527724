#!/bin/bash
# Recoveries of a cluster of 0.1.0, whose notices of a recovery differ.
set -u
# shellcheck source=test/procedures/machines.bash
. "$(dirname "$0")/machines.bash"
old=$("$top/test/upgrade/build-release" 7c8247d) || exit $?

an_old_copy_of_the_leader_is_ignored() {
    start n1 n2 n3
    make_leader n3
    load_elsewhere recovered
    use_release "$old" n4
    start n4
    await_log n1 'Ignoring a recovered copy'
    await_log n2 'Ignoring a recovered copy'
    write n1 b
    is_healthy n2
}

an_old_recovery_is_obeyed_and_undone() {
    load n3 recovered
    use_release "$old" n3
    start n3 n1 n2
    are_removed n1 n2
    stop n3
    use_release "$LBSTATE_BUILD" n3
    must on n3 lbstated --undo-recovery --yes
    start n3
    await_socket n3
    start n1 n2
    is_healthy n3
    has n1 a
}

old_members_are_told_only_from_the_known_address() {
    must on n3 lbstated --recover --yes
    save n3 new
    use_release "$old" n1 n2
    load_elsewhere new
    start n1 n2 n4
    await_log n4 'runs an older version'
    write n1 b
    start n3
    are_removed n1 n2
}

# The instructions of 0.1.0 leave former.json behind.
a_list_of_current_members_is_ignored() {
    must cp "$work/recovered.disk/former.json" "$(state_of n3)"
    start n3 n1 n2
    write n3 b
    is_healthy n3
}

renew n1 n2 n3
use_release "$old" n1 n2 n3
make_cluster
must on n3 lbstated --recover --yes
save n3 recovered
run_cases "$*" an_old_copy_of_the_leader_is_ignored an_old_recovery_is_obeyed_and_undone \
    old_members_are_told_only_from_the_known_address a_list_of_current_members_is_ignored
