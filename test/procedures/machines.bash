# Machines for the tests of procedures: n1 to n4, each a folder in $work with a loopback address.
# A failed assertion ends the test.
# shellcheck shell=bash disable=SC2154
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
# shellcheck source=test/procedures/stand_ins.bash
. "$top/test/procedures/stand_ins.bash"

subnet=127.$((RANDOM % 200 + 20)).$((RANDOM % 256))

# on MACHINE COMMAND...
on() {
    machine=$work/$1 "${@:2}"
}

# refuses WORDS COMMAND...: it fails with those words.
refuses() {
    "${@:2}" >"$work/out" 2>&1 </dev/null && die "${*:2} succeeded"
    grep -qF -- "$1" "$work/out" || die "${*:2} doesn't say \"$1\", but: $(<"$work/out")"
}

state_of() {
    echo "$work/$1/var/lib/lbstate"
}

address_of() {
    echo "$subnet.${1#n}"
}

start() {
    local name
    for name; do
        on "$name" systemctl start --no-block lbstated
    done
}

stop() {
    local name
    for name; do
        on "$name" systemctl stop lbstated
    done
}

# use_release FOLDER MACHINE...
use_release() {
    local name
    for name in "${@:2}"; do
        ln -sfn "$1" "$work/$name/bin"
    done
}

# configure MACHINE LINE
configure() {
    echo "$2" >>"$work/$1/etc/lbstate/lbstated.conf"
}

# Replaces each machine with one that has this build, and no state.
renew() {
    local name
    for name; do
        kill_daemon "$name"
        rm -rf "${work:?}/$name" "$work/$name.sock"
        mkdir -p "$work/$name"/{var/lib,etc/lbstate}
        use_release "$LBSTATE_BUILD" "$name"
        configure "$name" "state-dir = $(state_of "$name")"
        configure "$name" "socket = $work/$name.sock"
    done
}

# save MACHINE DISK: keeps a copy of the state directory under that name.
save() {
    must cp -aT --sparse=always "$(state_of "$1")" "$work/$2.disk"
}

# load MACHINE DISK: a new machine gets that state directory.
load() {
    renew "$1"
    must cp -aT --sparse=always "$work/$2.disk" "$(state_of "$1")"
}

# list_projects MACHINE: waits until it can, and leaves the names in $output.
list_projects() {
    await_socket "$1"
    await '^default' on "$1" lbctl project list --format csv --columns n
}

await_socket() {
    eventually test -S "$work/$1.sock" || die "$1 opens no socket"
}

# write MACHINE NAME: creates a record.
write() {
    list_projects "$1"
    must on "$1" lbctl project create "$2"
}

# has MACHINE NAME...: the records are exactly these.
has() {
    local found
    list_projects "$1"
    found=$(grep -v '^default' <<<"$output" | sort | xargs)
    [[ $found == "${*:2}" ]] || die "$1 has the records \"$found\" instead of \"${*:2}\""
}

# is_healthy MACHINE: its cluster has three voters that work.
is_healthy() {
    await_socket "$1"
    await 'Survives 1 more failure' on "$1" lbctl cluster list
}

# Each machine's daemon ends as that of a removed member.
are_removed() {
    local name
    for name; do
        await_exit 1 "$name"
        await_log "$name" 'was removed from its cluster'
    done
}

# join MACHINE MEMBER
join() {
    must on "$1" systemctl start lbstated
    must on "$1" lbctl cluster join "$(on "$2" lbctl cluster add --quiet "$1")" "$(address_of "$1")"
}

# Makes a cluster of the new machines n1 to n3 with the record a, ends it, and saves their disks.
make_cluster() {
    local name
    must on n1 systemctl start lbstated
    must on n1 lbctl cluster enable n1 "$(address_of n1)"
    join n2 n1
    join n3 n1
    is_healthy n1
    write n1 a
    for name in n1 n2 n3; do
        must eventually on "$name" lbctl query '/1.0/projects/a?consistency=local'
    done
    kill_daemon n1 n2 n3
    for name in n1 n2 n3; do
        save "$name" "$name"
    done
}

# Returns to the state after make_cluster.
reset_cluster() {
    local name
    renew n4
    for name in n1 n2 n3; do
        load "$name" "$name"
    done
}

# load_elsewhere DISK: n4 gets the disk, and an address of its own.
load_elsewhere() {
    load n4 "$1"
    configure n4 "cluster-address = $(address_of n4)"
}

# make_leader MACHINE
make_leader() {
    must eventually on "$1" lbctl cluster transfer "$1"
}

# run_cases CHOSEN FUNCTION...: runs each after reset_cluster, or only those in the list CHOSEN.
run_cases() {
    local case
    for case in ${1:-${*:2}}; do
        echo "$SECONDS s: $case"
        reset_cluster
        "$case"
    done
}
