#!/bin/bash
# Three real daemons, two of which stop: what `lbctl export --local` saves from the third is what all
# had, before and after a restart.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

cluster start -n 3 --loopback
make_networks 1
lb 2 lb create ovn0 192.0.2.50 >/dev/null || die "no load balancer can be made"
for k in 1 2 3; do
    lb $k export "$work/all$k.json" || fail "node$k has no export"
    cmp "$work/all1.json" "$work/all$k.json" || fail "node$k exports something else"
done

# check WHEN
check() {
    lb 3 export --local "$work/local.json" 2>"$work/said" || die "$1 there is no local export: $(cat "$work/said")"
    cmp "$work/all1.json" "$work/local.json" || fail "$1 the local export is another one"
    grep -q 'newest change is from 20' "$work/said" || fail "$1 the age isn't told: $(cat "$work/said")"
}
for k in 1 2; do
    cluster stop-node $k
done
check "Without a majority"
cp "$work/all1.json" "$work/kept.json"
lb 3 export --timeout 3 "$work/kept.json" 2>"$work/said" && fail "an export without a majority succeeds"
grep -q -- '--local' "$work/said" || fail "nobody is told of --local: $(cat "$work/said")"
cmp "$work/all1.json" "$work/kept.json" || fail "an export that failed harmed the file"

cluster stop-node 3
cluster start-node 3
await 'newest change' lb 3 export --local /dev/null
check "After a restart"
