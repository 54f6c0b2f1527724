#!/bin/bash
# A join token in lbstated.conf: a node joins with it, and starts again when it is gone, or spoilt.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

cluster start -n 2 --loopback
address=$(lb 1 cluster list --format csv | sed -n 's/^node1,https:\/\/\([^,]*\),.*/\1/p')
token=$(lb 1 cluster add other | tail -n 1)
[[ ${#token} -gt 199 ]] || die "the token is too short to try long lines: ${#token} characters"
printf '# The others are at %s.\njoin = %s\ncluster-address = %s\n' "$address" "$token" \
    "${address%:*}:$((${address##*:} + 7))" >"$work/conf"
serve other --config="$work/conf"
await '^other,.*ONLINE' lb 1 cluster list --format csv
stop_daemon other
grep -q "${token:20:40}" "$work/other.log" && fail "the token is in the log"

# It is a member: nobody looks at the token any more.
serve other --join="@$work/gone"
stop_daemon other
serve other --join="${token:0:40}"
await '^other,.*ONLINE' lb 1 cluster list --format csv
stop_daemon other

# One that isn't needs it.
daemon_exits 2 new --join="@$work/gone"
logged new "Can't read the join token from $work/gone: No such file"

# The exit code tells whether another start may help.
daemon_exits 2 other --socket "$work/none/sock"
serve other
daemon_exits 75 second --state-dir "$work/other"
lb 1 cluster remove other >/dev/null || fail "it can't be removed"
await_exit 1 other
daemon_exits 1 other
