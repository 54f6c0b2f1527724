#!/bin/bash
# Votes are taken away around the death of another voter, on clusters of three and of five real
# daemons: a member is evacuated or removed at a random moment just before or after another one is
# killed. Writes must go on, and the cluster be whole again once the dead member is back.
#
#   test/integration/votes.sh [MOMENTS [SEED]]
#
# Up to three MOMENTS (2) are tried on one cluster, whose size follows from SEED; more are shared
# between both sizes. Prints how long no write was acknowledged each time. It asserts only that there
# is one within two minutes, because a busy machine may be slow.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

moments=${1:-2}
seed=${2:-$((SRANDOM % 32768))}
RANDOM=$seed
writer=

stop_writer() {
    [[ -z $writer ]] || kill "$writer" 2>/dev/null
    [[ -z $writer ]] || wait "$writer" 2>/dev/null
    writer=
}

now_ms() {
    echo $((${EPOCHREALTIME/./} / 1000))
}

# Writes by node $1, one after the other: "TIME NUMBER" for each that was acknowledged.
write_on() {
    local code
    while :; do
        n_written=$((n_written + 1))
        code=$(curl -s -o /dev/null -w '%{http_code}' --max-time "$wait_s" \
            --unix-socket "$dir/node$1/unix.socket" -X PATCH \
            -d "{\"config\":{\"user.number\":\"$n_written\"}}" http://x/1.0/networks/up)
        [[ $code != 200 ]] || echo "$(now_ms) $n_written"
    done >>"$work/writes"
}

has_writes() {
    (($(wc -l <"$work/writes") >= $1))
}

# Another write is acknowledged, though it was begun after this call.
await_write() {
    eventually has_writes $(($(wc -l <"$work/writes") + 2)) ||
        die "$1: no write is acknowledged any more (seed $seed): $(lb "$witness" cluster list 2>&1)"
}

# All N members are there, and as many as should vote.
is_whole() {
    local list
    list=$(lb "$witness" cluster list --format csv --columns nrs 2>/dev/null) &&
        [[ $(grep -c ',ONLINE$' <<<"$list") -eq $n ]] &&
        [[ $(grep -c '"database-leader, database"\|,database,' <<<"$list") -eq $n ]]
}

# Brings node $victim back, and undoes the order on node $target.
mend() {
    cluster start-node "$victim"
    if [[ $order == evacuate ]]; then
        lb "$witness" cluster restore "node$target" >/dev/null || die "node$target can't be restored"
    elif [[ $rc -eq 0 ]]; then
        # A node that was removed joins anew, with an empty state directory.
        cluster stop-node "$target"
        rm -rf "$dir/node$target/state" "$dir/node$target/member" "$dir/node$target/down"
        cluster start
    fi
    eventually is_whole || die "the cluster isn't whole again (seed $seed): $(lb "$witness" cluster list 2>&1)"
}

# Chooses who dies, who gives up its vote, who is asked, what is done, and when.
draw() {
    victim=$((RANDOM % n + 1))
    target=$(((victim - 1 + 1 + RANDOM % (n - 1)) % n + 1))
    witness=1
    while [[ $witness -eq $victim || $witness -eq $target ]]; do
        witness=$((witness + 1))
    done
    # The order comes so much later than the death.
    offset_ms=$((RANDOM % 1200 - 600))
    order=evacuate
    # Of three members two are left after a removal, and they need each other: it comes after the
    # death then. contrib/cluster needs node1 as a member.
    if [[ $((RANDOM % 2)) -eq 0 && $target -ne 1 && ($n -gt 3 || $offset_ms -gt 0) ]]; then
        order=remove
    fi
}

# Its exit code is in $rc, its words in $work/order.
give_order() {
    rc=0
    lb "$witness" cluster "$order" "node$target" >"$work/order" 2>&1 || rc=$?
}

wait_ms() {
    sleep "$(printf '%d.%03d' $(($1 / 1000)) $(($1 % 1000)))"
}

# The order was carried out, or refused with the reason, and then has changed nothing.
check_order() {
    local state
    state=$(lb "$witness" cluster list --format csv --columns ns | sed -n "s/^node$target,//p")
    if [[ $rc -ne 0 ]]; then
        grep -q "can't be removed or evacuated\|is offline\|still a member" "$work/order" ||
            fail "$order node$target ends with $rc: $(cat "$work/order") (seed $seed)"
        [[ -n $state && $state != EVACUATED ]] ||
            fail "$order node$target was refused, and it is \"$state\" (seed $seed)"
    elif [[ $order == evacuate && $state != EVACUATED || $order == remove && -n $state ]]; then
        fail "$order node$target succeeded, and it is \"$state\" (seed $seed)"
    fi
}

moment() {
    local leader last stored pause started_ms
    draw
    leader=$(leader "$witness")
    : >"$work/writes"
    write_on "$witness" &
    writer=$!
    await_write "before the death"
    started_ms=$(now_ms)
    if [[ $offset_ms -gt 0 ]]; then
        fault kill9 "$victim"
        wait_ms "$offset_ms"
        give_order
    else
        (wait_ms $((-offset_ms)) && fault kill9 "$victim") &
        give_order
        wait $! || exit 1
    fi
    await_write "after $order node$target around the death of node$victim"
    took_ms=$(($(now_ms) - started_ms))
    stop_writer
    check_order
    pause=$(awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most + 0 }' "$work/writes")
    pauses+=("$pause")
    last=$(tail -n 1 "$work/writes" | cut -d ' ' -f 2)
    stored=$(lb "$witness" network get up user.number)
    [[ $stored -ge $last ]] || fail "write $last was acknowledged, and $stored is stored (seed $seed)"
    n_written=$((stored > n_written ? stored : n_written))
    printf '%d nodes: %s node%d%s %+5d ms around the death of node%d%s: %s in %d ms, no write for %d ms\n' \
        "$n" "$order" "$target" "$([[ $target -ne $leader ]] || echo ' (leader)')" "$offset_ms" \
        "$victim" "$([[ $victim -ne $leader ]] || echo ' (leader)')" \
        "$([[ $rc -eq 0 ]] && echo done || echo refused)" "$took_ms" "$pause"
    mend
}

# run N COUNT: COUNT moments on a cluster of N nodes.
run() {
    local i
    n=$1
    n_written=0
    dir=$work/cluster$n
    [[ $2 -gt 0 ]] || return 0
    cluster start -n "$n" --loopback
    lb 1 network create up --type=physical parent=eth0 >/dev/null || die "the network can't be made"
    # A dead member is replaced sooner, and less time is spent on waiting for that.
    lb 1 query -X PATCH -d '{"config":{"cluster.offline_threshold":"2"}}' /1.0 >/dev/null ||
        die "cluster.offline_threshold can't be set"
    for ((i = 0; i < $2; i++)); do
        moment
    done
    cluster stop
}

pauses=()
echo "seed $seed"
if [[ $moments -le 3 ]]; then
    run $((seed % 2 == 0 ? 3 : 5)) "$moments"
else
    run 3 $(((moments + 1) / 2))
    run 5 $((moments / 2))
fi
printf '%s\n' "${pauses[@]}" | sort -n |
    awk '{ ms[NR] = $1 } END { printf "%d moments; no write for %d ms in the median, %d ms at most\n",
        NR, ms[int((NR + 1) / 2)], ms[NR] }'
