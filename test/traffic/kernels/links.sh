# shellcheck shell=sh
# The cases of guest.sh with VLANs and bonds. The nodes n1 and n2 reach the clients' link through:
#
#   vlan           eth0.10. The members talk without a tag, and direct return reaches b2 through eth0.20.
#   bond           bond0 in the mode active-backup, with fail_over_mac=none
#   bond-active    the same with fail_over_mac=active, which changes the bond's MAC address
#   bond-follow    the same with fail_over_mac=follow
#   lacp           bond0 in the mode 802.3ad
#   bridged-vlan   br0, whose ports are bond0.10 and a guest. n1 has br_netfilter on.
#
# eth0 of each node leads to the switch edge0, and eth1 to edge1. The other hosts are on the switch core,
# which joins those two. So core doesn't notice a pulled cable, and must learn the new way from frames.

layout=$1
limit_s=120
nat='192.0.2.129 2001:db8::101'
direct='192.0.2.130 2001:db8::102'
floating='192.0.2.131 2001:db8::103'
members=192.0.2 # The subnet in which they talk.
isolated=       # A node that has a carrier, but reaches nobody.

case $layout in
vlan) device=eth0.10 vlan=10 members=198.51.100 ;;
bridged-vlan) device=br0 vlan=10 ;;
*) device=bond0 vlan=1 ;;
esac

# -- The network ---------------------------------------------------------------

add_switches() {
    ip link add core up type bridge vlan_filtering 1
    for edge in edge0 edge1; do
        ip -batch - <<END
link add $edge up type bridge
link add to-$edge up master core type veth peer name from-$edge
link set from-$edge up master $edge
END
        bridge vlan add dev "to-$edge" vid 10
        bridge vlan add dev "to-$edge" vid 20
    done
}

# add_cable HOST NUMBER INDEX SWITCH: the switch's port is HOST-INDEX.
add_cable() {
    ip link add "$1-$3" up master "$4" type veth \
        peer name "eth$3" address "02:00:00:00:0$3:$2" netns "$1"
}

# add_addresses HOST NUMBER DEVICE
add_addresses() {
    on "$1" ip -batch - <<END
link set lo up
link set $3 up
address add 192.0.2.$2/24 dev $3
address add 2001:db8::$2/64 dev $3 nodad
END
}

# add_host HOST NUMBER
add_host() {
    ip netns add "$1"
    add_cable "$1" "$2" 0 core
    [ "$vlan" = 1 ] || bridge vlan del dev "$1-0" vid 1
    bridge vlan add dev "$1-0" vid "$vlan" pvid untagged
    add_addresses "$1" "$2" eth0
}

# add_second_vlan HOST NUMBER DEVICE
add_second_vlan() {
    on "$1" ip -batch - <<END
link set $3 up
address add 203.0.113.$2/24 dev $3
address add 2001:db8:20::$2/64 dev $3 nodad
END
}

# add_bond NODE NUMBER OPTIONS
add_bond() {
    add_cable "$1" "$2" 1 edge1
    on "$1" ip -batch - <<END
link add bond0 type bond miimon 100 $3
link set eth0 master bond0
link set eth1 master bond0
link set bond0 up
END
}

# add_node NODE NUMBER
add_node() {
    ip netns add "$1"
    add_cable "$1" "$2" 0 edge0
    case $layout in
    vlan)
        on "$1" ip -batch - <<END
link set eth0 up
address add $members.$2/24 dev eth0
link add eth0.10 link eth0 type vlan id 10
link add eth0.20 link eth0 type vlan id 20
END
        add_second_vlan "$1" "$2" eth0.20
        ;;
    bond) add_bond "$1" "$2" 'mode active-backup' ;;
    bond-*) add_bond "$1" "$2" "mode active-backup fail_over_mac ${layout#bond-}" ;;
    lacp)
        add_bond "$1" "$2" 'mode 802.3ad lacp_rate fast xmit_hash_policy layer3+4'
        ip -batch - <<END
link add $1-trunk type bond miimon 100 mode 802.3ad lacp_rate fast xmit_hash_policy layer3+4
link set $1-0 down nomaster
link set $1-1 down nomaster
link set $1-0 master $1-trunk
link set $1-1 master $1-trunk
link set $1-trunk up master edge0
END
        ;;
    bridged-vlan)
        add_bond "$1" "$2" 'mode active-backup'
        on "$1" ip -batch - <<END
link add br0 address 02:00:00:00:00:$2 type bridge
link add bond0.10 link bond0 up master br0 type vlan id 10
link add guest up master br0 type veth peer name guest-peer
link set guest-peer up
END
        ;;
    esac
    add_addresses "$1" "$2" "$device"
    on "$1" sysctl -qw net.ipv6.conf.all.forwarding=1
}

build_network() {
    add_switches
    add_node n1 11
    add_node n2 12
    add_host client 20
    add_host b1 31
    add_host b2 32
    if [ "$layout" = vlan ]; then
        add_cable b2 32 1 core
        bridge vlan del dev b2-1 vid 1
        bridge vlan add dev b2-1 vid 20 pvid untagged
        add_second_vlan b2 32 eth1
    elif [ "$layout" = bridged-vlan ]; then
        modprobe br_netfilter
        on n2 sysctl -qw net.bridge.bridge-nf-call-iptables=0 net.bridge.bridge-nf-call-ip6tables=0
    fi
    for host in b1 b2 n1 n2; do
        start_server $host
    done
}

# -- The cluster ---------------------------------------------------------------

start_cluster() {
    for node in n1 n2; do
        on $node lbstated --socket /run/$node.socket --state-dir /run/$node 2>/tmp/$node-store.log &
        await lbctl --socket /run/$node.socket network list
    done
    export LBSTATE_SOCKET=/run/n1.socket
    await on n1 ping -c 1 -W 1 "$members.12"
    lbctl -q cluster enable n1 "$members.11"
    lbctl -q --socket /run/n2.socket cluster join "$(lbctl -q cluster add n2)" "$members.12"
    await lbctl network create lan --type lan ipv4.routes=192.0.2.128/25 \
        ipv6.routes=2001:db8::100/120
}

# start_traffic NODE: its program notes each call.
start_traffic() {
    printf '#!/bin/sh\necho "%s $*" >>/tmp/calls.log\n' "$1" >"/bin/note-$1"
    chmod +x "/bin/note-$1"
    on "$1" lbtrafficd --socket "/run/$1.socket" --forwarding=own --notify="/bin/note-$1" \
        2>"/tmp/$1-traffic.log" &
}

# balance MODE B1 B2
balance() {
    lbctl -q lb create lan "$address" --port tcp:80 --backend "$2" --backend "$3" "traffic.mode=$1" \
        healthcheck=true healthcheck.interval=2 healthcheck.failure_count=1 healthcheck.success_count=1
}

add_records() {
    b2_ipv4=192.0.2.32 b2_ipv6=2001:db8::32
    address=${nat% *} && balance nat 192.0.2.31 $b2_ipv4
    address=${nat#* } && balance nat 2001:db8::31 $b2_ipv6
    [ "$layout" != vlan ] || b2_ipv4=203.0.113.32 b2_ipv6=2001:db8:20::32
    address=${direct% *} && prepare_backends && balance direct 192.0.2.31 $b2_ipv4
    address=${direct#* } && prepare_backends && balance direct 2001:db8::31 $b2_ipv6
    for address in $floating; do
        lbctl -q address create lan "$address" healthcheck=true healthcheck.port=80
    done
}

# -- The judges ----------------------------------------------------------------

# Prints the nodes on the clients' link that have the address $1, by the calls of their programs.
list_holders() {
    awk -v address="$1" -v isolated="$isolated" '
        $1 != isolated && $2 != "faulty" { for (i = 3; i <= NF; i++) if ($i == address) has[$1] = $2 != "lost" }
        END { for (node in has) if (has[node]) print node }' /tmp/calls.log
}

# The event `held` is no move. A holder also sends it when another node returns to the link.
list_moves() {
    awk '$2 == "gained" || $2 == "lost"' /tmp/calls.log
}

# Each address has one node, which matches the pattern $1.
has_all() {
    for address in $nat $direct $floating; do
        # shellcheck disable=SC2254
        case $(list_holders "$address") in
        $1) ;;
        *) return 1 ;;
        esac
    done
}

await_backends() {
    for address in $nat $direct; do
        await reaches "$1"
    done
}

# Each address has one node that matches $1, and answers a client at once. A floating one does so
# from that node.
check_served() {
    has_all "$1" || fail "not each address is on $1 alone"
    for address in $nat $direct $floating; do
        answer=$(echo | on client timeout 1 nc "$address" 80) || true
        case " $floating " in
        *" $address "*) [ "$answer" = "$(list_holders "$address")" ] ;;
        *) [ "$answer" = b1 ] || [ "$answer" = b2 ] ;;
        esac || fail "$address has answered '$answer'"
    done
}

check_status() {
    lbctl status --check >/tmp/status.log || fail "the status isn't clean"
}

# Opens a connection with direct return, and notes its backend.
open_direct() {
    address=${direct% *}
    open_connection
    echo >&3
    backend=$(timeout "$limit_s" head -n 1 <&4)
}

# -- The steps -----------------------------------------------------------------

serve() {
    say "NAT, direct return and floating addresses on $device"
    add_records
    start_traffic n1
    await has_all n1
    start_traffic n2
    await grep -q '^n2 held' /tmp/calls.log
    await_backends "b1 b2"
    await lbctl status --check
    check_served n1
    for address in ${nat% *} ${direct#* }; do
        await lbctl lb check lan "$address"
    done
    open_direct
}

# pull NODE INDEX: the bond's other link takes over. Clients notice that for less than a second.
pull() {
    say "$1 loses eth$2"
    moves=$(list_moves)
    ip link set "$1-$2" down
    sleep 1
    check_served n1
    for _ in 1 2 3; do
        check_status
        sleep 1
    done
    await status_has "$1.* link eth$2 of the bond bond0 has no carrier"
    check_connection "$backend"
    [ "$(list_moves)" = "$moves" ] || fail "addresses have moved"
    if [ "$layout" != lacp ]; then
        mac=$(on "$1" ip -brief link show dev "$device" | awk '{ print $3 }')
        bridge fdb show br core vlan "$vlan" | grep -q "^$mac dev to-edge$((1 - $2)) " ||
            fail "the switch has not learnt the new way to $mac"
    fi
}

count_offline() {
    [ "$(lbctl lb info lan "$address" | grep -c 'tcp/80: offline')" -eq "$1" ]
}

lose_backend() {
    say "b2 stops and returns"
    kill "$(cat /run/b2.pid)"
    for address in $nat $direct; do
        await count_offline 1
    done
    await_backends b1
    start_server b2
    for address in $nat $direct; do
        await count_offline 0
    done
    await lbctl status --check
}

# set_cables NODE STATE
set_cables() {
    ip link set "$1-0" "$2"
    [ "$layout" = vlan ] || ip link set "$1-1" "$2"
}

# check_takeover PATTERN
check_takeover() {
    check_served "$1"
    check_connection "$backend"
}

# A returning node keeps each address that is confirmed before it hears of the stand-in. It reports
# its isolation only when the store has a leader again, and that may move its addresses once more.
has_settled() {
    moves=$(list_moves)
    lbctl status --check && sleep 2 && has_all 'n[12]' && [ "$(list_moves)" = "$moves" ]
}

# fail_over HOLDER OTHER: in the case bridged-vlan, the guest keeps the carrier of br0 up. HOLDER
# then can't tell its own fault from that of the others, and keeps its addresses until it returns.
fail_over() {
    say "$1 loses all links"
    set_cables "$1" down
    [ "$layout" != bridged-vlan ] || isolated=$1
    sleep 2
    check_takeover "$2"
    say "$1 returns"
    set_cables "$1" up
    isolated=
    await has_settled
    check_takeover 'n[12]'
}

# The carrier stays, and the members still reach each other.
lose_vlan() {
    say "the port of n1 loses the clients' VLAN"
    for port in from-edge0 n2-0 n1-0; do
        bridge vlan add dev $port vid 20
        [ $port = n1-0 ] || bridge vlan add dev $port vid 10
    done
    ip link set edge0 type bridge vlan_filtering 1
    sleep 4
    check_takeover n2
    await status_has 'eth0.10 has a carrier, but is cut off'
    bridge vlan add dev n1-0 vid 10
    await status_has '^ *n1 .* serving '
    sleep 1 # A stand-in waits longer for a holder that it has never heard.
    check_status
}

status_has() {
    lbctl status | grep -q "$1"
}

status_lacks() {
    lbctl status >/tmp/status.log && ! grep -q "$1" /tmp/status.log
}

build_network
start_cluster
serve
case $layout in
vlan)
    lbctl -q network set lan parent=eth0.10 # Until here, the subnet has chosen it.
    lose_backend
    lose_vlan
    fail_over n2 n1
    ;;
bond-follow | lacp) pull n1 0 ;; # Otherwise they look to lbtrafficd like the case bond.
*)
    pull n1 0
    pull n2 0
    lose_backend
    ip link set n1-0 up
    sleep 1
    await status_lacks 'n1.* of the bond'
    pull n1 1
    fail_over n1 n2
    ;;
esac
