#!/bin/bash
# A power failure loses no acknowledged write, and each node starts again without repair: under
# writes, while a node makes a snapshot, and while it receives one.
set -u
# shellcheck source=test/drills/disks.bash
. "$(dirname "$0")/disks.bash"

n_rounds=0

# send_filler K METHOD PATH NAME: sends a project with 400 KB of random config to node K.
send_filler() {
    {
        printf '{"name": "%s", "config": {"user.filler": "' "$4"
        head -c 300000 /dev/urandom | base64 -w 0
        printf '"}}'
    } | status_of "$1" "$3" --request "$2" --data-binary @- >/dev/null
}

# Makes the log grow through node $1, but not the database.
grow_log() {
    send_filler "$1" PATCH /1.0/projects/default default
}

# start_writer K [grow_log]: writes through node K until stop_writer. Waits for the first write.
start_writer() {
    local i=0
    n_rounds=$((n_rounds + 1))
    : >"$work/writing"
    while [[ -e $work/writing ]]; do
        i=$((i + 1))
        write "$1" "round$n_rounds-$i" || sleep 0.05
        "${2:-true}" "$1"
    done &
    writer=$!
    await "^round$n_rounds-" cat "$work/acknowledged"
}

stop_writer() {
    rm "$work/writing"
    wait "$writer"
}

list_snapshots() {
    find "$dir/node$1/state/engine" -name 'snapshot-*.meta' -printf '%f '
}

# True if node $1 has a snapshot open for writing. An unfinished one may have no name, but it is the
# only file that is larger than a segment of the log.
writes_snapshot() {
    local pid
    read -r pid <"$dir/node$1/pid" &&
        [[ -n $(find "/proc/$pid/fd" -lname '*/engine/*' -perm -u=w \
            -exec stat --dereference --format %s {} + | awk '$1 > 10000000') ]]
} 2>/dev/null

# contrib/kill takes longer to start than a snapshot takes, so the daemon is halted here. On a slow
# machine the snapshot may be finished by then. The pauses of `eventually` would be too long.
halt_in_snapshot() {
    local end=$((SECONDS + 200))
    until writes_snapshot "$1" || [[ $(list_snapshots "$1") != "$snapshots" ]]; do
        ((SECONDS < end)) || die "node$1 writes no snapshot"
        sleep 0.002
    done
    kill -STOP "$(<"$dir/node$1/pid")"
    echo "node$1 is halted; its snapshots were [$snapshots] and are [$(list_snapshots "$1")]"
}

recover() {
    heal
    await_all_writes 1 2 3
    ! grep -s . "$dir"/node?/restarts || die "a daemon has failed"
}

cluster start -n 3 --disk 500

echo "All nodes fail. The followers alone have all writes."
find_roles
start_writer "$leader"
echo unflushed >"$dir/node1/state/canary"
fault power all
stop_writer
# The kernel or another program may flush at any time, so one loss in several tries is enough.
# This tests the simulated disk, and hides no fault of lbstated: no daemon runs between the tries,
# and the writes are checked once, after the last one.
for ((i = 0; i < 5; i++)); do
    grep -qs unflushed "$dir/node1/state/canary" || break
    rm "$dir/node1/state/canary"
    sync --file-system "$dir/node1/state"
    echo unflushed >"$dir/node1/state/canary"
    fault power 1
done
((i < 5)) || die "a power failure loses no unflushed data"
fault start "$follower,$((follower % 3 + 1))"
await_all_writes "$follower"
recover

echo "All nodes fail while the leader makes a snapshot."
find_roles
# A snapshot of 12 MB takes long enough to be interrupted.
for ((i = 0; i < 30; i++)); do
    send_filler "$leader" POST /1.0/projects "filler$i"
done
snapshots=$(list_snapshots "$leader")
start_writer "$leader" grow_log
halt_in_snapshot "$leader"
fault power all
stop_writer
recover

echo "The leader fails, and fails again while it receives a snapshot."
find_roles
start_writer "$follower"
fault power "$leader"
stop_writer
# The leader keeps 32 MiB of its log before a snapshot, and makes one every 32 MiB.
for ((i = 0; i < 200; i++)); do
    grow_log "$follower"
done
snapshots=$(list_snapshots "$leader")
halt_in_snapshot "$leader" &
halter=$!
fault start "$leader"
wait "$halter" || exit 1
fault power "$leader"
recover

echo "$(wc -l <"$work/acknowledged") acknowledged writes have survived"
