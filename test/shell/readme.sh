#!/bin/bash
# What README.md and doc/quick-start.md have people type once lbstate is built, word by word, with a
# directory of the test's own in the place of /tmp. Without root, or where namespaces can't be made,
# the network between nodes isn't broken.
set -u
top=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d /tmp/lbstate-readme-XXXXXX)
export LBSTATE_BUILD=$PWD PATH=$PWD:$PATH INCUS_CONF=$work/incus
daemon=

clean_up() {
    local cluster
    for cluster in three apart; do
        "$top/contrib/cluster" stop "$work/$cluster" >/dev/null 2>&1
    done
    if [[ -n $daemon ]]; then
        kill "$daemon"
        wait "$daemon"
    fi
    rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 143' HUP INT TERM

fail() {
    echo "FAIL: $*"
    exit 1
}

# The code below heading $2 of document $1.
commands() {
    sed -n "/^## $2\$/,/^## /s/^    //p" "$top/$1" | sed "s|/tmp/|$work/|g; s/^sudo //"
}

# Runs commands from standard input until one fails; what they say goes to $work/out. The exit code is
# that of the last one.
type_in() {
    cat >"$work/commands"
    [[ -s $work/commands ]] || fail "there are no commands"
    (cd "$work" && timeout 300 bash -e commands >out 2>&1 </dev/null)
}

says() {
    grep -q -- "$1" "$work/out" || fail "\"$1\" isn't said: $(cat "$work/out")"
}

follow() { # HEADING
    commands doc/quick-start.md "$1" | type_in || fail "\"$1\" ends with an error: $(cat "$work/out")"
}

# Dumps come from lbstated here, which has them in the form of Incus.
incus() {
    if [[ $1 == admin ]]; then
        lbctl sql .dump
    elif type -P incus >/dev/null; then
        command incus "$@"
    fi
}
export -f incus
ln -s "$top/contrib" "$work/contrib"

start=$(commands README.md "Install, run, test" | sed -n 's|^/usr/sbin/||; /^lbstated /,/^while /p')
[[ $(wc -l <<<"$start") -eq 3 ]] || fail "README.md doesn't start a daemon in three lines: $start"
eval "$start" >"$work/out" 2>&1
daemon=$!
! grep Error "$work/out" || fail "the wait for the daemon prints an error"

# With a terminal, edit starts an editor; without one it reads what isn't there.
commands doc/quick-start.md "An uplink, a network, a load balancer" |
    grep -vx 'lbctl lb edit ovn0 198.51.100.10' | type_in || fail "no load balancer: $(cat "$work/out")"
says '^Network load balancer 198.51.100.10 created$'
follow "Records in files"
says '10.10.10.22.* -> .*10.10.10.23'
follow "Other clients"
says '"metadata":\[{.*"listen_address":"198.51.100.10"'
follow "For scripts"
says '^198.51.100.10$'
follow "From an Incus server"
says '^load balancers: 0 created, 2 unchanged, 0 updated, 0 failed$'

follow_nodes() { # FIRST LAST: the lines from one that has FIRST to one that has LAST
    commands doc/quick-start.md "Three nodes, and killing one" | sed -n "/$1/,/$2/p" | type_in
}
follow_nodes 'start.*three' 'stop.*three' || fail "three nodes: $(cat "$work/out")"
says 'acknowledged a write'
follow_nodes 'start.*apart' 'stop.*apart'
code=$?
[[ $code -eq 0 || $code -eq 77 ]] || fail "three nodes apart: $(cat "$work/out")"
says 'is cut off\|needs nodes in network namespaces'
echo "the documents hold what they promise"
