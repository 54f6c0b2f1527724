#!/bin/bash
# With a fault put into the product, the random search finds a broken rule. Without it, the same seed holds.
set -u
folder=test/simulation/failover

fail() {
    echo "FAIL: $*"
    exit 1
}

# expect FAULT RULE SEED [OPTION]: the search begins at SEED. It is short while that is the seed of the last
# finding, which the log has.
expect() {
    local finding seed

    finding=$("$folder/with-$1" "${@:4}" --seed "$3" --seeds 20000 | grep '^seed ') || fail "$1 breaks no rule"
    echo "$1: $finding"
    [[ $finding == *": $2: "* ]] || fail "$1 should break the rule '$2'"
    IFS=' :' read -r _ seed _ <<<"$finding"
    "$folder/with-$1" "${@:4}" --seed "$seed" | grep -qxF "$finding" || fail "seed $seed doesn't reproduce"
    "$folder/simulate" "${@:4}" --seed "$seed" >/dev/null || fail "seed $seed fails without the fault, too"
}

expect silent-restart "unknown holder" 1107 --no-connections
expect old-finding "needless move" 882 --no-connections
expect empty-server "not served" 359 --no-connections
expect parting-offers "needless move" 2422 --no-connections
expect unread-self-test "clean status" 2 --no-connections
expect standby-outage "false outage" 35 --no-connections
expect hasty-takeover "lost connection" 82
expect unread-adoption "stale flow" 71
expect unprobed-contest "hanging connection" 906
expect doubting-stand-in "split group" 14 --tied
expect lasting-diversion "worse off" 1 --half-dead
