#!/bin/bash
# What lbstated does with settings: some are seen in what it makes, and one that can't be ends it with a
# reason, and with an exit code that tells whether another start may help.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# ends CODE WORDS ARGUMENT...: by itself, with that code and a message that has WORDS.
ends() {
    daemon_exits "$1" other "${@:3}"
    grep -qF -- "$2" "$work/other.log" || fail "lbstated ${*:3} doesn't say \"$2\", but: $(tail -n 1 "$work/other.log")"
}

# A group that this user may give a file to, if possible another one than its own.
group=$(id -Gn | tr ' ' '\n' | tail -n 1)
[[ $EUID -ne 0 ]] || group=daemon
[[ $group != "$(id -gn)" ]] || leave_out "this user has no second group for the socket"

# Each client needs a descriptor, so it takes as many as it may have.
(ulimit -Sn 256 && serve node --group "$group" --log-level warning --metrics-address 127.0.0.1:0) || exit
pid=$(pid_of node)
[[ $(stat -c %G "$work/node.sock") == "$group" ]] || fail "the socket isn't the group's: $(ls -l "$work/node.sock")"
awk '/^Max open files/ { exit $4 != $5 }' "/proc/$pid/limits" || fail "it has few descriptors"
grep -q '"level":"info"' "$work/node.log" && fail "it logs more than warnings: $(cat "$work/node.log")"

# Correct the settings or the command line: 2.
mkdir -m 755 "$work/open"
ends 2 'is not an option' --nonsense
ends 2 'other users have access' --state-dir "$work/open"
ends 2 'there is no group' --state-dir "$work/new" --check --group nobody-has-this
[[ ! -e $work/new ]] || fail "a check makes the state directory"
ends 2 "Failed opening $work/none" --state-dir "$work/new" --socket "$work/none/sock"

# It may pass: 75.
ends 75 "in use by process $pid" --state-dir "$work/node"

serve timed --latency 9
logged timed '"message":"Started the node".*"latency_ms":9'
stop_daemon timed

# A start that waits for a cluster can be interrupted. The token's only address is that of the metrics.
port=$(ss -Hltnp | sed -n "s/.* 127.0.0.1:\([0-9]*\) .*pid=$pid,.*/\1/p")
printf -v pin '%064d' 0
token=$(printf '{"server_name":"late","fingerprint":"%s","addresses":["127.0.0.1:%s"],"secret":"%s","expires_at":""}' \
    "$pin" "$port" "$pin" | base64 -w 0)
start_daemon late --join "$token"
await_log late 'No member has admitted this node yet'
stop_daemon late node
logged late 'received a signal during the start'

# Somebody has to look at what is there: 1.
mkdir -m 700 "$work/removed"
touch "$work/removed/removed"
ends 1 'was removed from its cluster' --state-dir "$work/removed"
ends 1 'is empty, but the setting cluster-address' --state-dir "$work/lost" --cluster-address 127.0.0.1
ends 1 'already has the data of a node' --state-dir "$work/node" --join "@$work/token"
exits 1 recover_state "$work/node" --yes
said 'There is nothing to recover'
echo '{' >"$work/node/node.json"
ends 1 'node.json is not JSON' --state-dir "$work/node"
