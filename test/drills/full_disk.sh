#!/bin/bash
# A daemon that runs as root notices a full ext4, though statvfs() shows free blocks.
set -u
# shellcheck source=test/drills/disks.bash
. "$(dirname "$0")/disks.bash"

# At this size ext4 keeps 16 MiB for itself, which is more than a segment of the log.
cluster start -n 3 --disk 1024
find_roles
fault fill "$follower"
await 'The disk of the state directory is full' cat "$dir/node$follower/log"
write "$leader" while-full || die "no write while the disk of node$follower is full"
heal
await 'The disk of the state directory has space again' cat "$dir/node$follower/log"
await_all_writes 1 2 3
