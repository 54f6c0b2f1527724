#!/bin/bash
# Every example of `lbctl ... --help` works as it is written, with the records that it names.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
# shellcheck source=test/lib/help.bash
. "$top/test/lib/help.bash"
mkdir "$work/bin"
ln -s "$LBCTL" "$work/bin/lbctl"
export PATH=$work/bin:$PATH LBSTATE_SOCKET=$work/node.sock
cd "$work" || exit 1

# What examples name and others may have taken away.
make_records() {
    lbctl network create UPLINK --type physical parent=br-ext ipv4.gateway=192.0.2.1/24 \
        ipv4.ovn.ranges=192.0.2.100-192.0.2.254 ipv4.routes=198.51.100.0/24
    lbctl network create ovn0 --type ovn network=UPLINK ipv4.address=10.10.10.1/24 ipv4.nat=true
    lbctl network create ovn1 --type ovn network=UPLINK ipv4.nat=true
    lbctl lb create ovn0 198.51.100.10
    lbctl lb backend add ovn0 198.51.100.10 b1 10.10.10.11
    lbctl lb backend add ovn0 198.51.100.10 spare 10.10.10.19
    lbctl lb port add ovn0 198.51.100.10 tcp 80 b1
    lbctl forward create ovn0 198.51.100.20
    lbctl forward port add ovn0 198.51.100.20 tcp 53 10.10.10.11
    lbctl project create web features.networks=true
    lbctl export backup.json
} </dev/null >/dev/null 2>&1

# The example in the file $1 either needs the network lan and its records, or creates them.
prepare_lan() {
    grep -qE 'network create lan|lbctl address|lb setup' "$1" || return 0
    lbctl address delete lan 192.0.2.82
    lbctl lb delete lan 192.0.2.80
    if grep -q 'network create lan' "$1"; then
        lbctl network delete lan
    elif grep -q 'lbctl address' "$1"; then
        lbctl network create lan --type lan ipv4.routes=192.0.2.80/28
        grep -q 'address create' "$1" || lbctl address create lan 192.0.2.82
    elif grep -q 'lb setup' "$1"; then
        lbctl network create lan --type lan ipv4.routes=192.0.2.80/28
        lbctl lb create lan 192.0.2.80 traffic.mode=direct
    fi
} </dev/null >/dev/null 2>&1

# The example in the file $1 may name the revision 812. It gets that of a new change instead.
prepare_revision() {
    if grep -q 'lbctl revert' "$1"; then
        lbctl lb set ovn0 198.51.100.10 user.reverted=true
        sed -i "s/812/$(lbctl history --limit 1 --format csv | cut -d, -f1)/" "$1"
    fi
} </dev/null >/dev/null

# Writes the examples of the command WORD... and those below it to files, each once.
collect() {
    local commands options example command
    read_help lbctl "$@"
    if [[ -n $example && -z ${seen[$example]-} ]]; then
        seen[$example]=yes
        printf '%s' "$example" >"examples/$((100 + ${#seen[@]}))"
    fi
    for command in "${commands[@]}"; do
        # `cluster` needs other servers, and `check` needs lbtrafficd, as in test/traffic. remotes.py
        # runs those of `remote` and `trust`. Behind `help` there is everything once more. `ui`
        # doesn't end.
        [[ $command == @(help|cluster|check|remote|trust|ui) ]] || collect "$@" "$command"
    done
}

serve node
mkdir examples
declare -A seen=()
collect
((${#seen[@]} >= 40)) || die "only ${#seen[@]} examples were found"
! grep -w -e ssh -e scp -e curl examples/* || die "these examples would contact other machines"
make_records
for file in examples/*; do
    prepare_lan "$file"
    prepare_revision "$file"
    # What `project switch` chooses counts for one example only.
    XDG_CONFIG_HOME=$work/config-${file#*/} sh -e "$file" </dev/null >"$work/out" 2>&1 ||
        fail "$(cat "$file" "$work/out")"
    # Other commands take no record away.
    [[ $(<"$file") != *@(delete|remove|rename|revert|edit|apply|import|setup|sql|query)* ]] || make_records
done
stop_daemon node
echo "${#seen[@]} examples"
