#!/bin/bash
# What install.md and one-machine.md in doc/getting-started have people type once lbstate is built,
# word by word, with a directory of the test's own in the place of /tmp. The part with traffic runs
# in namespaces of its own. Breaking the network between nodes needs root.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
export PATH=$PWD:$PATH:/usr/sbin INCUS_CONF=$work/incus no_proxy='*'

# The commands below heading $2 of document $1. A fenced block is output.
commands() {
    sed -n "/^\`\`\`/,/^\`\`\`/d; /^## $2\$/,/^## /s/^    //p" "$top/$1" |
        sed "s|/tmp/|$work/|g; s|/usr/sbin/||; s/sudo -b /setsid -f /; s/sudo //g"
}

# Runs commands from standard input until one fails; what they say goes to $work/out. The exit code is
# that of the last one.
type_in() {
    cat >"$work/commands"
    [[ -s $work/commands ]] || die "there are no commands"
    (cd "$work" && timeout 300 bash -e commands >out 2>&1 </dev/null)
}

# With a terminal, edit starts an editor; without one it reads what isn't there.
follow() { # HEADING
    commands doc/getting-started/one-machine.md "$1" | grep -v '^lbctl lb edit ' | type_in ||
        die "\"$1\" ends with an error: $(cat "$work/out" "$work"/*.log)"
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

# As process 1 of its namespaces, so the daemons and the web servers end with it.
tour() {
    mount --no-mtab -t tmpfs tmpfs /run || die "ip netns has no folder"
    eval "$(commands doc/getting-started/install.md "Without systemd")" >"$work/out" 2>&1
    ! grep Error "$work/out" || die "the wait for the daemon prints an error"

    follow "A small LAN"
    follow "A load balancer"
    said '^ *[0-9]* server 4$'
    said '^ *[0-9]* server 5$'
    follow "A backend fails"
    said '^ *100 server 4$'
    follow "Records in files"
    said '+ ports.tcp:8000.'
    follow "Other clients"
    said '"metadata":\[{.*"listen_address":"198.51.100.80"'
    follow "For scripts"
    said '^198.51.100.81$'
    commands doc/reference/incus-compatibility.md "Importing from Incus" | type_in ||
        die "no import: $(cat "$work/out")"
    said '^load balancers: 0 created, 2 unchanged, 0 updated, 0 failed$'
    follow "Clean up"
    [[ -z $(ip netns list; lbctl network list --format csv) ]] || die "the tour leaves something"

    type -P incus >/dev/null || return 0
    commands doc/reference/incus-compatibility.md "Incus' tools" |
        sed "s|/run/lbstate/unix.socket|$LBSTATE_SOCKET|" | type_in ||
        die "incus fails: $(cat "$work/out")"
    must lbctl lb show lan 192.0.2.80
}

if [[ ${1-} == --tour ]]; then
    tour
    exit
fi
ln -s "$top/contrib" "$work/contrib"

follow_nodes() { # FIRST LAST: the lines from one that has FIRST to one that has LAST
    commands doc/getting-started/one-machine.md "Three nodes, and killing one" |
        sed -n "/$1/,/$2/p" | type_in
}
follow_nodes 'start.*three' 'stop.*three' || die "three nodes: $(cat "$work/out")"
said 'acknowledged a write'
follow_nodes 'start.*apart' 'stop.*apart'
case $? in
0) said 'is cut off' ;;
77) said 'needs nodes in network namespaces' && leave_out "network namespaces need root" ;;
*) die "three nodes apart: $(cat "$work/out")" ;;
esac

namespaces=(unshare --net --mount --pid --fork --kill-child --mount-proc)
((EUID == 0)) || namespaces+=(--map-root-user)
"${namespaces[@]}" true || skip "the tour needs namespaces"
need_tool busybox
has_tool incus # The tour runs without it, but for its commands.
"${namespaces[@]}" "$0" --tour
