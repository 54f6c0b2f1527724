#!/bin/bash
# A short torture of a calm server, in which leases end, and all services of a load balancer fall silent.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

cluster start -n 1
exits 0 test/torture/torture --dir "$dir" --seed 1 --time 11 --ttl 2 --faults none --clients 1 \
    --pace 200 --watchers 1 --min-ops 1
said 'all rules hold'
said '^leases: [1-9][0-9]* renewals; [1-9][0-9]* removals'
