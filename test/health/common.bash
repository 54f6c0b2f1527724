# Shared by the tests of this folder. The including script sets $top.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=test/integration/cluster_common.bash
. "$top/test/integration/cluster_common.bash"

# Runs a script of contrib/ on the cluster. Skips the test if a privilege is missing.
contrib() {
    "$top/contrib/$1" "${@:2}" "$dir" >/dev/null
    case $? in
    0) ;;
    77) exit 77 ;;
    *) die "contrib/$* failed" ;;
    esac
}

fault() {
    contrib kill --quiet "$@"
}

# states K: name, state, message and roles of each member, as node K lists them.
states() {
    lb "$1" cluster list --format csv --columns nsmr
}

# get K PATH: the body and the status of node K's response.
get() {
    curl --silent --max-time 30 --unix-socket "$dir/node$1/unix.socket" \
        --write-out '\nstatus %{http_code}\n' "http://lbstate$2"
}

all_metrics() {
    local k
    for k in "$@"; do
        get "$k" /1.0/metrics
    done
}

# Sets $l to the leader of three voters, and $a and $b to the other two.
find_voters() {
    local list i
    for ((i = 0; i < 600; i++)); do
        list=$(states 1)
        l=$(sed -n 's/^node\(.\),ONLINE,.*database-leader.*/\1/p' <<<"$list")
        read -r a b < <(sed -n 's/^node\(.\),ONLINE,.*,database$/\1/p' <<<"$list" | xargs)
        [[ $l$a$b == ??? ]] && return
        sleep 0.1
    done
    die "the cluster has no three voters: $list"
}

must_write() {
    lb "$1" config set "user.written=$SRANDOM" || die "node$1 takes no write"
}
