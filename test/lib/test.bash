# What a test in shell includes. The test runs in a build folder.
#
# $top is the source folder. $work is a new folder, and $dir in it is the place of the cluster. When
# the script ends, its processes are ended and $work is deleted. The test then fails if a check has
# failed, or a daemon has crashed.
# shellcheck shell=bash disable=SC2034
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source=test/lib/checks.bash
. "$top/test/lib/checks.bash"
# shellcheck source=test/lib/daemons.bash
. "$top/test/lib/daemons.bash"

# The path must be short, because it has sockets.
work=$(mktemp -d /tmp/lbstate-test-XXXXXX) || exit 1
dir=$work/cluster
export LBSTATE_BUILD=$PWD
LBCTL=$PWD/lbctl
LBSTATED=$PWD/lbstated
# The environment of a program that is killed before its step KILL_AT (kill_at.c).
kill_at=(LD_PRELOAD="$PWD/test/lib/.libs/kill_at.so" KILL_NOTE="$work/note")

is_sanitized() {
    grep -q -e -fsanitize= "$LBSTATE_BUILD/Makefile"
}

print_logs() {
    local log
    for log in "$work"/*/node?/log "$work"/*.log; do
        [[ ! -s $log ]] || { echo "-- $log" && tail -n 15 "$log"; }
    done
}

# The reason for a failure or a skip comes last, because the end of the output is what is shown.
finish() {
    local status=$? logs=
    set +e
    trap '' HUP INT TERM # A second signal would leave the rest undone.
    # A stop would push the cause out of the logs' ends.
    [[ ! -s $work/failures && $status == @(0|77) ]] || logs=$(print_logs)
    # shellcheck disable=SC2046 # Numbers.
    kill $(jobs -pr) 2>/dev/null
    end_daemons
    if [[ -s $work/failures || $status != @(0|77) ]]; then
        echo "${logs:-$(print_logs)}"
        cat "$work/failures" 2>/dev/null || echo "FAIL: the script has ended with $status"
        status=1
    elif [[ -s $work/left-out ]]; then
        paste -s -d ';' "$work/left-out"
        status=77
    fi
    rm -rf "$work"
    exit "$status"
}
trap finish EXIT
trap 'exit 143' HUP INT TERM
