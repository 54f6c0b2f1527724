#!/bin/bash
# Servers join a cluster while they run, and members move while they are off: one, all at once, and
# to names. The addresses are of the loopback network, which has millions.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=test/integration/cluster_common.bash
. "$top/test/integration/cluster_common.bash"
declare -A pids=()
net=127.$((RANDOM % 200 + 20)).$((RANDOM % 200 + 20))
port=$((RANDOM % 10000 + 20000))

end_all() {
    local k
    for k in "${!pids[@]}"; do
        kill -KILL "${pids[$k]}" 2>/dev/null
    done
    clean_up
}
trap end_all EXIT

# ctl K ARGUMENT...: lbctl on server K.
ctl() {
    local k=$1
    shift
    timeout 90 "$LBCTL" --socket "$work/n$k.sock" "$@"
}

# start K OPTION...
start() {
    local k=$1
    shift
    "$LBSTATED" --state-dir "$work/n$k" --socket "$work/n$k.sock" "$@" >>"$work/n$k.log" 2>&1 &
    pids[$k]=$!
}

# Ends as the service manager has it end.
stop() {
    kill -TERM "${pids[$1]}"
    wait "${pids[$1]}" || fail "server $1 ends with $?"
    unset "pids[$1]"
}

ready() {
    await 200 curl -s -o /dev/null -w '%{http_code}' --max-time 5 --unix-socket "$work/n$1.sock" \
        http://x/internal/ready
}

# on K ADDRESS...: server K lists the members at these, all ONLINE.
on() {
    local k=$1 wanted
    shift
    wanted=$(printf 'https://%s,ONLINE;' "$@")
    await "^$wanted\$" list "$k"
}

list() {
    ctl "$1" cluster list --format csv --columns us | tr '\n' ';'
}

# -- Joining ------------------------------------------------------------------
for k in 1 2 3; do
    start "$k"
done
for k in 1 2 3; do
    ready "$k"
done
ctl 1 cluster enable n1 "$net.1:$port" 2>"$work/warning" || fail "n1 can't be enabled"
grep -q 'no other machine can reach this member' "$work/warning" || fail "no warning: $(cat "$work/warning")"

ctl 1 cluster add n2 | tail -n 1 >"$work/token"
ctl 2 project create mine >/dev/null
ctl 2 cluster join "@$work/token" 2>"$work/out" && fail "a server with records joined"
grep -q 'records of its own, which joining would delete: 1 project\.' "$work/out" || fail "it says: $(cat "$work/out")"
ctl 2 project show mine >/dev/null || fail "its record is gone"
ctl 2 project delete mine >/dev/null

# n2 gets a record while the cluster, which is suspended, is being asked: it keeps it and stays alone.
kill -STOP "${pids[1]}"
ctl 2 query --request PUT --data "{\"enabled\":true,\"cluster_token\":\"$(cat "$work/token")\",
    \"server_address\":\"$net.2:$port\"}" /1.0/cluster >"$work/out" 2>&1 &
join=$!
await 'Asking a member to admit this node' cat "$work/n2.log"
ctl 2 project create mine >/dev/null || fail "no write while a server asks to be admitted"
kill -CONT "${pids[1]}"
wait "$join" || fail "the request to join fails: $(cat "$work/out")"
await '^2$' grep -c 'Started the node' "$work/n2.log"
ready 2
grep -q 'records of its own in the meantime: 1 project' "$work/n2.log" || fail "n2 doesn't say why it stays alone"
ctl 2 project show mine >/dev/null || fail "joining has deleted a record"
ctl 2 project delete mine >/dev/null
ctl 1 cluster remove n2 --force >/dev/null || fail "what is left of n2 can't be removed"
ctl 1 cluster add n2 | tail -n 1 >"$work/token"

ctl 2 cluster join "@$work/token" "$net.2:$port" 2>/dev/null || die "n2 can't join"
ctl 1 cluster add n3 | tail -n 1 | ctl 3 cluster join - "$net.3:$port" 2>/dev/null || die "n3 can't join"
ctl 2 cluster join "@$work/token" 2>"$work/out" && fail "a member joined again"
grep -q 'already member "n2" of a cluster' "$work/out" || fail "it says: $(cat "$work/out")"
on 3 "$net.1:$port" "$net.2:$port" "$net.3:$port"
ctl 3 project create first >/dev/null || fail "no write by a member that joined"
await 'Survives 1 more failure' ctl 1 cluster list

# -- One moves while it is off, whoever leads ----------------------------------
for k in 2 1; do
    stop "$k"
    start "$k" --cluster-address "$net.1$k:$port"
    ready "$k"
done
on 3 "$net.11:$port" "$net.12:$port" "$net.3:$port"
await 'Survives 1 more failure' ctl 1 cluster list

# -- One moves while it runs ------------------------------------------------------
ctl 2 cluster move "$net.13:$port" >/dev/null 2>&1 || fail "n2 can't move while it runs"
on 3 "$net.11:$port" "$net.13:$port" "$net.3:$port"
(exec 3<>"/dev/tcp/$net.13/$port") || fail "n2 doesn't listen at its new address"

# -- Most move at once, then all ------------------------------------------------
stop 2
stop 1
start 1 --cluster-address "$net.21:$port"
start 2 --cluster-address "$net.22:$port"
on 3 "$net.21:$port" "$net.22:$port" "$net.3:$port"

for k in 1 2 3; do
    stop "$k"
done
for k in 1 2 3; do
    start "$k" --cluster-address "$net.3$k:$port"
done
for k in 2 3; do
    await 'Reached a member at' ctl "$k" cluster meet "$net.31:$port"
done
on 2 "$net.31:$port" "$net.32:$port" "$net.33:$port"
ctl 2 project create second >/dev/null || fail "no write after all moved"
ctl 3 project show first >/dev/null || fail "a record was lost"
ctl 3 cluster meet "$net.33:$port" >/dev/null 2>&1 && fail "a member met itself"

# -- The new address stays without the option, and a setting that is of no use doesn't harm ------
for k in 1 2 3; do
    stop "$k"
done
start 1
start 2 --cluster-address 192.0.2.1
start 3
on 1 "$net.31:$port" "$net.32:$port" "$net.33:$port"
grep -q 'use the setting cluster-address: keeping' "$work/n2.log" || fail "no word about it"

# -- Two exchange their addresses, then all three ---------------------------------
stop 2
stop 1
start 1 --cluster-address "$net.32:$port"
start 2 --cluster-address "$net.31:$port"
on 3 "$net.32:$port" "$net.31:$port" "$net.33:$port"

for k in 1 2 3; do
    stop "$k"
done
start 1 --cluster-address "$net.31:$port"
start 2 --cluster-address "$net.33:$port"
start 3 --cluster-address "$net.32:$port"
on 3 "$net.31:$port" "$net.33:$port" "$net.32:$port"

# -- The first token after a move has the new address -----------------------------
start 5
ready 5
ctl 5 cluster enable n5 "$net.50:$port" >/dev/null 2>&1 || die "n5 can't be enabled"
stop 5
start 5 --cluster-address "$net.51:$port"
ready 5
token=$(ctl 5 cluster add n6 | tail -n 1 | base64 -d)
[[ $token == *"[\"$net.51:$port\"]"* ]] || fail "the token lacks the new address: $token"
stop 5

# -- A clone of a member causes a warning; restarts and moves have caused none -----
! grep 'Two servers run as' "$work"/n?.log || fail "a warning without a clone"
stop 3
cp -a "$work/n3" "$work/n6"
start 3
ready 3
start 6 --cluster-address "$net.60:$port"
await 'Two servers run as the same member.*"member":"n3"' cat "$work/n1.log" "$work/n2.log"
stop 6
on 1 "$net.31:$port" "$net.33:$port" "$net.32:$port"

# -- A signal ends a node that waits to be taken in -------------------------------
token=$(ctl 1 cluster add n4 | tail -n 1)
for k in 1 2 3; do
    stop "$k"
done
start 4 --join "$token"
await 'Asking a member to admit this node' cat "$work/n4.log"
stop 4
[[ $n_failed -eq 0 ]] || exit 1
echo "servers joined while they ran, and members moved while they were off"
