# Shared by the tests of this folder.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# states K: name, state, message and roles of each member, as node K lists them.
states() {
    lb "$1" cluster list --format csv --columns nsmr
}

# get K PATH: the body and the status of node K's response.
get() {
    request "$1" "$2" --write-out '\nstatus %{http_code}\n'
}

all_metrics() {
    local k
    for k in "$@"; do
        get "$k" /1.0/metrics
    done
}

has_three_voters() {
    local list
    list=$(states 1)
    l=$(sed -n 's/^node\(.\),ONLINE,.*database-leader.*/\1/p' <<<"$list")
    read -r a b < <(sed -n 's/^node\(.\),ONLINE,.*,database$/\1/p' <<<"$list" | xargs)
    [[ $l$a$b == ??? ]]
}

# Sets $l to the leader of three voters, and $a and $b to the other two.
find_voters() {
    eventually has_three_voters || die "the cluster has no three voters: $(states 1)"
}

must_write() {
    lb "$1" config set "user.written=$SRANDOM" || die "node$1 takes no write"
}
