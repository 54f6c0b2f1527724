# shellcheck shell=sh
# The case plain of guest.sh: one node, a client and two backends on a bridge.

# shellcheck source=test/traffic/kernels/lan.sh
. /lan.sh

addresses= # Of the load balancers so far.

# -- The steps -----------------------------------------------------------------

# try MODE ADDRESS PREFIX SOURCE: the backends' addresses begin with PREFIX, and they see SOURCE.
try() {
    mode=$1 address=$2 prefix=$3 source=$4
    addresses="$addresses $address"
    say "$mode, $address"
    lbctl lb create lan "$address" --port tcp:80 --backend "${prefix}31" "traffic.mode=$mode" \
        healthcheck=true healthcheck.interval=8 healthcheck.timeout=8 \
        healthcheck.failure_count=1 >/dev/null
    [ "$mode" != direct ] || prepare_backends
    await reaches b1
    open_connection
    check_connection b1
    on b1 ss -Htn "sport = :80" | grep -q "$source]:[0-9]* *$" || fail "b1 does not see $source"

    lbctl lb backend add lan "$address" "${prefix}32" >/dev/null
    await reaches "b1 b2"
    lbctl lb backend drain lan "$address" "${prefix}31" >/dev/null
    await reaches b2
    check_connection b1
    if lbctl lb backend wait lan "$address" "${prefix}31" --timeout 3 >/tmp/wait.log 2>&1; then
        fail "backend wait misses the open connection"
    fi

    kill -KILL "$traffic"
    wait "$traffic" 2>/dev/null || true
    check_connection b1
    start_traffic
    await lbctl lb check lan "$address"
    check_connection b1
    exec 3>&- 4<&-
    await lbctl lb backend wait lan "$address" "${prefix}31" --timeout 5

    lbctl lb backend enable lan "$address" "${prefix}31" >/dev/null
    kill "$(cat /run/b2.pid)"
    await reaches b1
    start_server b2
    await reaches "b1 b2"
    await lbctl status --check
    # Each probe starts a process in a backend, which is slow under emulation.
    lbctl lb set lan "$address" healthcheck=false
}

# The checks probe once an hour. The guest is slow, so this only asks that b2 is diverted, and back.
divert() {
    for address in $addresses; do
        lbctl lb set lan "$address" healthcheck=true healthcheck.interval=3600 \
            healthcheck.failure_count=3
        await is_online
    done
    say "a backend stops before its checks notice"
    kill "$(cat /run/b2.pid)"
    for address in $addresses; do
        await is_diverted
    done
    on node nft list set inet lbstate second_tries_ip | grep -q 'packets [1-9]' ||
        fail "no refusal was hidden"
    start_server b2
    await_all
    for address in $addresses; do
        lbctl lb set lan "$address" healthcheck=false
    done
}

is_online() {
    [ "$(lbctl lb info lan "$address" | grep -c 'tcp/80: online')" -eq 2 ]
}

is_diverted() {
    reaches b1 && lbctl status | grep -A 3 'gets no new clients' | grep -q "$address"
}

await_all() {
    for address in $addresses; do
        await reaches "b1 b2"
    done
    await lbctl status --check
}

has_barrier() {
    on node ip xfrm policy | grep -q "dst $address/"
}

# shift_clock SECONDS
shift_clock() {
    date -s "@$(($(date +%s) + $1))" >/dev/null
}

# The frozen daemon can't bring the rules back, and can't renew the barrier. A barrier expires by the
# wall clock. So the guest's clock is set back meanwhile, and the barrier outlasts a slow guest.
flush_unnoticed() {
    kill -STOP "$traffic"
    shift_clock -300
    on node nft flush ruleset
    answer=$(echo | on client timeout 2 nc "$address" 80) || true
    has_barrier || fail "the barrier is gone"
    shift_clock 300
    kill -CONT "$traffic"
}

# be_backend ADDRESS/PREFIX OWN_ADDRESS
be_backend() {
    address=${1%/*}
    say "the node is a backend of $address, and loses its rules"
    on node ip address add "$1" dev lo
    on client ip neighbour replace "$address" lladdr 02:00:00:00:00:11 dev eth0
    lbctl -q lb create lan "$address" --port tcp:80 --backend "$2" traffic.mode=direct \
        healthcheck=false
    await has_barrier
    await reaches node
    flush_unnoticed
    [ -z "$answer" ] || fail "the node answers at the listen address without its rules"
    await reaches node
    lbctl -q lb delete lan "$address"
    on node ip address delete "$1" dev lo
}

# Linux 6.1 deletes an ingress chain with its interface, and later kernels keep it.
replace_interface() {
    say "the node gets a new interface"
    ip link delete node
    plug_in node 11
    await_all
}

use_bridge() {
    say "the node's addresses move to a bridge"
    put_on_bridge
    await_all
    if grep -i 'rules for bridges' /tmp/lbtrafficd.log; then
        fail "the kernel refuses the rules for bridges"
    fi
}

is_offered() {
    on node ip address show dev lbstate0 | grep -q " $1/"
}

misses_session() {
    lbctl status | grep -q 'No routing daemon'
}

# The client stands in for a router, with static routes. A connection to the port of BGP counts as a
# session once both ends have sent as much as a greeting.
offer() {
    greet='printf %064d 0 && exec sleep 86400'
    say "the node offers the addresses for BGP"
    lbctl network set lan traffic.announce=bgp parent=br0
    await misses_session
    on client nc -ll -p 179 -e sh -c "$greet" &
    for router in 192.0.2.20 2001:db8::20; do
        until on node nc $router 179 -e sh -c "$greet"; do sleep 1; done &
    done
    for address in $addresses; do
        await is_offered "$address"
        case $address in
        *:*) on client ip route add "$address" via 2001:db8::11 ;;
        *) on client ip route add "$address" via 192.0.2.11 ;;
        esac
    done
    await_all
    kill -KILL "$traffic"
    await offers_nothing
}

offers_nothing() {
    [ -z "$(on node ip -oneline address show dev lbstate0 dynamic)" ]
}

set_up
try direct 192.0.2.130 192.0.2. 192.0.2.20
try direct 2001:db8::102 2001:db8:: 2001:db8::20
try nat 192.0.2.129 192.0.2. 192.0.2.129
try nat 2001:db8::101 2001:db8:: 2001:db8::101
divert
start_server node
be_backend 192.0.2.131/32 192.0.2.11
be_backend 2001:db8::103/128 2001:db8::11
replace_interface
use_bridge
offer
