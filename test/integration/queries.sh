#!/bin/bash
# Three real daemons, whose administrators ask what never ends, all at once: each is told so at its
# deadline, while load balancers are written as ever, and the leader goes on leading.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# Voters that wait for 3 s before they elect, so that a machine with other work costs nobody the lead.
mkdir "$work/bin"
printf '#!/bin/sh\nexec "%s" --latency 200 "$@"\n' "$LBSTATED" >"$work/bin/lbstated"
chmod +x "$work/bin/lbstated"
ln -s "$LBCTL" "$work/bin/lbctl"
export LBSTATE_BUILD=$work/bin

# ask NODE WORDS SQL [QUERY]: the answer must hold WORDS. What computes to its deadline has $timeout_ms.
timeout_ms=60000
ask() {
    local said
    said=$(curl -s --max-time 120 --unix-socket "$dir/node$1/unix.socket" -H "Lbstate-Timeout-Ms: $timeout_ms" \
        -d "{\"database\":\"global\",\"query\":\"$3\"}" "http://x/internal/sql${4-}")
    grep -q -- "$2" <<<"$said" || echo "node$1 answers \"$3\" with: ${said:0:500}" >>"$work/wrong"
}

cluster start -n 3 --loopback
await 'Survives 1 more failure' lb 3 cluster list
make_networks 1
first=$(leader 1)

endless='WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c)'
askers=()
for k in 1 2 3; do
    for sql in "$endless SELECT count(*) FROM c" \
        'SELECT count(*) FROM sqlite_master a, sqlite_master b, sqlite_master c, sqlite_master d, sqlite_master e, sqlite_master f'; do
        timeout_ms=5000 ask $k 'stopped at its deadline' "$sql" & askers+=($!)
    done
    {
        timeout_ms=20000 ask $k 'MiB of memory\|stopped at its deadline' "$endless SELECT x, hex(zeroblob(1000)) FROM c ORDER BY -x"
        ask $k 'more than 100000 rows' "$endless SELECT x FROM c" '?consistency=local'
    } & askers+=($!)
    {
        ask $k 'nothing was changed' "INSERT INTO config (key, value) $endless SELECT 'user.' || x, '' FROM c"
        ask $k 'nothing was changed' "UPDATE networks SET description = 'lost' WHERE id < ($endless SELECT max(x) FROM c)"
        ask $k 'nothing was changed' "DELETE FROM networks WHERE EXISTS ($endless SELECT 1 FROM c WHERE x < 0)"
        ask $k 'nothing was changed' "CREATE TABLE t$k AS $endless SELECT x FROM c"
        ask $k 'nothing was changed' "CREATE TABLE t$k (x); CREATE TRIGGER r$k AFTER INSERT ON t$k BEGIN INSERT INTO t$k $endless SELECT x FROM c; END; INSERT INTO t$k VALUES (1)"
    } & askers+=($!)
done

# At least one while they compute, and as many as there is time for.
n=0
while :; do
    busy=$(jobs -pr | wc -l)
    if ((n < 90)); then
        lb $((n % 3 + 1)) lb create ovn0 "192.0.2.$((n + 101))" >>"$work/out" 2>&1 ||
            fail "a write fails while others ask: $(tail -n 1 "$work/out")"
        n=$((n + 1))
    else
        sleep 0.1
    fi
    ((busy > 0)) || break
done
wait "${askers[@]}"

[[ ! -e $work/wrong ]] || fail "$(cat "$work/wrong")"
[[ $(leader 1) == "$first" ]] || fail "node$first led, and node$(leader 1) does now"
[[ $(lb 2 lb list ovn0 --format csv | wc -l) -eq $n ]] || fail "there aren't $n load balancers"
ask 3 '"rows":\[\[0\]\]' "SELECT count(*) FROM networks WHERE description = 'lost'"
ask 3 '"rows":\[\[0\]\]' "SELECT count(*) FROM sqlite_master WHERE name LIKE 't_'"

lb 1 --timeout 1 sql "$endless SELECT count(*) FROM c" >"$work/said" 2>&1
grep -q 'changed nothing' "$work/said" || fail "lbctl says of a query that it gave up: $(cat "$work/said")"

# -- What was acknowledged is seen, on each member --------------------------------------------

for k in 1 2 3; do
    ask $((k % 3 + 1)) '"rows_affected":1' "INSERT INTO config (key, value) VALUES ('user.k$k', '')"
    ask $k "\"rows\":\[\[$k\]\]" "SELECT count(*) FROM config WHERE key LIKE 'user.k%'"
done

# -- Without a majority: what a member has itself -----------------------------------------------

fault kill9 1,2
ask 3 '"rows":\[\[3\]\]' "SELECT count(*) FROM config WHERE key LIKE 'user.k%'" '?consistency=local'
request 3 '/internal/sql?database=global&consistency=local' |
    grep -q "user.k3" || fail "node3 doesn't dump its own copy"

[[ ! -e $work/wrong ]] || fail "$(cat "$work/wrong")"
