# Shared by the tests of failing disks.
# shellcheck shell=bash disable=SC2154
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# status_of K PATH [OPTION]...: prints the status of node K's response; 000: there was none.
status_of() {
    request "$@" --output /dev/null --write-out '%{http_code}\n'
}

heal() {
    fault heal all
    await_ready 1 2 3
}

# Sets $leader and $follower to the numbers of two nodes.
find_roles() {
    leader=$(leader 1) || exit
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
    request "$1" '/1.0/projects?consistency=local' | grep -o '/projects/[^"]*' | cut -d / -f 3 |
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
