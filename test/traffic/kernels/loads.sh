# shellcheck shell=sh
# The cases connections and dns of guest.sh: five minutes of load from 100 clients to one backend.
#
# Emulation is slow. So the rate, the node's source ports and the clients' ports are all divided by
# $divisor. Each range then is as full as at the whole rate, and a client goes round its ports as often.

# shellcheck source=test/traffic/kernels/lan.sh
. /lan.sh

case $1 in
connections) protocol=tcp port=8080 server=backend rate=900 divisor=${divisor:-4} ;;
dns) protocol=udp port=53 server=udp-echo rate=5000 divisor=${divisor:-8} ;;
esac
case $divisor in
1 | 2 | 4 | 8) ;;
*) fail "DIVISOR must be 1, 2, 4 or 8" ;;
esac
rate=$((rate / divisor))
first_port=$((65536 - 64512 / divisor))
address=192.0.2.129
minutes=5

# The kernel has derived these sizes from the guest's memory. They become those of a server, whose
# backend has room for each connection in TIME_WAIT.
enlarge_tables() {
    modprobe nf_conntrack
    sysctl -qw net.netfilter.nf_conntrack_buckets=262144 net.netfilter.nf_conntrack_max=262144
    on b1 sysctl -qw net.ipv4.tcp_max_tw_buckets=131072
}

# The node keeps a TCP client's port if that is free. So the clients' ports keep their place among the
# node's: 32768 to 60999 shrinks towards 65535, too.
add_clients() {
    # shellcheck disable=SC3045 # The shell of busybox has it.
    ulimit -n 65536 # For the clients that wait.
    for i in $(seq 100); do
        echo "address add 198.51.100.$i dev eth0"
    done | on client ip -batch -
    on node ip route add 198.51.100.0/24 via 192.0.2.20
    on client sysctl -qw \
        "net.ipv4.ip_local_port_range=$((65536 - 32768 / divisor)) $(((65535 - 4536 / divisor) | 1))"
}

# send RATE SECONDS: writes a line for each second to /tmp/seconds.
send() {
    on client arrivals "$protocol" "$address" "$port" 198.51.100.1 100 "$1" \
        $((($(cut -d . -f 1 /proc/uptime) + 2) * 1000000)) "$2" >/tmp/seconds
}

# sum FIRST LAST: sets the figures of the clients that were due in those seconds.
sum() {
    awk -v first="$1" -v last="$2" 'NR >= first && NR <= last { for (i = 1; i <= 5; i++) n[i] += $i }
        END { print n[1], n[2], n[3], n[4], n[5] }' /tmp/seconds >/tmp/sum
    read -r due begun punctual failed waited </tmp/sum
}

is_serving() {
    send 20 1 && sum 1 1 && [ "$begun $failed $waited" = "20 0 0" ]
}

# A sample of the flows shows whether few_ports.c still fits the rules.
check_ports() {
    on node grep -m 500 "dst=$address .* dst=$address " /proc/net/nf_conntrack |
        sed 's/.* dport=\([0-9]*\) .*/\1/' | sort -n >/tmp/ports
    say "the source ports of $(wc -l </tmp/ports) flows: $(sed -n '1p; $p' /tmp/ports | xargs)"
    [ "$(head -n 1 /tmp/ports)" -ge "$first_port" ] || fail "the node uses ports below $first_port"
}

# judge FIRST LAST: minutes.
judge() {
    sum $(($1 * 60 - 59)) $(($2 * 60))
    period="in the minutes $1 to $2"
    [ "$failed" -eq 0 ] || fail "$failed of $begun clients have failed $period"
    [ $((waited * 1000)) -le "$begun" ] || fail "$waited of $begun clients have waited $period"
    if [ "$begun" -ne $((rate * 60 * ($2 - $1 + 1))) ] || [ $((punctual * 100)) -lt $((due * 99)) ]; then
        fail "the generator has begun $begun of $due clients $period, $punctual of them in time"
    fi
}

[ "$divisor" -eq 1 ] || traffic_environment="LD_PRELOAD=/lib/few_ports.so PORTS_DIVISOR=$divisor"
set_up
enlarge_tables
add_clients
on b1 "$server" "$port" &
lbctl -q lb create lan "$address" --port "$protocol:$port" --backend 192.0.2.31 healthcheck=true
await is_serving

say "$rate clients a second for $minutes minutes, with the source ports from $first_port on"
send "$rate" $((minutes * 60))
say "the node has $(on node sysctl -n net.netfilter.nf_conntrack_count) flows"
check_ports
for minute in $(seq "$minutes"); do
    sum $((minute * 60 - 59)) $((minute * 60))
    echo "minute $minute: $begun clients, $failed have failed, $waited have waited 0.9 s"
done
awk '$4 { print "the first failure was in second " NR ": " $0; exit }' /tmp/seconds
on node cat /proc/net/stat/nf_conntrack | awk 'NR == 1 { split($0, names) }
    NR == 2 { for (i in names) if (names[i] == "insert_failed") print $i }' >/tmp/dropped
echo "the node has found no source port for $((0x$(cat /tmp/dropped))) packets"
judge 1 "$minutes"
judge "$minutes" "$minutes"
