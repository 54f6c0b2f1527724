#!/bin/bash
# The setting metrics-address: the metrics over TCP, and nothing else there.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# asks CODE WORDS ARGUMENT...: what curl gets.
asks() {
    local code=$1 words=$2 said
    shift 2
    said=$(curl -s --max-time 120 -w '%{http_code}' "$@")
    [[ $said == *"$code" ]] || fail "$* gets ${said: -3}, not $code"
    grep -q -- "$words" <<<"$said" || fail "$* doesn't get \"$words\", but: ${said:0:200}"
}

serve node --metrics-address=127.0.0.1:0
port=$(sed -n 's/.*"Serving metrics","address":"127.0.0.1:\([0-9]*\)".*/\1/p' "$work/node.log")
[[ -n $port ]] || die "the log has no port"
at=http://127.0.0.1:$port

asks 200 '^lbstate_ready 1$' "$at/metrics"
asks 200 '^lbstate_ready 1$' "$at/1.0/metrics?target=nobody"
for path in / /1.0 /1.0/networks /internal/ready /internal/sql /metrics/ /metrics/../1.0; do
    asks 404 'Only /metrics is served here' --path-as-is "$at$path"
done
asks 405 'Metrics can only be read' -X DELETE "$at/metrics"
asks 413 '' -d 'a body' "$at/metrics"

# doc/reference/metrics.md lists each metric with its type and the text of its HELP line. A leader
# has all.
lb node cluster enable n1 "127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).1:$port" ||
    die "the cluster can't be enabled"
await '^lbstate_cluster_member_healthy{member="n1"} 1$' curl -s --max-time 120 "$at/metrics"
curl -s --max-time 120 "$at/metrics" |
    awk '/^# HELP/ { name = $3; sub(/^# HELP [^ ]+ /, ""); help = $0 }
        /^# TYPE/ { print "| `" name "` | " $4 " | " help " |" }' >"$work/served"
grep -o '^| `lbstate_[a-z_]*` | [^|]* | [^|]* |' "$top/doc/reference/metrics.md" >"$work/listed"
[[ $(wc -l <"$work/served") -gt 20 ]] || fail "only these metrics are served: $(cat "$work/served")"
diff "$work/served" "$work/listed" || fail "doc/reference/metrics.md differs from what is served"

# More clients than it takes: idle ones give way.
for ((i = 0; i < 40; i++)); do
    exec {idle}<>"/dev/tcp/127.0.0.1/$port" || fail "client $i isn't taken"
done
asks 200 '^lbstate_ready 1$' "$at/metrics"

# A daemon whose port is in use serves the rest, and takes the port when it is free.
serve other --metrics-address="127.0.0.1:$port"
logged other "Failed listening on 127.0.0.1:$port: Address already in use"
stop_daemon node
await_log other 'Serving metrics'
asks 200 '^lbstate_ready 1$' "$at/metrics"
stop_daemon other
