# Shared by the tests of failing disks. The including script sets $top.
# shellcheck shell=bash disable=SC2154
# shellcheck source=test/integration/cluster_common.bash
. "$top/test/integration/cluster_common.bash"

# Starts three nodes with disks of $1 MB. Exits with 77 if this machine can't mount them.
start_with_disks() {
    "$top/contrib/cluster" start -n 3 --disk "$1" "$dir" >"$work/out" 2>&1
    case $? in
    0) ;;
    77) echo "SKIP: $(cat "$work/out")" && exit 77 ;;
    *) die "the cluster doesn't start: $(cat "$work/out")" ;;
    esac
}

# cause FAULT NODES
cause() {
    "$top/contrib/kill" --quiet "$@" "$dir" || die "contrib/kill $* has failed"
}

# status_of K PATH [OPTION]...: prints the status of node K's response; 000: there was none in 20 s.
status_of() {
    curl --silent --max-time 20 --output /dev/null --write-out '%{http_code}\n' \
        --unix-socket "$dir/node$1/unix.socket" "${@:3}" "http://lbstate$2"
}

heal() {
    local k
    cause heal all
    for k in 1 2 3; do
        await 200 status_of "$k" /internal/ready
    done
}

# Sets $leader and $follower to the numbers of two nodes.
find_roles() {
    local end=$((SECONDS + 60))
    until leader=$(leader 1) && [[ -n $leader ]]; do
        ((SECONDS < end)) || die "no node leads"
        sleep 0.1
    done
    # shellcheck disable=SC2034 # For the including script.
    follower=$((leader % 3 + 1))
}

# write K NAME: creates a project through node K, and notes it if that is acknowledged.
write() {
    [[ $(status_of "$1" /1.0/projects --data "{\"name\": \"$2\"}") == 20[01] ]] &&
        echo "$2" >>"$work/acknowledged"
}

# Prints the acknowledged writes that node $1 lacks in its own replica.
list_missing() {
    curl --silent --max-time 20 --unix-socket "$dir/node$1/unix.socket" \
        'http://lbstate/1.0/projects?consistency=local' | grep -o '/projects/[^"]*' | cut -d / -f 3 |
        sort >"$work/stored"
    echo "missing: [$(sort "$work/acknowledged" | comm -23 - "$work/stored" | paste -s -d ' ')]"
}

# Waits until each of the nodes $@ has all acknowledged writes.
await_all_writes() {
    local k
    [[ -s $work/acknowledged ]] || die "no write was acknowledged"
    for k in "$@"; do
        await 'missing: \[\]' list_missing "$k"
    done
}
