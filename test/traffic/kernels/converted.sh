# shellcheck shell=sh
# The case converted of guest.sh: a pair serves virtual servers with keepalived and IPVS, then with
# the result of `lbctl convert`, and then with keepalived again. Clients must get the same.
#
# The backends of NAT are on a second link, with a VIP as their gateway. Direct return reaches the
# same backends on the first link. The client is in another subnet.

# shellcheck source=test/traffic/kernels/lan.sh
. /lan.sh

client=203.0.113.20
export LBSTATE_SOCKET=/run/n1.socket

# -- The configurations --------------------------------------------------------

# virtual NUMBER OUTCOMES LINE...: OUTCOMES has the backends that serve at first, while b1 lacks its
# page /up and its name up.example, and after b1's death. "one" means that a client keeps any one
# backend. This function and the next one use $protocol and $port.
virtual() {
    echo "192.0.2.$1,$protocol,$2" >>/run/outcomes
    echo "virtual_server 192.0.2.$1 $port {; protocol $protocol; lb_kind NAT"
    echo "delay_loop 3; connect_timeout 2"
    shift 2
    printf '%s\n' "$@" '}'
}

# real ADDRESS WEIGHT [CHECKER]
real() {
    tcp='TCP_CHECK {; }'
    echo "real_server $1 $port {; weight $2; ${3:-$tcp}; }"
}

virtual_servers() {
    b1=10.0.1.31 b2=10.0.1.32 b3=10.0.1.33
    page='HTTP_GET {; url {; path /up; status_code 200; }'
    http="$page; connect_port 81; }"
    protocol=TCP port=80
    virtual 129 'b1 b2,b1 b2,b2' 'lb_algo rr' "$(real $b1 1000; real $b2 1; real $b3 0)"
    virtual 130 'b1 b2,b2,b2' 'lb_algo wlc' "$(real $b1 2 "$http"; real $b2 3 "$http")"
    virtual 131 'b1,b1,b3' 'lb_algo fo' "$(real $b2 1; real $b1 9; real $b3 5)"
    # Without inhibit_on_failure, the order of equal weights depends on earlier failures.
    in_order='lb_algo fo; inhibit_on_failure'
    virtual 132 'b1,b1,b2' "$in_order" "$(real $b3 1; real $b2 1; real $b1 1)"
    virtual 133 'b1,b1,b3' 'lb_algo wrr' "sorry_server $b3 80" "$(real $b1 1)"
    virtual 134 'one,one,b2' 'lb_algo rr; persistence_timeout 600' "$(real $b1 1; real $b2 1)"
    virtual 135 'one,one,b2' 'lb_algo sh' "$(real $b1 1; real $b2 1)"
    # With direct return, the port of a real server only counts for its check.
    virtual 136 'b1 b2,b2,b2' 'lb_algo wrr; lb_kind DR' \
        "real_server 192.0.2.31 81 {; $page; }; }" "real_server 192.0.2.32 81 {; $page; }; }"
    # While b1 lacks its page, the page at port 82 of b3 takes 6 s.
    short="$page; connect_port 82; connect_timeout 3; }"
    long="$page; connect_port 82; connect_timeout 30; }"
    virtual 139 'b2 b3,b2,b2' 'lb_algo rr' "$(real $b2 1 "$short"; real $b3 1 "$short")"
    virtual 140 'b2 b3,b2 b3,b2 b3' 'lb_algo rr' "$(real $b2 1 "$long"; real $b3 1 "$long")"

    protocol=UDP port=53
    dns='DNS_CHECK {; type A; name up.example; retry 1; }' udp='UDP_CHECK {; }'
    virtual 137 'b1 b2,b2,b2' 'lb_algo rr' "$(real $b1 1 "$dns"; real $b2 1 "$dns")"
    virtual 138 'b1,b1,b3' 'lb_algo wlc' "sorry_server $b3 53" "$(real $b1 1 "$udp")"
    # For go_through_timeouts(). IPVS' wrr begins with the last server.
    virtual 141 any,any,any 'lb_algo wrr; persistence_timeout 30' \
        "$(real $b2 1 "$dns"; real $b1 1000 "$dns")"
}

# write_file NODE PRIORITY
write_file() {
    : >/run/outcomes
    {
        echo 'global_defs {; lvs_timeouts tcp 30 udp 5; }'
        virtual_servers
        echo "vrrp_instance A {; interface eth0; virtual_router_id 1; priority $2"
        echo "virtual_ipaddress {; $(cut -d , -f 1 /run/outcomes); 10.0.1.1 dev eth1; }; }"
    } | tr ';' '\n' >"/run/$1.conf"
}

# -- The machines --------------------------------------------------------------

# The file "up" is both a web page and a list of hosts. The text of who.example is the backend's name.
start_backend() {
    echo 192.0.2.1 up.example >"/run/$1/up"
    start_server "$1"
    nsenter "-n/run/netns/$1" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts \
        --user=root --addn-hosts="/run/$1/up" --txt-record="who.example,$1" >>"/tmp/$1-dns.log" 2>&1 &
    echo $! >"/run/$1-dns.pid"
}

add_hosts() {
    echo root:x:0:0::/: >/etc/passwd # dnsmasq looks its user up.
    ip link add switch up type bridge
    ip link add back up type bridge
    for pair in n1:11 n2:12 client:20 b1:31 b2:32 b3:33; do
        name=${pair%:*}
        ip netns add "$name"
        plug_in "$name" "${pair#*:}"
        [ "$name" != client ] || continue
        ip link add "$name-back" up master back type veth peer name eth1 netns "$name"
        on "$name" ip address add "10.0.1.${pair#*:}/24" dev eth1
        on "$name" ip link set eth1 up
        on "$name" ip route add $client via 192.0.2.20
        on "$name" sysctl -qw net.ipv4.ip_forward=1
    done
    on client ip address add $client dev lo
    on client ip route add 192.0.2.128/25 dev eth0 src $client
    for name in b1 b2 b3; do
        on $name ip rule add from 10.0.1.0/24 to $client table 1
        on $name ip route add default via 10.0.1.1 table 1
        mkdir /run/$name
        on $name httpd -p 81 -h /run/$name
        start_backend $name
    done
    on b2 httpd -p 82 -h /run/b2
    # shellcheck disable=SC2016 # The inner shell expands it.
    nsenter -n/run/netns/b3 nc -ll -p 82 -e sh -c '
        while read -r line && [ ${#line} -gt 1 ]; do :; done
        [ -e /run/b1/up ] || sleep 6
        printf "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nup"' >/dev/null 2>&1 &
    address=192.0.2.136
    prepare_backends
}

# set_cables HOST up|down
set_cables() {
    ip link set "$1" "$2"
    ip link set "$1-back" "$2"
}

start_keepalived() {
    on "$1" keepalived --dont-fork --log-console --no-syslog "--use-file=/run/$1.conf" \
        "--pid=/run/$1.pid" "--vrrp_pid=/run/$1.vrrp" "--checkers_pid=/run/$1.checkers" \
        >>"/tmp/$1-keepalived.log" 2>&1 &
}

stop_keepalived() {
    kill "$(cat "/run/$1.pid")"
    await test ! -e "/run/$1.pid"
}

start_lbstate() {
    for name in n1 n2; do
        on $name lbstated --socket /run/$name.socket --state-dir /run/$name \
            2>/tmp/$name-lbstated.log &
        await lbctl --socket /run/$name.socket network list
    done
    lbctl cluster enable n1 192.0.2.11
    lbctl --socket /run/n2.socket cluster join "$(lbctl cluster add --quiet n2)" 192.0.2.12
    for name in n1 n2; do
        on $name lbtrafficd --forwarding=own --socket /run/$name.socket 2>/tmp/$name-lbtrafficd.log &
    done
}

# -- The steps -----------------------------------------------------------------

# As reaches(), with eight DNS queries over UDP.
queries_reach() {
    : >/tmp/answers
    for _ in $(seq 8); do
        on client nslookup -type=txt who.example "$address" | grep -o '"b[1-3]"' >>/tmp/answers ||
            return
    done
    [ "$(sort -u /tmp/answers | xargs)" = "$1" ]
}

gets() {
    case $protocol,$1 in
    *,any) ;;
    UDP,*) queries_reach "$1" ;;
    TCP,one) reaches b1 || reaches b2 ;;
    *) reaches "$1" ;;
    esac
}

# await_outcomes COLUMN
await_outcomes() {
    while IFS=, read -r address protocol outcomes; do
        say "  $address"
        await gets "$(echo "$outcomes" | cut -d , -f "$1")"
    done </run/outcomes
}

is_on_n1() {
    echo | on client timeout 15 nc "$address" 80 &&
        on client ip neighbour show "$address" | grep -q 02:00:00:00:00:11
}

b1_has_returned() {
    address=192.0.2.141 && queries_reach b2 && address=192.0.2.137 && queries_reach 'b1 b2'
}

go_through_timeouts() {
    say "a client stays with b2 when b1 returns"
    address=192.0.2.141
    mv /run/b1/up /run/b1/down
    kill -HUP "$(cat /run/b1-dns.pid)"
    await queries_reach b2
    mv /run/b1/down /run/b1/up
    kill -HUP "$(cat /run/b1-dns.pid)"
    await b1_has_returned
    address=192.0.2.133
    await reaches b1
    open_connection
    check_connection b1
    sleep 10
    check_connection b1
    address=192.0.2.141
    queries_reach b2 || fail "the client has left b2 before persistence_timeout"
    say "persistence_timeout and lvs_timeouts end"
    sleep 50
    queries_reach b1 || fail "the client has kept b2 after persistence_timeout"
    echo >&3
    [ -z "$(timeout 10 head -n 1 <&4)" ] || fail "a connection has outlasted lvs_timeouts"
    exec 3>&- 4<&-
}

go_through_faults() {
    say "$1 serves"
    await_outcomes 1
    address=192.0.2.133
    open_connection
    check_connection b1
    on b1 ss -Htn "sport = :80" | grep -q $client || fail "b1 does not see the client"
    exec 3>&- 4<&-
    go_through_timeouts
    say "b1 loses its page and its name"
    rm /run/b1/up
    kill -HUP "$(cat /run/b1-dns.pid)"
    await_outcomes 2
    say "b1 dies"
    kill "$(cat /run/b1.pid)" "$(cat /run/b1-dns.pid)"
    await_outcomes 3
    address=192.0.2.129
    await is_on_n1
    say "n1 dies"
    set_cables n1 down
    await_outcomes 3
    set_cables n1 up
    start_backend b1
}

# hand_over COMMAND ACTION: as in doc/how-to/migrate.md, ACTION follows on n1 while lbctl waits.
hand_over() {
    say "lbctl $1"
    { lbctl "$1" --timeout 300 && touch "/run/$1.done"; } 2>&1 | while read -r line; do
        say "  $line"
        case $line in
        *"Waiting until"*) "$2" n1 </dev/null ;;
        esac
    done
    [ -e "/run/$1.done" ] || fail "lbctl $1 has failed"
}

modprobe ip_vs
add_hosts
write_file n1 200
write_file n2 100
lbctl convert --stage --source client n1=/run/n1.conf n2=/run/n2.conf >/run/lbstate.yaml
start_keepalived n1
start_keepalived n2
go_through_faults keepalived

start_lbstate
lbctl apply /run/lbstate.yaml
say "keepalived serves beside lbstate"
await_outcomes 1
await lbctl status --check
stop_keepalived n2
hand_over take-over stop_keepalived
go_through_faults lbstate

await lbctl status --ready --wait
address=192.0.2.130
await is_on_n1
hand_over give-back start_keepalived
start_keepalived n2
await_outcomes 1
