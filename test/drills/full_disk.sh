#!/bin/bash
# A daemon that runs as root notices a full ext4, though statvfs() shows free blocks.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/drills/disks.bash
. "$top/test/drills/disks.bash"

# At this size ext4 keeps 16 MiB for itself, which is more than a segment of the log.
start_with_disks 1024
find_roles
cause fill "$follower"
await 'The disk of the state directory is full' cat "$dir/node$follower/log"
write "$leader" while-full || die "no write while the disk of node$follower is full"
heal
await 'The disk of the state directory has space again' cat "$dir/node$follower/log"
await_all_writes 1 2 3
echo "a full disk was noticed"
