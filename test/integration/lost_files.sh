#!/bin/bash
# Deletes, empties and cuts files of a state directory. The start names each loss, and the next step
# in its message works.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

state=$work/state

ask() {
    lb subject "$@" </dev/null
}

start() {
    start_daemon subject --state-dir "$state"
    await '^default' ask project list --format csv
}

# refuses WORDS
refuses() {
    daemon_exits 1 subject --state-dir "$state"
    logged subject "$1"
}

# serves PROJECTS: it starts with exactly these projects, and takes a write.
serves() {
    local projects
    start
    projects=$(ask project list --format csv | grep -o '^p[0-9]' | xargs)
    [[ $projects == "$1" ]] || die "it has the projects \"$projects\" instead of \"$1\""
    ask project set default "user.write=$((++n_writes))" || die "it takes no write"
    kill_daemon subject
}
n_writes=0

recover() {
    must recover_state "$state" --accept-loss --yes
}

# loses PROJECTS: the start names a loss, and the recovery leaves these projects.
loses() {
    refuses 'The log is damaged.*lbstated --recover --accept-loss'
    recover
    serves "$1"
}

# spoil FILE SIZE: cuts the file, and does what the message says.
spoil() {
    truncate -s "$2" "$state/$1"
    refuses "$1.*Move the file away and start again"
    rm "$state/$1"
}

# begin TITLE: a case on a new copy of the killed server.
begin() {
    echo "$1"
    rm -rf "$state"
    cp -a "$work/killed" "$state"
}

# Each start closes a segment: p1 to p3 are in closed segments, and p4 is in open-1.
for project in p1 p2 p3 p4; do
    start
    ask project create "$project" >/dev/null || die "$project can't be made"
    kill_daemon subject
done
closed=("$state"/engine/0*)
mv "$state" "$work/killed"

begin "the open segment is deleted"
rm "$state/engine/open-1"
loses "p1 p2 p3"

begin "the newest closed segment is deleted"
rm "${closed[-1]}"
loses "p1 p2"

begin "the newest closed segment is deleted, and the last write is incomplete"
rm "${closed[-1]}"
printf 'incomplete' | dd of="$state/engine/open-1" bs=4096 seek=200 conv=notrunc status=none
loses "p1 p2"

begin "an older segment is deleted"
rm "${closed[-2]}"
loses "p1"

begin "the segment with the schema is deleted"
rm "${closed[1]}"
loses ""

begin "all segments are deleted"
rm "${closed[@]}" "$state"/engine/open-*
refuses 'entries are missing.*restore a backup: too little is left'

begin "files without records are lost"
rm -f "$state"/{lock,engine/committed,engine/metadata1,engine/open-2}
spoil member.pem 100
serves "p1 p2 p3 p4"
logged subject 'metadata1 and metadata2 is lost'

begin "node.json is empty"
spoil node.json 0
serves "p1 p2 p3 p4"
logged subject 'node.json was missing'
cmp "$state/node.json" "$work/killed/node.json" || fail "the server has another identity"

cluster start -n 3 --loopback
lb 1 project create p1 </dev/null >/dev/null || die "the cluster takes no write"

# The first member has bootstrapped its log, and the second one has joined.
for k in 1 2; do
    echo "member $k"
    cluster stop-node "$k"
    state=$dir/node$k/state
    cp "$state"/{node.json,member.pem} "$work"

    spoil cluster.json 50
    refuses 'cluster.json is missing.*Copy the file from another member'
    cp "$dir/node3/state/cluster.json" "$state"

    spoil member.pem 0
    refuses 'member.pem is missing.*Restore the file'
    cp "$work/member.pem" "$state"

    closed=("$state"/engine/0*)
    mv "${closed[-1]}" "$work/segment"
    refuses 'entries are missing.*lbstated --replace-copy'
    mv "$work/segment" "${closed[-1]}"

    spoil node.json 20
    mv "$state/engine" "$work"
    refuses 'has lost node.json and the log.*join again'
    mv "$work/engine" "$state"
    serves p1
    cmp "$state/node.json" "$work/node.json" || fail "node$k has another identity"
    cluster start-node "$k"
done

echo "a cluster of one"
cluster stop
recover
rm "$state"/{cluster.json,node.json}
start
await '^node2,' ask cluster list --format csv
kill_daemon subject
rm "$state/member.pem"
start
logged subject 'member.pem is missing.*lbctl cluster rotate-key'
await '^node2,.*ONLINE' ask cluster list --format csv
ask cluster rotate-key || die "the key can't be replaced"
kill_daemon subject
rm "$state/node.json" # Rebuilding it needs a key that the cluster knows.
serves p1
for file in cluster.json node.json; do
    rm "$state"/{member.pem,"$file"}
    start
    await '^node2,.*ONLINE' ask cluster list --format csv
    logged subject 'lbctl cluster rotate-key'
    ask cluster rotate-key || die "the key can't be replaced"
    kill_daemon subject
done
