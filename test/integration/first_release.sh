#!/bin/bash
# Commands that were written for the first release have the results that they had there.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# expect PATTERN ARGUMENT...: lbctl succeeds, and its whole output matches the glob PATTERN.
expect() {
    local output
    output=$(lb 1 "${@:2}" 2>&1) || fail "lbctl ${*:2} fails: $output"
    # shellcheck disable=SC2053 # It is a pattern.
    [[ $output == $1 ]] || fail "lbctl ${*:2} prints \"$output\", not \"$1\""
}

cluster start -n 1 --loopback
make_networks 1
expect '' -q lb create ovn0 192.0.2.10 user.a=1 user.b=2 --description '- item'
expect '' -q lb backend add ovn0 192.0.2.10 web 10.0.0.2 8080
expect '' -q forward create ovn0 192.0.2.11 user.a=1 user.b=2

# try_kind COMMAND KIND ADDRESS TARGET...
try_kind() {
    local command=$1 table=networks_$2s record=(ovn0 "$3") target=("${@:4}")
    local path=/1.0/networks/ovn0/${2/_/-}s/$3
    local into="INTO ${table}_config (network_$2_id, key, value) SELECT id"

    # Ports are compared by value.
    expect '' -q "$command" port add "${record[@]}" tcp '0443, +81' "${target[@]}"
    expect '' -q "$command" port remove "${record[@]}" tcp '0443, +81'

    # The first release stored ports as they were spelled. Other changes leave them so.
    expect '' -q "$command" port add "${record[@]}" tcp 443 "${target[@]}"
    expect '*: 1' sql "UPDATE $table SET ports = replace(ports, '443', '0443')"
    expect '' -q "$command" set "${record[@]}" user.c=3
    expect '*' query --request PATCH --data '{"config": {"user.d": "4"}}' "$path"
    expect '' -q "$command" port add "${record[@]}" tcp 080 "${target[@]}"
    expect '*"listen_port": "0443"*"listen_port": "80"*' query "$path"
    expect '' -q "$command" port remove "${record[@]}" tcp 443

    # The view of the configs behaves as a table.
    expect '*: 4' sql "UPDATE ${table}_config SET value = value || 'x'"
    expect '*: 2' sql "DELETE FROM ${table}_config WHERE key > 'user.b'"
    expect '*: 1' sql "INSERT OR REPLACE $into, 'user.a', 'new' FROM $table"
    expect '*: 0' sql "INSERT OR IGNORE $into, 'user.b', 'new' FROM $table"
    lb 1 sql "INSERT $into, 'user.b', 'new' FROM $table" 2>&1 | grep -q 'UNIQUE constraint' ||
        fail "a second user.b isn't refused"
    expect '*: 1' sql "INSERT $into, 'user.c', 'new' FROM $table"
    expect new "$command" get "${record[@]}" user.a
    expect 2x "$command" get "${record[@]}" user.b
}

expect '*: 1' sql "UPDATE networks_load_balancers SET backends = replace(backends, '8080', '08080')"
try_kind lb load_balancer 192.0.2.10 web
expect '*"target_port": "08080"*' query /1.0/networks/ovn0/load-balancers/192.0.2.10
try_kind forward forward 192.0.2.11 10.0.0.2

expect "'- item" lb list ovn0 --columns d --format csv
expect '- item' lb list ovn0 --columns d --format csv,raw
expect $'DESCRIPTION\n- item' lb list ovn0 --columns d --format csv,raw,header
