#!/bin/bash
# Every example of `lbctl ... --help` works as it is written, with the records that it names.
set -u
LBCTL=$(realpath "${LBCTL:-./lbctl}")
LBSTATED=$(realpath "${LBSTATED:-./lbstated}")
work=$(mktemp -d) || exit 1
pid=
trap '[[ -z $pid ]] || kill "$pid"; wait; rm -rf "$work"' EXIT
mkdir -m 700 "$work/state"
mkdir "$work/bin"
ln -s "$LBCTL" "$work/bin/lbctl"
export PATH=$work/bin:$PATH LBSTATE_SOCKET=$work/socket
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

# Prints the file names of the examples of the command WORD... and those below it, each once.
collect() {
    local help command example
    help=$(lbctl "$@" --help)
    for command in $(sed -n '/^Commands:/,/^$/s/^  \([a-z-]*\).*/\1/p' <<<"$help"); do
        # `cluster` needs other servers, and `check` needs lbtrafficd, as in test/traffic. remotes.py
        # runs those of `remote` and `trust`. Behind `help` there is everything once more. `ui`
        # doesn't end.
        [[ $command == @(help|cluster|check|remote|trust|ui) ]] || collect "$@" "$command"
    done
    example=$(sed -n '/^Example:/,/^$/s/^  //p' <<<"$help")
    printf '%s\n' "$example" >"examples/$(cksum <<<"$example" | tr ' ' -)"
}

"$LBSTATED" --state-dir "$work/state" --socket "$work/socket" 2>"$work/log" &
pid=$!
until lbctl query /internal/ready >/dev/null 2>&1; do
    kill -0 "$pid" 2>/dev/null || { cat "$work/log"; exit 1; }
    sleep 0.1
done
mkdir examples
collect
n=0
n_failed=0
if grep -w -e ssh -e scp -e curl examples/*; then
    echo "these examples would contact other machines"
    exit 1
fi
for example in examples/*; do
    prepare_lan "$example"
    make_records
    prepare_revision "$example"
    n=$((n + 1))
    # What `project switch` chooses counts for one example only.
    if ! said=$(XDG_CONFIG_HOME=$work/config-$n sh -e "$example" </dev/null 2>&1); then
        printf '%s\n%s\n' "$(<"$example")" "$said"
        n_failed=$((n_failed + 1))
    fi
done
((n >= 40)) || { echo "only $n examples were found"; exit 1; }
echo "$n examples, $n_failed failed"
exit $((n_failed > 0))
