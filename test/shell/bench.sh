#!/bin/bash
# The load generator of the benchmark against a daemon: each operation is counted, and errors are,
# too, so that no figure of bench/run hides them. Also the packages that bench/run installs.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
socket=$work/node.sock

load() { # WANTED EXIT CODE, ARGUMENTS
    exits "$1" bench/load "${@:2}"
}

# Prints what bench/run would install on a machine without any of its programs. No command runs,
# and bench/run then ends, because it finds no build folder.
packages_of() { # PARTS
    LBSTATE_BUILD=$work python3 -B - "$top/bench" "$1" <<'END'
import runpy
import sys
from unittest import mock

folder, parts = sys.argv[1:]
sys.path.insert(0, folder)
sys.argv = ["run", "--parts", parts]
with mock.patch("shutil.which", return_value=None), mock.patch("subprocess.run") as run:
    run.return_value.returncode = 0
    try:
        runpy.run_path(f"{folder}/run", run_name="__main__")
    finally:
        for (words,), _ in run.call_args_list:
            if "install" in words:
                print("packages:", *words[words.index("--no-install-recommends") + 1:])
END
}

exits 1 packages_of goals
said '^packages: etcd-server$'
exits 1 packages_of traffic-failover,backends,sustained-highest
said '^packages: haproxy keepalived nftables$'

serve node
lb node network create uplink --type physical parent=bench \
    ipv4.gateway=192.0.2.1/24 ipv4.ovn.ranges=192.0.2.100-192.0.2.254 ipv4.routes=10.0.0.0/8 &&
    lb node network create base --type ovn network=uplink \
        ipv4.address=172.16.0.1/24 ipv4.nat=true ipv6.address=none || die "there is no network"

# A list that lacks records is no list.
load 1 lbstate list --count 1 --seconds 600 "$socket"
said '^bad 1$'

load 0 lbstate create --count 1000 --clients 20 --seconds 600 "$socket"
said '^good 1000$'
said '^bad 0$'
for operation in update get get-local list; do
    load 0 lbstate "$operation" --count 10 --clients 3 --seconds 600 "$socket"
    said '^good 10$'
done

# Each update changes its record, also in a second run.
revision() {
    lb node sql 'SELECT revision FROM store_revision' | grep -o '[0-9]\+'
}
before=$(revision)
load 0 lbstate update --count 1 --records 1 --seconds 600 "$socket"
load 0 lbstate update --count 1 --records 1 --seconds 600 "$socket"
[[ $(revision) -eq $((before + 2)) ]] || fail "an update changed nothing"

# Records that aren't there, and addresses that are taken.
load 1 lbstate get --first 1000 --count 1 --seconds 600 "$socket"
said '^problem 404: .*$'
load 1 lbstate create --count 7 --seconds 600 "$socket"
said '^good 0$'
said '^bad 7$'
said '^problem 409: .*$'

# A server that isn't there, and what is no number, or beyond a limit.
load 1 lbstate get "$work/gone"
for wrong in --clients=0 --clients=1001 --seconds=0 --seconds=86401 --first=-1 --first=16777216 \
    --count=0 --count=x --records=0 --records=16777217; do
    load 2 lbstate get "$wrong" "$socket"
done
load 2 unknown get "$socket"
load 2 lbstate unknown "$socket"
load 2 lbstate get
stop_daemon node
