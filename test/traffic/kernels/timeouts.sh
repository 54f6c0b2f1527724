# shellcheck shell=sh
# The case timeouts of guest.sh: how long one node keeps its flows.

# shellcheck source=test/traffic/kernels/lan.sh
. /lan.sh

# has_flow PATTERN MIN MAX: a flow that fits PATTERN has so many seconds left.
has_flow() {
    on node cat /proc/net/nf_conntrack | grep -E "$1" |
        awk -v min="$2" -v max="$3" '{ print } $5 >= min && $5 <= max { n++ } END { exit !n }'
}

# try ADDRESS BACKEND FAMILY
try() {
    address=$1
    say "the default timeouts of $address"
    lbctl -q lb create lan "$address" --port tcp:80 --port udp:53 --backend "$2"
    await reaches b1
    has_flow "^$3 .* TIME_WAIT .* dport=80 " 50 63 || fail "closed connections last too long"
    on client timeout 1 nslookup example.org "$address" >/dev/null 2>&1 || true
    has_flow "^$3 .* udp .* dport=53 " 0 6 || fail "DNS lasts too long"
}

# use_ports FIRST LAST: those of the client. The nc of busybox can't choose its own.
use_ports() {
    on client sysctl -qw "net.ipv4.ip_local_port_range=$1 $2"
}

# lose_connections HOST: its sockets end without a packet.
lose_connections() {
    on "$1" nft 'table inet mute { chain c { type filter hook output priority 0; policy drop; }; }'
    on "$1" ss -HKt state established >/dev/null
    on "$1" nft delete table inet mute
}

# serves_from SOURCE
serves_from() {
    reaches b1 && has_flow "dst=$address .* dst=$1 " 0 63
}

has_no_flow() {
    ! has_flow "$1" 0 432000 >/dev/null
}

# disable ADDRESS BACKEND PATTERN: PATTERN fits the open flows of ADDRESS.
disable() {
    address=$1
    say "a disabled backend of $address loses its open flow"
    open_connection
    check_connection b1
    has_flow "$3" 0 432000 || fail "the connection has no flow"
    lbctl -q lb backend disable lan "$address" "$2"
    await has_no_flow "$3"
}

# remember ADDRESS B1 B2: the client stays with each backend in turn, whichever the hash prefers.
remember() {
    address=$1
    say "an affinity timeout at $address"
    lbctl -q lb create lan "$address" --port tcp:80 --backend "$2" traffic.affinity_timeout=5
    await reaches b1
    open_connection
    check_connection b1
    lbctl -q lb backend add lan "$address" b2 "$3" --port tcp:80
    lbctl -q lb backend drain lan "$address" "$2"
    sleep 7
    reaches b1 || fail "the open connection hasn't kept the client"
    lbctl -q lb set lan "$address" traffic.affinity_timeout=600
    lbctl -q lb backend disable lan "$address" "$2"
    await reaches b2
    lbctl -q lb backend enable lan "$address" "$2"
    reaches b2 || fail "the client has returned"
    lbctl -q lb backend drain lan "$address" b2
    lbctl lb backend wait lan "$address" b2 --timeout 30
    reaches b1 || fail "the drained backend has kept the client"
}

set_up
try 2001:db8::101 2001:db8::31 ipv6
try 192.0.2.129 192.0.2.31 ipv4
disable 2001:db8::101 2001:db8::31 "^ipv6 .* ESTABLISHED .* dport=80 "
disable 192.0.2.129 192.0.2.31 "ESTABLISHED .* dst=192.0.2.129 "
remember 2001:db8::102 2001:db8::31 2001:db8::32
remember 192.0.2.132 192.0.2.31 192.0.2.32

address=192.0.2.133
for method in least-connections single; do
    say "traffic.balance=$method"
    lbctl -q lb create lan "$address" --port tcp:80 --backend 192.0.2.31 --backend 192.0.2.32 \
        healthcheck=true "traffic.balance=$method"
    if [ "$method" = single ]; then await reaches b1; else await reaches "b1 b2"; fi
    lbctl -q lb backend drain lan "$address" 192.0.2.31
    await reaches b2
    lbctl -q lb delete lan "$address"
done

say "an idle timeout"
address=192.0.2.130
lbctl -q lb create lan "$address" --port tcp:80 --backend 192.0.2.31 traffic.idle_timeout=180
await reaches b1
open_connection
check_connection b1

say "lbtrafficd restarts"
kill -KILL "$traffic"
wait "$traffic" 2>/dev/null || true
start_traffic
await lbctl lb check lan "$address"
check_connection b1
has_flow "ESTABLISHED .* dst=$address " 170 180 || fail "the connection lacks its idle timeout"
on node nft list ruleset >/tmp/saved.nft
on node nft --check -f /tmp/saved.nft
grep -q 'ct label set' /tmp/saved.nft || fail "open connections don't skip the traces"
if grep 'timeouts of flows' /tmp/lbtrafficd.log; then
    fail "the kernel refuses the timeouts"
fi

say "the backend loses its connection unnoticed, and is drained"
lose_connections b1
has_flow "ESTABLISHED .* dst=$address " 80 180 || fail "the node has noticed the loss"
lbctl -q lb backend drain lan "$address" 192.0.2.31
lbctl lb backend wait lan "$address" 192.0.2.31 --timeout 30

say "a source pool"
address=192.0.2.131
lbctl -q lb create lan "$address" --port tcp:80 --backend 192.0.2.31 \
    traffic.source_pool=192.0.2.141,192.0.2.142
for source in 192.0.2.141 192.0.2.142 "$address"; do
    await serves_from "$source"
done

say "a client connects again from its port, after its backend was removed"
use_ports 20000 20000
(echo && sleep 300) | on client nc "$address" 80 >/tmp/first &
await grep -q b1 /tmp/first
await has_flow "ESTABLISHED .* sport=20000 " 301 432000 # The answer is acknowledged.
lose_connections client
use_ports 32768 60999
lbctl -q lb backend add lan "$address" b2 192.0.2.32 --port tcp:80
lbctl -q lb backend remove lan "$address" 192.0.2.31 --detach
await reaches b2
has_flow "ESTABLISHED .* sport=20000 .* src=192.0.2.31 " 301 432000 || fail "the old flow is gone"
use_ports 20000 20000
answer=$(echo | on client timeout 30 nc "$address" 80) || true
[ "$answer" = b2 ] || fail "the client has got '$answer'"

say "the rules follow connections after their handshake"
for step in 'begin:goto transfers_follow' 'follow:log .*group 27746'; do
    on node nft list chain inet lbstate "transfers_${step%:*}" | grep "${step#*:}" ||
        fail "the chain transfers_begin leads to no statement log"
done
