#!/bin/sh
# The corrected engine keeps all rules, each kind of event happens, and a seed reproduces.
set -eu
simulate=test/simulation/simulate

fail() {
    echo "FAIL: $*"
    exit 1
}

# trace FIRST COUNT: the traces of these seeds, without the counts.
trace() {
    "$simulate" --trace --seed "$1" --seeds "$2" | sed '/^ *[0-9]* steps$/,$d'
}

report=$("$simulate" --seeds 2000) || fail "$report"
echo "$report"
echo "$report" | grep -q '^ *2000 clusters that committed after healing$' || fail "not all healed"
rare=$(echo "$report" | awk '$1 ~ /^[0-9]+$/ && $1 < 20')
[ -z "$rare" ] || fail "too rare: $rare"

# A seed runs in a process of its own as it does after other seeds.
together=$(trace 1 20 | cksum)
alone=$(for seed in $(seq 20); do trace "$seed" 1; done | cksum)
[ "$together" = "$alone" ] || fail "the same seeds have different traces"
[ "$(trace 1 1 | cksum)" != "$(trace 2 1 | cksum)" ] || fail "two seeds have the same trace"
