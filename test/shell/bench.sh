#!/bin/bash
# The load generator of the benchmark against a daemon: each operation is counted, and errors are,
# too, so that no figure of bench/run hides them.
set -u
LBSTATED=${LBSTATED:-./lbstated}
LBCTL=${LBCTL:-./lbctl}
LOAD=${LOAD:-bench/load}
work=$(mktemp -d /tmp/lbstate-bench-XXXXXX)
socket=$work/socket

clean_up() {
    kill "$daemon"
    wait "$daemon"
    rm -rf "$work"
}
"$LBSTATED" --state-dir "$work/state" --socket "$socket" 2>"$work/log" &
daemon=$!
trap clean_up EXIT
trap 'exit 143' HUP INT TERM

fail() {
    echo "FAIL: $*"
    exit 1
}

load() { # WANTED EXIT CODE, ARGUMENTS
    local wanted=$1 status=0
    shift
    "$LOAD" "$@" >"$work/out" 2>&1 || status=$?
    [[ $status -eq $wanted ]] || fail "load $* ends with $status: $(cat "$work/out")"
}

says() {
    grep -qx -- "$1" "$work/out" || fail "\"$1\" isn't said: $(cat "$work/out")"
}

for ((i = 0; i < 1200; i++)); do
    "$LBCTL" --socket "$socket" query /internal/ready >/dev/null 2>&1 && break
    sleep 0.1
done
"$LBCTL" --socket "$socket" network create uplink --type physical parent=bench \
    ipv4.gateway=192.0.2.1/24 ipv4.ovn.ranges=192.0.2.100-192.0.2.254 ipv4.routes=10.0.0.0/8 &&
    "$LBCTL" --socket "$socket" network create base --type ovn network=uplink \
        ipv4.address=172.16.0.1/24 ipv4.nat=true ipv6.address=none || fail "there is no network"

# A list that lacks records is no list.
load 1 lbstate list --count 1 --seconds 600 "$socket"
says 'bad 1'

load 0 lbstate create --count 1000 --clients 20 --seconds 600 "$socket"
says 'good 1000'
says 'bad 0'
for operation in update get get-local list mixed; do
    load 0 lbstate "$operation" --count 10 --clients 3 --seconds 600 "$socket"
    says 'good 10'
done
says 'writes 1'

# Each update changes its record, also in a second run.
revision() {
    "$LBCTL" --socket "$socket" sql 'SELECT revision FROM store_revision' | grep -o '[0-9]\+'
}
before=$(revision)
load 0 lbstate update --count 1 --records 1 --seconds 600 "$socket"
load 0 lbstate update --count 1 --records 1 --seconds 600 "$socket"
[[ $(revision) -eq $((before + 2)) ]] || fail "an update changed nothing"

# Records that aren't there, and addresses that are taken.
load 1 lbstate get --first 1000 --count 1 --seconds 600 "$socket"
says 'problem 404: .*'
load 1 lbstate create --count 7 --seconds 600 "$socket"
says 'good 0'
says 'bad 7'
says 'problem 409: .*'

# A server that isn't there, and what is no number, or beyond a limit.
load 1 lbstate get "$work/gone"
for wrong in --clients=0 --clients=1001 --seconds=0 --seconds=86401 --first=-1 --first=16777216 \
    --count=0 --count=x --records=0 --records=16777217; do
    load 2 lbstate get "$wrong" "$socket"
done
load 2 ovsdb get "$socket" # It has local reads only.
load 2 lbstate get
