#!/bin/bash
# A member whose disk hangs still responds, also if its log is on that disk. The others go on writing.
set -u
# shellcheck source=test/drills/disks.bash
. "$(dirname "$0")/disks.bash"

# check_frozen K OTHER NAME: freezes node K and writes through node OTHER.
check_frozen() {
    local k=$1 other=$2 name=$3 end
    fault freeze "$k"
    write "$other" "$name-1" || write "$other" "$name-2" || die "no write while node$k is frozen"
    # A token changes the member directory, which the next heartbeat makes each member write.
    lb "$other" cluster add "$name" >/dev/null || die "no token while node$k is frozen"
    end=$((SECONDS + 4))
    while ((SECONDS < end)); do
        [[ $(status_of "$k" '/1.0/projects?consistency=local') == 200 ]] ||
            die "the frozen $name serves no local read"
        [[ $(status_of "$k" /internal/ready) == @(200|503) ]] ||
            die "the frozen $name doesn't say whether it is ready"
        [[ $(status_of "$k" /1.0/metrics) == 200 ]] || die "the frozen $name has no metrics"
        sleep 0.2
    done
    [[ $(status_of "$k" /1.0/projects --header 'Lbstate-Timeout-Ms: 500' \
        --data "{\"name\": \"$name-3\"}") != 000 ]] || die "a write on the frozen $name gets no response"
    ! grep -q "\"$name\"" "$dir/node$k/state/cluster.json" || die "the disk of node$k isn't frozen"
    heal
    await "\"$name\"" cat "$dir/node$k/state/cluster.json"
    await_all_writes 1 2 3
}

cluster start -n 3 --disk 200
fault kill9 all
for k in 1 2 3; do
    ln -sf state/log "$dir/node$k/log"
done
heal

find_roles
write "$leader" first || die "no write without a fault"
await_all_writes 1 2 3
check_frozen "$leader" "$follower" leader
find_roles
check_frozen "$follower" "$leader" follower

# What would hang is refused, and a stop thaws.
fault freeze 1
"$top/contrib/kill" --quiet fill 1 "$dir" 2>&1 | grep -q 'is frozen' || die "a frozen disk is filled"
cluster stop
! grep " $dir/" /proc/mounts || die "a disk is still mounted"

# Another file system in the place of a node's disk isn't touched. The stop unmounts it.
mount -t tmpfs -o size=1m other "$dir/node1/state" || die "can't mount a tmpfs"
for fault in freeze power; do
    "$top/contrib/kill" --quiet "$fault" 1 "$dir" 2>&1 | grep -q "isn't the file system in" ||
        die "$fault doesn't check the file system"
done
