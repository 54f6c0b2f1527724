#!/bin/bash
# A member starts on a state directory in which a crash left the database and the files different.
set -u
# shellcheck source=test/procedures/machines.bash
. "$(dirname "$0")/machines.bash"

key_of() {
    on n1 lbctl sql --format csv "SELECT 'keys:' || key_pin || ':' || next_key_pin FROM cluster_members
        WHERE name = '$1'" | sed -n 's/^keys:\([0-9a-f]*:[0-9a-f]*\).*/\1/p'
}

# Crashes machine $1, which hasn't stored any member directory since reset_cluster.
crash_before_directory() {
    kill_daemon "$1"
    must cp "$work/$1.disk/cluster.json" "$(state_of "$1")"
}

enable_is_completed() {
    renew n1 n2
    start n1
    write n1 a
    must on n1 lbctl cluster enable n1 "$(address_of n1)"
    kill_daemon n1
    rm "$(state_of n1)/cluster.json"
    must on n1 systemctl start lbstated
    join n2 n1
    has n2 a
}

move_is_undone() {
    start n1 n2 n3
    is_healthy n3
    must on n3 lbctl cluster move "$(address_of n4)"
    await "$(address_of n4):" cat "$(state_of n1)/cluster.json"
    await "$(address_of n4):" cat "$(state_of n2)/cluster.json"
    crash_before_directory n3
    start n3
    write n3 b
    await "$(address_of n3):" on n1 lbctl cluster show n3
    is_healthy n1
}

# The member uses the new key, and its record still has both.
rotation_is_completed() {
    local old new
    start n1 n2 n3
    is_healthy n1
    old=$(key_of n3)
    must eventually on n3 lbctl cluster rotate-key
    new=$(key_of n3)
    kill_daemon n3
    must eventually on n1 lbctl sql "UPDATE cluster_members
        SET key_pin = '${old%:}', next_key_pin = '${new%:}' WHERE name = 'n3'"
    must on n1 lbctl cluster add n4 # Distributes the member directory.
    [[ $(key_of n3) == "$old${new%:}" ]] || die "the record has the keys $(key_of n3)"
    start n3
    await "^$new\$" key_of n3
    write n3 b
}

rename_and_removal_are_completed() {
    start n1 n2 n3
    is_healthy n1
    must on n1 lbctl cluster rename n2 second
    must eventually on n1 lbctl cluster remove n3
    are_removed n3
    crash_before_directory n1
    crash_before_directory n2
    start n1 n2
    await '"second"' on n2 lbctl query /1.0/cluster
    ! grep -qF "$(address_of n3):" "$(state_of n2)/cluster.json" || die "n2 still knows n3"
    write n2 b
}

renew n1 n2 n3
make_cluster
run_cases "$*" enable_is_completed move_is_undone rotation_is_completed \
    rename_and_removal_are_completed
