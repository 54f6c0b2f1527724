#!/bin/bash
# contrib/cluster and contrib/kill with a cluster of one, which shows all but what takes
# several nodes; and a short run of torture on it.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# The scripts are the subject here, so the test sees their exit codes and their output.
manage() {
    "$top/contrib/cluster" "$@"
}

break_it() {
    "$top/contrib/kill" "$@"
}

restarts() {
    cat "$dir/node1/restarts"
}

# Wrong usage, and directories of others.
exits 2 manage
exits 2 manage start
exits 1 manage start -n 10 "$dir"
exits 1 manage start -n 0 "$dir"
exits 1 manage start --voters 4 "$dir"
exits 1 manage start --disk 63 "$dir"
exits 1 manage start --disk 99999999999999999999 "$dir"
exits 1 manage start --disk 1G "$dir"
[ ! -e "$dir" ] || die "a start that is refused makes $dir"
exits 1 manage status "$work"
said 'holds no test cluster'
mkdir "$work/other"
echo precious >"$work/other/file"
exits 1 manage start -n 1 "$work/other"
said 'neither empty nor'
[ "$(cat "$work/other/file")" = precious ] || die "a file of somebody else is changed"
exits 1 manage stop "$work/other"
exits 1 manage start -n 1 "$dir/$(printf '%090d' 0)"
said 'too long'

# Start, twice; with another number of nodes. With a disk of its own, if this machine can.
has_disk=yes
"$top/contrib/cluster" start -n 1 --disk 512 "$dir" >"$work/out" 2>&1 || {
    [ $? -eq 77 ] || die "a cluster with disks doesn't start: $(<"$work/out")"
    leave_out "$(<"$work/out")"
    has_disk=no
    exits 0 manage start -n 1 "$dir"
}
pid=$(cat "$dir/node1/pid")
exits 0 manage start "$dir"
[ "$(cat "$dir/node1/pid")" = "$pid" ] || die "a second start starts a second daemon"
exits 1 manage start -n 3 "$dir"
exits "$([ "$has_disk" = yes ] && echo 1 || echo 77)" manage start --disk 513 "$dir"
exits 0 manage status "$dir"
said "^node1 .* $pid  *running  *yes  *0  *leads"
exits 1 flock "$dir/lock" "$top/contrib/cluster" start "$dir"
said 'another contrib/cluster works'

# What contrib/kill kept down stays down; what died is back by itself.
exits 0 break_it --no-probe kill9 leader "$dir"
exits 1 manage status "$dir"
said '^node1 .* down '
exits 1 break_it --no-probe kill9 1 "$dir"
said "node1 doesn't run"
exits 0 break_it start 1 "$dir"
said 'node1 acknowledged a write'
exits 0 break_it crash 1 "$dir"
said 'crash: SIGKILL to node1'
said 'node1 acknowledged a write'
[ "$(restarts)" = 1 ] || die "there were $(restarts) restarts, not 1"
exits 0 break_it restart 1 "$dir"
said 'node1 acknowledged a write'
exits 0 break_it --no-probe stop 1 "$dir"
exits 1 manage status "$dir"
said '^node1 .* stopped '
exits 0 break_it heal "$dir"
said 'node1 acknowledged a write'
exits 0 break_it --quiet term 1 "$dir"
[ ! -s "$work/out" ] || die "--quiet says something"
exits 0 break_it --quiet heal "$dir"
await_ready 1 # With --quiet, contrib/kill waits only for the process.
[ "$(restarts)" = 1 ] || die "there were $(restarts) restarts, not 1"
exits 1 break_it --quiet kill9 2 "$dir"
exits 2 break_it --quiet sing 1 "$dir"
exits 2 break_it --quiet --ms '' delay 1 "$dir"
for fault in kill9 crash restart stop heal term; do
    grep -q "^{\"time_us\":[0-9]*,\"fault\":\"$fault\",\"nodes\":\[1\],\"leader\":true}\$" "$dir/faults" ||
        die "$fault isn't in the log of faults"
done

# Without a majority it waits for no write. The verdict comes when there is one again.
exits 0 curl --silent --fail --unix-socket "$dir/node1/unix.socket" -d '{"name": "kept"}' http://lbstate/1.0/projects
exits 0 timeout 100 "$top/contrib/kill" kill9 all "$dir"
said 'no majority is left'
exits 0 break_it heal "$dir"
said 'node1 has 3 of 3 acknowledged records'
said 'no acknowledged record is lost'

# lbstate loses no record, so the list from before the fault gets one more.
exits 0 break_it stop 1 "$dir"
echo 'project vanished' >>"$dir/acknowledged"
kill -CONT "$(cat "$dir/node1/pid")" # The list also stays if somebody else repairs the fault.
exits 1 break_it heal "$dir"
said 'node1 has 3 of 4 acknowledged records'
said 'acknowledged records are lost: 1, such as project vanished'

# A disk that is full, and has room again.
if [ "$has_disk" = yes ]; then
    exits 0 break_it --no-probe fill 1 "$dir"
    left_kb=$(df -k --output=avail "$dir/node1/state" | tail -n 1)
    [ "$left_kb" -lt 1000 ] || die "the full disk has $left_kb KB left"
    exits 0 break_it free 1 "$dir"
    said 'node1 acknowledged a write'
    left_kb=$(df -k --output=avail "$dir/node1/state" | tail -n 1)
    [ "$left_kb" -gt 100000 ] || die "the disk that was emptied has $left_kb KB left"
else
    exits 77 break_it --quiet fill 1 "$dir"
    said 'needs nodes with disks of their own'
fi

# How each process ended is noted; a signal that nobody sent is a failure.
[ "$(grep -c ' 137 ' "$dir/node1/ends")" = 3 ] || die "three kills aren't noted: $(cat "$dir/node1/ends")"
[ "$(grep -c ' 0 ' "$dir/node1/ends")" = 2 ] || die "two clean ends aren't noted: $(cat "$dir/node1/ends")"

# Clients notice nothing but pauses. The history is judged in two parts.
exits 0 test/torture/torture --dir "$dir" --seed 1 --time 4 --window 2 --keyed 0 --faults crash,kill9,restart \
    --min-ops 100
said 'all rules hold'
exits 0 test/torture/torture-check "$dir/history.jsonl"
exits 77 test/torture/torture --dir "$dir" --seed 1 --time 1 --faults none --min-ops 100000000
said 'too few'
# A write that is taken out of the history is noticed.
grep -v '"kind":"create","outcome":"ok"' "$dir/history.jsonl" >"$work/history.jsonl"
exits 1 test/torture/torture-check "$work/history.jsonl"
said 'rule "origin" is broken'
# So is a change that one watcher lacks.
grep -v '"event":"create","watcher":2' "$dir/history.jsonl" >"$work/history.jsonl"
exits 1 test/torture/torture-check "$work/history.jsonl"
said 'rule "watch" is broken'
# A run without a fault fails. This one needs three nodes.
exits 1 test/torture/torture --dir "$dir" --seed 1 --time 1 --faults evacuate --min-ops 1
said 'the run had no fault'
# One that is asked to end ends, and is judged.
rm "$dir/history.jsonl"
test/torture/torture --dir "$dir" --seed 1 --time 3600 --window 1 --faults none --min-ops 1 >"$work/out" 2>&1 &
long=$!
eventually test -s "$dir/history.jsonl" || die "a run writes no history: $(<"$work/out")"
kill -TERM "$long" || die "a run ends before it is asked to"
wait "$long" || die "a run that is asked to end fails: $(cat "$work/out")"
said 'all rules hold'

# Stop, twice: nothing runs or is mounted, and the records are kept.
exits 0 manage stop "$dir"
exits 0 manage stop "$dir"
! grep -q " $dir/" /proc/mounts || die "a disk is still mounted"
exits 1 manage status "$dir"
[ ! -e "$dir/node1/supervisor" ] || die "the supervisor is left"
if [ "$(cluster_setting net)" = namespaces ] && ip netns list | grep -q "lbstate-$(cluster_setting id)"; then
    die "namespaces are left"
fi
# On a busy machine the supervisor may start late. Here it starts when the FIFO gets a reader.
rm "$dir/node1/supervisor.log"
mkfifo "$dir/node1/supervisor.log"
{
    sleep 0.5
    cat "$dir/node1/supervisor.log" >/dev/null
} &
exits 0 manage start "$dir"
exits 0 curl --silent --fail --unix-socket "$dir/node1/unix.socket" \
    http://lbstate/1.0/networks/lbstate-probe
exits 0 manage stop "$dir"

# On the loopback network there is nothing to cut.
rm -rf "$dir"
exits 0 manage start --loopback -n 1 "$dir"
exits 77 break_it --quiet isolate 1 "$dir"
said 'needs nodes in network namespaces'
exits 77 break_it --quiet delay 1 "$dir"
exits 0 manage stop "$dir"

# A removal is repeated after an election, but not for ever. This lbctl fails as many removals as
# $work/elections has lines.
rm -rf "$dir"
mkdir "$work/electing"
ln -s "$PWD/lbstated" "$work/electing"
cat >"$work/electing/lbctl" <<END
#!/bin/bash
if [ "\$4" = remove ] && [ -s "$work/elections" ]; then
    sed -i 1d "$work/elections"
    echo 'Error: This member is no longer the leader' >&2
    exit 1
fi
exec "$PWD/lbctl" "\$@"
END
chmod +x "$work/electing/lbctl"
exits 0 manage start --loopback -n 2 "$dir"
LBSTATE_BUILD=$work/electing
seq 4 >"$work/elections"
exits 1 manage replace-node 2 "$dir"
said 'no longer the leader'
[ "$(cat "$work/elections")" = 4 ] || die "a removal isn't tried three times"
exits 0 manage replace-node 2 "$dir"
exits 0 manage replace-node 1 "$dir"
exits 1 manage repair-node 1 --recover "$dir"
said 'node1 runs'
# No answer doesn't mean that the member was removed: it keeps its state.
exits 0 break_it --quiet --no-probe kill9 1 "$dir"
exits 1 manage replace-node 2 "$dir"
[ -e "$dir/node2/state/node.json" ] || die "a node that is still a member is wiped"
exits 0 manage stop "$dir"

# A start that fails leaves nothing.
rm -rf "$dir"
mkdir "$work/build"
printf '#!/bin/bash\nexit 3\n' >"$work/build/lbstated"
cp "$work/build/lbstated" "$work/build/lbctl"
chmod +x "$work/build/lbstated" "$work/build/lbctl"
LBSTATE_BUILD=$work/build
exits 1 manage start -n 3 "$dir"
said "node1 isn't ready"
[ ! -e "$dir" ] || die "a failed start leaves $dir"
