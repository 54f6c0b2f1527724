#!/bin/bash
# Without a correction, the random search finds a violation of a safety rule. With the correction,
# the same seed holds.
set -u
folder=test/simulation
last_seed=100000

# A run that crashes leaves its files behind.
TMPDIR=$(mktemp -d) || exit 1
export TMPDIR
trap 'rm -rf "$TMPDIR"' EXIT
ulimit -c 0

fail() {
    echo "FAIL: $*"
    exit 1
}

for program in without-new-leader without-rollback; do
    seed=0
    finding=
    # The same fault can also end in a crash. The search then continues with the next seed.
    until [[ $finding =~ :\ (two\ leaders|different\ entries|lost\ entry): ]]; do
        finding=$("$folder/$program" --no-healing --seed $((seed + 1)) --seeds $((last_seed - seed)) |
            grep -m 1 '^seed ') || fail "$program breaks no safety rule"
        echo "$program: $finding"
        IFS=' :' read -r _ seed _ <<<"$finding"
    done
    "$folder/$program" --seed "$seed" | grep -qxF "$finding" || fail "seed $seed doesn't reproduce"
    "$folder/simulate" --seed "$seed" >/dev/null || fail "seed $seed fails with the correction, too"
done
