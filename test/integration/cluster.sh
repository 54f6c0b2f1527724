#!/bin/bash
# A cluster of three real daemons on the loopback network, by what people type: it is formed,
# loses its leader, its majority and its members, changes keys and addresses, and turns strangers
# away.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# refused CODE WORDS COMMAND...: it must fail with that exit code, and say that.
refused() {
    local code=$1 words=$2 said rc
    shift 2
    said=$("$@" 2>&1)
    rc=$?
    [[ $rc -eq $code ]] || fail "$* has exit code $rc, not $code: $said"
    grep -q -- "$words" <<<"$said" || fail "$* doesn't say \"$words\" but: $said"
}

same_everywhere() {
    lb 1 lb list ovn0 --format json >"$work/list1"
    for k in 2 3; do
        lb $k lb list ovn0 --format json | cmp -s - "$work/list1" || fail "node$k lists other records"
    done
}

# -- Forming ----------------------------------------------------------------------

cluster start -n 3 --loopback
[[ $(lb 1 cluster list --format csv --columns r | grep -c 'database"\?$') -eq 3 ]] ||
    fail "contrib/cluster returned before three members voted"
await 'Survives 1 more failure' lb 3 cluster list
[[ $(lb 2 cluster list --format csv | grep -c ONLINE) -eq 3 ]] || fail "three members aren't online"
make_networks 2
for k in 1 2 3; do
    lb $k lb create ovn0 192.0.2.15$k --description "by node$k" >/dev/null || fail "node$k takes no write"
done
same_everywhere
refused 1 'already exists' lb 2 lb create ovn0 192.0.2.151
[[ $(request 2 '/1.0/networks/ovn0/load-balancers?consistency=local' |
    grep -o 'load-balancers/192' | wc -l) -eq 3 ]] || fail "node2's own copy isn't as the leader's records"

# The members are asked for it, so it is known at once.
[[ $(lb 2 cluster list --format csv --columns nl | grep -c '^node[123],[0-9]') -eq 3 ]] ||
    fail "the lag isn't told of all members: $(lb 2 cluster list --format csv --columns nl)"

# -- Failures -----------------------------------------------------------------------

# A leader that reaches nobody may have been replaced, and so can't know that a record still exists.
alone=$(leader 1)
mapfile -t followers < <(cat "$dir/node$((alone % 3 + 1))/pid" "$dir/node$(((alone + 1) % 3 + 1))/pid")
kill -STOP "${followers[@]}" || die "the followers aren't stopped"
code=$(curl -s -o "$work/answer" -w '%{http_code}' -H 'Lbstate-Timeout-Ms: 300' \
    --unix-socket "$dir/node$alone/unix.socket" -d '{"listen_address":"192.0.2.151"}' \
    http://x/1.0/networks/ovn0/load-balancers)
kill -CONT "${followers[@]}"
[[ $code -eq 503 ]] || fail "a leader without a majority answers: $(cat "$work/answer")"
refused 1 'already exists' lb "$alone" lb create ovn0 192.0.2.151

first=$(leader 1)
other=$((first % 3 + 1))
third=$((other % 3 + 1))
fault kill9 "$first"
lb $other lb create ovn0 192.0.2.160 >/dev/null || fail "a write fails after the leader was killed"
lb $third lb show ovn0 192.0.2.160 >/dev/null || fail "node$third doesn't know what was acknowledged"
await "^node$first,.*OFFLINE" lb $other cluster list --format csv
lb $other cluster list | grep -q 'Survives no' || fail "a dead voter is counted: $(lb $other cluster list)"

# Without a majority: reads of the own copy go on, and nothing else does.
fault kill9 "$other"
code=$(curl -s -o "$work/answer" -D "$work/head" -w '%{http_code}' -H 'Lbstate-Timeout-Ms: 3000' \
    --unix-socket "$dir/node$third/unix.socket" -X POST -d '{"listen_address":"192.0.2.161"}' \
    http://x/1.0/networks/ovn0/load-balancers)
[[ $code -eq 503 || $code -eq 500 ]] || fail "a write without a majority gets $code"
# It may have led when the majority was lost, and that write be in doubt; the next one isn't.
code=$(curl -s -o "$work/answer" -D "$work/head" -w '%{http_code}' -H 'Lbstate-Timeout-Ms: 3000' \
    --unix-socket "$dir/node$third/unix.socket" -X POST -d '{"listen_address":"192.0.2.162"}' \
    http://x/1.0/networks/ovn0/load-balancers)
[[ $code -eq 503 ]] || fail "a second write without a majority gets $code"
grep -q "of its 3 voters, 2 must be up and reach each other; node$third can reach 1, itself included. Connections of node$third:" \
    "$work/answer" || fail "the quorum isn't explained: $(cat "$work/answer")"
for k in $first $other; do
    grep -q "node$k (127" "$work/answer" || fail "node$k isn't named: $(cat "$work/answer")"
done
grep -qi '^Retry-After:' "$work/head" || fail "there is no Retry-After"
request "$third" '/1.0/networks/ovn0/load-balancers/192.0.2.160?consistency=local' |
    grep -q '"listen_address":"192.0.2.160"' || fail "the own copy isn't read without a majority"
# Also not when the member that is left was started anew, and knows of no leader. (An engine without
# corrections shows its last snapshot then, or nothing: src/engine/extensions/committed.c.)
fault kill9 "$third"
fault start "$third"
if grep -q 'define LBSTATE_ENGINE_CORRECTED' config.h; then
    await '"listen_address":"192.0.2.160"' request "$third" '/1.0/networks/ovn0/load-balancers/192.0.2.160?consistency=local'
fi
fault heal
await_ready 1 2 3
lb $first lb create ovn0 192.0.2.162 >/dev/null || fail "no write after all came back"
same_everywhere

# A member that relays a transfer may repeat it on the new leader.
lb 1 cluster transfer "node$(leader 1)" >/dev/null || fail "a transfer to the leader fails"

# A clean stop moves leadership first.
now=$(leader 1)
fault term "$now"
grep -q 'moving leadership' "$dir/node$now/log" || fail "node$now doesn't hand over before it stops"
fault start "$now"
await_ready "$now"

# -- Joining --------------------------------------------------------------------------

port=$(cluster_setting port)

token=$(lb 2 cluster add node4 | tail -n 1)
refused 2 "isn't a join token" "$LBSTATED" --state-dir "$work/cut" --join "${token:0:40}"
lb 1 cluster revoke-token node4 >/dev/null || fail "a token can't be revoked"
daemon_exits 1 node4 --join "$token" --cluster-address "127.0.0.1:$((port + 7))"
logged node4 "doesn't know this join token. The token was revoked"
# The members may have addresses of both kinds, where there are both.
home=127.0.0.1
if grep -q '^0*1 ' /proc/net/if_inet6 2>/dev/null; then
    home='[::1]'
else
    leave_out "the loopback interface has no IPv6 address"
fi
token=$(lb 3 cluster add node4 | tail -n 1)
start_daemon node4 --join "$token" --cluster-address "$home:$((port + 7))"
await 'node4.*ONLINE' lb 1 cluster list --format csv
lb 1 cluster list --format csv | grep -qF "node4,https://$home:$((port + 7))," ||
    fail "node4 isn't at $home: $(lb 1 cluster list --format csv)"
await_ready node4
lb node4 lb show ovn0 192.0.2.160 >/dev/null ||
    fail "node4 doesn't serve the records"
daemon_exits 1 node5 --join "$token" --cluster-address "127.0.0.1:$((port + 8))"
logged node5 'used'
daemon_exits 1 wiped --cluster-address 127.0.0.1:1
logged wiped 'cluster remove --force'

# -- Changes ----------------------------------------------------------------------------

lb 1 cluster rename node4 spare >/dev/null || fail "a member can't be renamed"
await 'spare' lb 2 cluster list --format csv
lb node4 cluster rotate-key >/dev/null || fail "node4's key can't be replaced"
lb node4 lb list ovn0 >/dev/null || fail "node4 is cut off by its new key"
lb "$(leader 1)" cluster rotate-key >/dev/null || fail "the leader's key can't be replaced"
same_everywhere
lb node4 cluster move "127.0.0.1:$((port + 9))" >/dev/null ||
    fail "node4 can't move"
await "spare.*:$((port + 9)).*ONLINE" lb 1 cluster list --format csv
evacuated=$(leader 1)
lb 1 cluster evacuate "node$evacuated" >/dev/null || fail "the leader can't be evacuated"
await 'EVACUATED' lb 1 cluster list --format csv
[[ $(leader 1) != "$evacuated" ]] || fail "an evacuated member leads"
lb 1 cluster restore "node$evacuated" >/dev/null || fail "it can't be restored"

# -- Strangers ----------------------------------------------------------------------------

if has_tool openssl; then
    must openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=stranger \
        -keyout "$work/stranger.key" -out "$work/stranger.pem"
    for certificate in "" "-cert $work/stranger.pem -key $work/stranger.key"; do
        # shellcheck disable=SC2086
        printf 'GET /1.0 HTTP/1.1\r\nHost: x\r\n\r\n' |
            timeout "$wait_s" openssl s_client -quiet -connect "$(cluster_setting prefix).2:$port" \
                -alpn lbstate-http/1 $certificate >"$work/out" 2>&1
        said '^depth=0' # The stranger has reached the member, and got its certificate.
        grep -q 'api_status' "$work/out" && fail "a stranger is answered"
    done
fi

# -- Leaving ------------------------------------------------------------------------------

lb 2 cluster remove spare >/dev/null || fail "a member can't be removed"
await_exit 1 node4
logged node4 'was removed from its cluster'
daemon_exits 1 node4
logged node4 'was removed from its cluster'
grep -q -e --reinstate "$work"/node4.{log,earlier} && fail "--reinstate can't undo a removal"
gone=$(leader 1)
lb $((gone % 3 + 1)) cluster remove "node$gone" >/dev/null || fail "the leader can't be removed"
stays=$((gone % 3 + 1))
[[ $(lb $stays cluster list --format csv | grep -c '^node') -eq 2 ]] || fail "two members aren't left"
lb $stays lb create ovn0 192.0.2.170 >/dev/null || fail "no write after the leader was removed"
