#!/bin/bash
# An evacuated leader may be stopped at once, also if the majority needed its vote. An evacuated member
# of three goes on voting when another one fails.
set -u
# shellcheck source=test/health/common.bash
. "$(dirname "$0")/common.bash"

# evacuate_and_suspend K OTHER VIA: K leads, and the node VIA gets the command.
evacuate_and_suspend() {
    await "^node$2,ONLINE,.*database\"\?$" states "$1"
    await "^node$1,ONLINE,.*database-leader" lead "$1"
    lb "$3" cluster evacuate "node$1" || die "node$1 can't be evacuated"
    # contrib/kill would first look for the leader, which gives the votes time to move.
    kill -STOP "$(<"$dir/node$1/pid")"
    must_write "$2"
    kill -CONT "$(<"$dir/node$1/pid")"
    lb "$2" cluster restore "node$1" || die "node$1 can't be restored"
}

lead() {
    lb "$1" cluster transfer "node$1" && states "$1"
}

cluster start -n 2 --loopback
evacuate_and_suspend 1 2 1
evacuate_and_suspend 2 1 1
cluster stop

dir=$work/three
cluster start -n 3 --loopback
find_voters
lb "$l" cluster evacuate "node$a" || die "node$a can't be evacuated"
lb "$l" config set cluster.offline_threshold=2 || die "the threshold can't be set"
fault kill9 "$b"
await "^node$b,OFFLINE," states "$l"
must_write "$l"
await "Survives no failure: start node$b\. node$a is evacuated and keeps its vote" lb "$l" cluster list
fault kill9 "$l"
fault start "$b"
await_ready "$b"
must_write "$b"
