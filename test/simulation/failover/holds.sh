#!/bin/sh
# The failover keeps all rules, each fault and order happens, and a seed reproduces.
set -eu
simulate=test/simulation/failover/simulate

fail() {
    echo "FAIL: $*"
    exit 1
}

# trace FIRST COUNT: the traces of these seeds, without the counts.
trace() {
    "$simulate" --frames --seed "$1" --seeds "$2" | grep '^ *[0-9]*\.[0-9]* '
}

report=$("$simulate" --seeds 500) || fail "$report"
echo "$report"
[ "$(echo "$report" | grep -c ' fault: ')" = 42 ] || fail "not each fault has happened"
[ "$(echo "$report" | grep -c ' order: ')" = 9 ] || fail "not each order was given"
echo "$report" | grep -q ' harmless losses of a shared uplink$' || fail "no shared uplink was lost"
echo "$report" | grep -q ' statuses while clients fail$' || fail "no status was asked during a failure"
echo "$report" | grep -q ' statuses while all clients are served$' || fail "no status was asked without one"
echo "$report" | grep -q ' connections: flows inserted$' || fail "no connection was carried"
echo "$report" | grep -q " connections: lost, because they can't move$" || fail "no connection was reset"

report=$("$simulate" --single --seeds 250) || fail "$report"
echo "$report" | grep -q ' moves of a second target without a quorum$' || fail "no single target has moved"

report=$("$simulate" --half-dead --seeds 30) || fail "$report"
echo "$report" | grep -q ' moves from a half-dead node$' || fail "no address has left a half-dead node"
echo "$report" | grep -q " moves that can't help$" || fail "no address has moved in vain"
echo "$report" | grep -q ' second diversions of a frozen backend$' || fail "no diversion has grown"
echo "$report" | grep -q ' repaired while the other one fails$' || fail "no diversion has met a failure"

report=$("$simulate" --no-records --seeds 50) || fail "$report"
for seed in 407 456 646 750; do
    report=$("$simulate" --no-connections --no-records --seed "$seed") || fail "$report"
done

report=$("$simulate" --moves --seeds 50) || fail "$report"
echo "$report" | grep -q ' calm moves on order$' || fail "no order has moved an address"
echo "$report" | grep -q ' refused orders to move$' || fail "no order to move was refused"
report=$("$simulate" --moves --seed 333) || fail "$report"

report=$("$simulate" --staging --seeds 50) || fail "$report"
echo "$report" | grep -q ' calm take-overs$' || fail "no address was taken over"
echo "$report" | grep -q ' calm give-backs$' || fail "no address was given back"

report=$("$simulate" --tied --seeds 50) || fail "$report"
report=$("$simulate" --tied --moves --seeds 20) || fail "$report"
report=$("$simulate" --tied --staging --seeds 18) || fail "$report"

# These seeds have found faults, or need rules of the protocol, that the first ones don't.
rare="694 1849 5973 6046 6056 7420 7706 11222 14280 18586 20869 25100 26727 27286 27326 27495
    28357 28377 29323 31396 31458 31836 32357 36246 38327 39929 41186 41744 44851 49457 52915
    54808 60536 62665 64394 66577 67602 67837 68403 69914 69919 71235 75673 79211 79330 80937
    81363 85426 87028 87077 87858 87991 89303 90441 97739"
for seed in $rare; do
    report=$("$simulate" --no-connections --seed "$seed") || fail "$report"
done

# The same for runs with connections.
for seed in 502 795 904 906 1598 2152 2202 2204 2522 3305 3323 4287 4315 4329 4891 5001 6926 7129 \
    8178 9803 10142 17423 17818 36845 51489 54529 74751 94584; do
    report=$("$simulate" --seed "$seed") || fail "$report"
done

# A seed runs in a process of its own as it does after other seeds.
together=$(trace 1 10 | cksum)
alone=$(for seed in $(seq 10); do trace "$seed" 1; done | cksum)
[ "$together" = "$alone" ] || fail "the same seeds have different traces"
[ "$(trace 1 1 | cksum)" != "$(trace 2 1 | cksum)" ] || fail "two seeds have the same trace"
