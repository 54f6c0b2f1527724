#!/bin/bash
# Servers join a cluster while they run, and members move while they are off: one, all at once, and
# to names. The addresses are of the loopback network, which has millions.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
net=127.$((RANDOM % 200 + 20)).$((RANDOM % 200 + 20))
port=$((RANDOM % 10000 + 20000))

# on K ADDRESS...: server K lists the members at these, all ONLINE.
on() {
    local k=$1 wanted
    shift
    wanted=$(printf 'https://%s,ONLINE;' "$@")
    await "^$wanted\$" list "$k"
}

list() {
    lb "n$1" cluster list --format csv --columns us | tr '\n' ';'
}

# -- Joining ------------------------------------------------------------------
for k in 1 2 3; do
    start_daemon "n$k"
done
await_ready n1 n2 n3
lb n1 cluster enable n1 "$net.1:$port" 2>"$work/warning" || fail "n1 can't be enabled"
grep -q 'no other machine can reach this member' "$work/warning" || fail "no warning: $(cat "$work/warning")"

lb n1 cluster add n2 | tail -n 1 >"$work/token"
lb n2 project create mine >/dev/null
lb n2 cluster join "@$work/token" 2>"$work/out" && fail "a server with records joined"
grep -q 'records of its own, which joining would delete: 1 project\.' "$work/out" || fail "it says: $(cat "$work/out")"
lb n2 project show mine >/dev/null || fail "its record is gone"
lb n2 project delete mine >/dev/null

# n2 gets a record while the cluster, which is suspended, is being asked: it keeps it and stays alone.
kill -STOP "$(pid_of n1)"
lb n2 query --request PUT --data "{\"enabled\":true,\"cluster_token\":\"$(cat "$work/token")\",
    \"server_address\":\"$net.2:$port\"}" /1.0/cluster >"$work/out" 2>&1 &
join=$!
await_log n2 'Asking a member to admit this node'
lb n2 project create mine >/dev/null || fail "no write while a server asks to be admitted"
kill -CONT "$(pid_of n1)"
wait "$join" || fail "the request to join fails: $(cat "$work/out")"
await '^2$' grep -c 'Started the node' "$work/n2.log"
await_ready n2
grep -q 'records of its own in the meantime: 1 project' "$work/n2.log" || fail "n2 doesn't say why it stays alone"
lb n2 project show mine >/dev/null || fail "joining has deleted a record"
lb n2 project delete mine >/dev/null
lb n1 cluster remove n2 --force >/dev/null || fail "what is left of n2 can't be removed"
lb n1 cluster add n2 | tail -n 1 >"$work/token"

lb n2 cluster join "@$work/token" "$net.2:$port" 2>/dev/null || die "n2 can't join"
lb n1 cluster add n3 | tail -n 1 | lb n3 cluster join - "$net.3:$port" 2>/dev/null || die "n3 can't join"
lb n2 cluster join "@$work/token" 2>"$work/out" && fail "a member joined again"
grep -q 'already member "n2" of a cluster' "$work/out" || fail "it says: $(cat "$work/out")"
on 3 "$net.1:$port" "$net.2:$port" "$net.3:$port"
lb n3 project create first >/dev/null || fail "no write by a member that joined"
await 'Survives 1 more failure' lb n1 cluster list

# -- One moves while it is off, whoever leads ----------------------------------
for k in 2 1; do
    stop_daemon "n$k"
    start_daemon "n$k" --cluster-address "$net.1$k:$port"
    await_ready "n$k"
done
on 3 "$net.11:$port" "$net.12:$port" "$net.3:$port"
await 'Survives 1 more failure' lb n1 cluster list

# -- One moves while it runs ------------------------------------------------------
lb n2 cluster move "$net.13:$port" >/dev/null 2>&1 || fail "n2 can't move while it runs"
on 3 "$net.11:$port" "$net.13:$port" "$net.3:$port"
(exec 3<>"/dev/tcp/$net.13/$port") || fail "n2 doesn't listen at its new address"

# -- Most move at once, then all ------------------------------------------------
stop_daemon n2
stop_daemon n1
start_daemon n1 --cluster-address "$net.21:$port"
start_daemon n2 --cluster-address "$net.22:$port"
on 3 "$net.21:$port" "$net.22:$port" "$net.3:$port"

stop_daemon n1 n2 n3
for k in 1 2 3; do
    start_daemon "n$k" --cluster-address "$net.3$k:$port"
done
for k in 2 3; do
    await 'Reached a member at' lb "n$k" cluster meet "$net.31:$port"
done
on 2 "$net.31:$port" "$net.32:$port" "$net.33:$port"
lb n2 project create second >/dev/null || fail "no write after all moved"
lb n3 project show first >/dev/null || fail "a record was lost"
lb n3 cluster meet "$net.33:$port" >/dev/null 2>&1 && fail "a member met itself"

# -- The new address stays without the option, and a setting that is of no use doesn't harm ------
stop_daemon n1 n2 n3
start_daemon n1
start_daemon n2 --cluster-address 192.0.2.1
start_daemon n3
on 1 "$net.31:$port" "$net.32:$port" "$net.33:$port"
grep -q 'use the setting cluster-address: keeping' "$work/n2.log" || fail "no word about it"

# -- Two exchange their addresses, then all three ---------------------------------
stop_daemon n2
stop_daemon n1
start_daemon n1 --cluster-address "$net.32:$port"
start_daemon n2 --cluster-address "$net.31:$port"
on 3 "$net.32:$port" "$net.31:$port" "$net.33:$port"

stop_daemon n1 n2 n3
start_daemon n1 --cluster-address "$net.31:$port"
start_daemon n2 --cluster-address "$net.33:$port"
start_daemon n3 --cluster-address "$net.32:$port"
on 3 "$net.31:$port" "$net.33:$port" "$net.32:$port"

# -- The first token after a move has the new address -----------------------------
start_daemon n5
await_ready n5
lb n5 cluster enable n5 "$net.50:$port" >/dev/null 2>&1 || die "n5 can't be enabled"
stop_daemon n5
start_daemon n5 --cluster-address "$net.51:$port"
await_ready n5
token=$(lb n5 cluster add n6 | tail -n 1 | base64 -d)
[[ $token == *"[\"$net.51:$port\"]"* ]] || fail "the token lacks the new address: $token"
stop_daemon n5

# -- A clone of a member causes a warning; restarts and moves have caused none -----
! cat "$work"/n?.{log,earlier} | grep 'Two servers run as' || fail "a warning without a clone"
stop_daemon n3
cp -a "$work/n3" "$work/n6"
start_daemon n3
await_ready n3
start_daemon n6 --cluster-address "$net.60:$port"
await 'Two servers run as the same member.*"member":"n3"' cat "$work/n1.log" "$work/n2.log"
await 'Two servers run as n3' lb n1 status
stop_daemon n6
on 1 "$net.31:$port" "$net.33:$port" "$net.32:$port"

# -- A signal ends a node that waits to be taken in -------------------------------
token=$(lb n1 cluster add n4 | tail -n 1)
stop_daemon n1 n2 n3
start_daemon n4 --join "$token"
await_log n4 'Asking a member to admit this node'
stop_daemon n4
