#!/bin/bash
# What contrib/kill does to the network of three nodes is done for real, noticed by the nodes, and
# undone: delay, loss, isolate, partition, one-way. Then short runs of torture.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# break_it CODE ARGUMENT...: contrib/kill on the cluster, output to $work/out.
break_it() {
    exits "$1" "$top/contrib/kill" "${@:2}" "$dir"
}

# inside WHOSE COMMAND...: in the network of a node, by its number, or of the hub.
inside() {
    nsenter --net="/run/netns/lbstate-$id-$1" "${@:2}"
}

# The longest of the ways from node K to the others and back, in us.
rtt_us() {
    request "$1" /internal/cluster/status |
        grep -o '"rtt_us":[0-9]*' | cut -d : -f 2 | sort -n | tail -n 1
}

rtt_is_at_least() { # US K
    if [[ $(rtt_us "$2") -ge $1 ]]; then
        echo yes
    else
        rtt_us "$2"
    fi
}

# How many TCP segments node K has sent again so far.
resent() {
    inside "$1" awk '/^Tcp: [0-9]/ { print $13 }' /proc/net/snmp
}

state_of() { # K NODE: as node K lists it.
    lb "$1" cluster list --format csv --columns ns | sed -n "s/^node$2,//p"
}

nothing_is_left() {
    ! inside hub ip link show "outlet$1" >/dev/null 2>&1 || fail "node$1's link isn't mended"
    [[ ! -e $dir/node$1/impair-link ]] || fail "impair-link is left for node$1"
}

if ! ip netns add "lbstate-try-$$" 2>/dev/null || ! ip netns delete "lbstate-try-$$"; then
    skip "network namespaces need root, iproute2, and a system that lets them be made"
fi
need_tool nft
cluster start --names -n 3
[[ $(cluster_setting net) == namespaces ]] || die "there are no network namespaces"
id=$(cluster_setting id)
make_networks 1

# What can't be meant changes nothing.
break_it 1 --ms 10001 delay 1
break_it 1 --percent 101 loss 1
break_it 2 --ms 1e3 delay 1
break_it 2 --percent 99999999999999999999 loss 1
nothing_is_left 1

# A follower whose answers take long; the others go on without it. The timing of elections follows.
first=$(leader 1)
late=$((first % 3 + 1))
third=$((late % 3 + 1))
break_it 0 --ms 120 delay "$late"
said "frames from node$late are delayed by 120 ms"
said "acknowledged a write"
await '^yes$' rtt_is_at_least 100000 "$late"
# That round trip needs a latency of 80 ms. A node adjusts while its estimate still rises, and again
# only if it needs over 50 % more. So it ends with at least 54 ms.
await '"Adjusted the timing of elections to the network".*"latency_ms":\(5[4-9]\|[6-9][0-9]\|[12][0-9][0-9]\),' \
    cat "$dir/node1/log" "$dir/node2/log" "$dir/node3/log"
# Cut off, it is so with the slow link, too.
break_it 0 isolate "$late"
await OFFLINE state_of "$third" "$late"
# Another link doesn't connect it again.
break_it 0 --no-probe --ms 1 delay "$late"
[[ -z $(inside hub ip -oneline link show "outlet$late" | grep -o 'master.*') ]] || fail "a delay mends the network"
lb "$third" lb create ovn0 192.0.2.110 >/dev/null || fail "a write fails with one of three cut off"
break_it 0 heal "$late"
nothing_is_left "$late"
await ONLINE state_of "$third" "$late"
await '192.0.2.110' request "$late" '/1.0/networks/ovn0/load-balancers?consistency=local'

# A leader that loses a third of what it sends: all writes come through, with what TCP sends again.
lossy=$(leader 1)
before=$(resent "$lossy")
break_it 0 --percent 33 loss "$lossy"
for ((i = 20; i < 30; i++)); do
    lb $((i % 3 + 1)) lb create ovn0 "192.0.2.1$i" >/dev/null || fail "a write fails where frames are lost"
done
[[ $(resent "$lossy") -gt $before ]] || fail "node$lossy has sent nothing again, so nothing was lost"
# The later one of two faults is what holds.
break_it 0 --ms 1 delay "$lossy"
[[ $(inside hub ip -brief link | grep -c "^outlet") -eq 1 ]] || fail "there is more than one other link"
break_it 0 heal
nothing_is_left "$lossy"

# Two against one. The two go on, the one reads on.
alone=$(leader 1)
other=$((alone % 3 + 1))
break_it 0 partition "$alone"
said "acknowledged a write"
lb "$other" lb create ovn0 192.0.2.130 >/dev/null || fail "two of three take no write"
code=$(curl -s -o "$work/answer" -w '%{http_code}' -H 'Lbstate-Timeout-Ms: 3000' \
    --unix-socket "$dir/node$alone/unix.socket" -X POST -d '{"listen_address":"192.0.2.131"}' \
    http://x/1.0/networks/ovn0/load-balancers)
[[ $code -eq 503 || $code -eq 500 ]] || fail "the one alone answers $code to a write: $(cat "$work/answer")"
[[ $(request "$alone" '/1.0/networks/ovn0/load-balancers?consistency=local' | grep -o 'load-balancers/192' | wc -l) -ge 11 ]] ||
    fail "the one alone doesn't read its own copy"
break_it 0 heal
await_ready "$alone"
await '192.0.2.130' request "$alone" '/1.0/networks/ovn0/load-balancers?consistency=local'

# The two are the nodes with the fault; then no side has a majority.
break_it 0 partition 1,2
said 'node[12] acknowledged a write'
said 'no acknowledged record is lost'
break_it 0 isolate 1
said 'no majority is left'
break_it 0 heal
said 'node3 has \([0-9]*\) of \1 acknowledged records'
said 'no acknowledged record is lost'

# One direction only. A dropped connection never opens, so a short wait proves enough.
connects() { # FROM TO SECONDS
    inside "$1" timeout "$3" bash -c \
        "exec 3<>/dev/tcp/$(cluster_setting prefix).$2/9443"
}
break_it 1 --peers 4 oneway-in 1
break_it 1 --peers 2 isolate 1
break_it 0 --no-probe oneway-out 1
break_it 0 --no-probe --peers 2 oneway-in 3
! connects 1 2 0.3 || fail "oneway-out drops nothing"
! connects 2 3 0.3 || fail "oneway-in drops nothing"
connects 2 1 "$wait_s" || fail "oneway-out drops both directions"
connects 3 2 "$wait_s" || fail "oneway-in drops both directions"
break_it 0 --no-probe heal 1
connects 1 3 "$wait_s" || fail "oneway-out isn't healed, or --peers is ignored"
break_it 0 heal
connects 2 3 "$wait_s" || fail "oneway-in isn't healed"

# Clients notice nothing but pauses.
timeout 300 test/torture/torture --dir "$dir" --seed 4 --time 10 --faults isolate,partition,delay,loss \
    --min-ops 100 >"$work/out" 2>&1 || die "torture: $(cat "$work/out")"
said 'all rules hold'
! grep -q 'going on without' "$work/out" || fail "torture goes on without a fault: $(cat "$work/out")"

# One of each. A run begins and ends its first fault whatever the time.
for kind in late flip memory unresolve; do
    exits 0 timeout 600 test/torture/torture --dir "$dir" --seed 4 --time 2 --clients 1 --watchers 1 \
        --faults "$kind" --min-ops 1
    said "^  $kind  *[a-z]* *[1-9]"
done

# A stop leaves nothing, whatever the network was like.
break_it 0 --no-probe delay 1
pid=$(cat "$dir/node1/impair-link")
cluster stop
! ip netns list | grep -q "lbstate-$id" || fail "namespaces are left"
[[ $(sed 's/.*) \(.\).*/\1/' "/proc/$pid/stat" 2>/dev/null) != [SR] ]] || fail "impair-link is left"
