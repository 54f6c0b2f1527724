# shellcheck shell=sh
# The case arm of guest.sh: n1 opens the state directory in /foreign, and n2 imports the backup
# there. Then n1 founds a cluster of three, serves a client, and dies.

# shellcheck source=test/traffic/kernels/lan.sh
. /lan.sh

nat=192.0.2.129
direct=2001:db8::102

# start NODE PROGRAM ARGUMENT...
start() {
    node=$1 program=$2
    shift 2
    nsenter "-n/run/netns/$node" "$program" --socket "/run/$node.socket" "$@" \
        2>>"/tmp/$node-$program.log" 3>&- 4<&- &
    echo $! >"/run/$node-$program.pid"
}

# lbctl then uses this node.
start_store() {
    start "$1" lbstated --state-dir "/tmp/$1"
    export LBSTATE_SOCKET="/run/$1.socket"
    await lbctl query /internal/ready
}

start_traffic() {
    start "$1" lbtrafficd --forwarding=own
}

# crash NODE PROGRAM
crash() {
    kill -KILL "$(cat "/run/$1-$2.pid")"
    wait "$(cat "/run/$1-$2.pid")" 2>/dev/null || true
}

check_records() {
    LBSTATE_SOCKET=/run/$1.socket sh /list.sh lbctl >/run/records
    cmp /foreign/records /run/records || fail "$1 has other records than the build machine had"
}

status_has() {
    lbctl status | grep -q "$1"
}

# The hosts have the numbers of their MAC addresses.
is_held_by() {
    on client ip neighbour show "$nat" | grep -q "02:00:00:00:00:$1"
}

open_foreign_files() {
    say "a state directory and a backup of the build machine"
    [ "$(grep -o '"listen_address"' /foreign/records | wc -l)" -eq 267 ] || fail "records are missing"
    cp -a /foreign/state /tmp/n1
    start_store n1
    check_records n1
    start_store n2
    lbctl import --quiet /foreign/backup.json
    check_records n2
    crash n2 lbstated
    rm -r /tmp/n2
}

form_cluster() {
    say "a cluster of three"
    lbctl -q --socket /run/n1.socket cluster enable n1 192.0.2.11
    for number in 2 3; do
        start_store n$number
        lbctl -q cluster join "$(lbctl -q --socket /run/n1.socket cluster add n$number)" 192.0.2.1$number
    done
    await lbctl network create lan --type lan ipv4.routes=192.0.2.128/25 ipv6.routes=2001:db8::100/120
}

serve() {
    say "NAT with IPv4, and direct return with IPv6"
    start_traffic n1
    address=$direct
    prepare_backends
    lbctl -q lb create lan $nat --port tcp:80 --backend 192.0.2.31 healthcheck=true
    lbctl -q lb create lan $direct --port tcp:80 --backend 2001:db8::31 traffic.mode=direct
    for address in $direct $nat; do
        await reaches b1
    done
    open_connection
    check_connection b1
    start_traffic n2
    start_traffic n3
    await lbctl status --check
    sleep 15 # Until the other nodes have a copy of the open connection.
}

fail_over() {
    say "n1 leads, holds the addresses, and dies"
    status_has '^ *n1 .* leader ' || fail "n1 doesn't lead"
    is_held_by 11 || fail "n1 doesn't hold $nat"
    ip link set n1 down
    crash n1 lbtrafficd
    crash n1 lbstated
    sleep 2
    is_held_by '1[23]' || fail "$nat hasn't moved in two seconds"
    check_connection b1
    for address in $direct $nat; do
        reaches b1 || fail "$address doesn't answer"
    done
    lbctl -q lb backend add lan $nat 192.0.2.32
    await reaches "b1 b2"

    say "n1 returns"
    ip link set n1 up
    start_store n1
    start_traffic n1
    await lbctl status --check
    check_connection b1
    for node in n1 n2 n3; do
        check_records $node
    done
}

ip link add switch up type bridge
for pair in n1:11 n2:12 n3:13 client:20 b1:31 b2:32; do
    ip netns add "${pair%:*}"
    plug_in "${pair%:*}" "${pair#*:}"
done
start_server b1
start_server b2
lbstated --version
open_foreign_files
form_cluster
serve
fail_over
