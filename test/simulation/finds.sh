#!/bin/sh
# Without a correction, the random search finds a violation of a safety rule. With the correction,
# the same seed holds. The search ends at its first finding.
set -u
folder=test/simulation

fail() {
    echo "FAIL: $*"
    exit 1
}

for program in without-new-leader without-rollback; do
    finding=$("$folder/$program" --no-healing --seeds 50000 | grep '^seed ')
    echo "$program: $finding"
    echo "$finding" | grep -qE ': (two leaders|different entries|lost entry): ' ||
        fail "$program breaks no safety rule"
    seed=$(echo "$finding" | cut -d ' ' -f 2)
    "$folder/$program" --seed "$seed" | grep -qxF "$finding" || fail "seed $seed doesn't reproduce"
    "$folder/simulate" --seed "$seed" >/dev/null || fail "seed $seed fails with the correction, too"
done
