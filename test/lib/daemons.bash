# How a test in shell starts and ends daemons. Part of test.bash.
#
# A cluster comes from contrib/cluster, and its nodes have numbers. A test starts a daemon by hand
# only if it needs no cluster, or if the start is its subject. Such a daemon has a name, and these
# files in $work, so that subshells and other scripts can control it, too:
#
#   NAME/, NAME.sock        its state directory and its socket
#   NAME.log, NAME.earlier  its output since the last start, and before that
#   NAME.pid, NAME.status   its process; its exit code, once it has ended
# shellcheck shell=bash disable=SC2154

# -- Clusters --------------------------------------------------------------------------------------

# contrib SCRIPT ARGUMENT...: runs it on the cluster in $dir. Skips the test if this machine can't.
contrib() {
    local message
    message=$("$top/contrib/$1" "${@:2}" "$dir" 2>&1) || case $? in
    77) skip "${message//$'\n'/ }" ;;
    *) die "contrib/$* has failed: $message" ;;
    esac
}

cluster() {
    contrib cluster "$@"
}

fault() {
    contrib kill --quiet "$@"
}

# cluster_setting NAME: prints one of those in contrib/cluster-common.sh, such as the port.
cluster_setting() {
    sed -n "s/^$1=//p" "$dir/lbstate-cluster"
}

# leader K: prints the number of the leader, once node K lists one.
leader() {
    await database-leader lb "$1" cluster list --format csv --columns nr
    sed -n 's/^node\([0-9]\),.*database-leader.*/\1/p' <<<"$output"
}

# -- Daemons that are started by hand --------------------------------------------------------------

# spawn NAME PROGRAM ARGUMENT...: starts any command line of a daemon, and doesn't wait for it.
spawn() {
    local files=$work/$1
    ! is_running "$1" || die "$1 runs already"
    [[ ! -s $files.log ]] || cat "$files.log" >>"$files.earlier"
    : >"$files.pid"
    : >"$files.status"
    (
        set +e
        "${@:2}" &
        trap '' HUP INT TERM # A signal for the whole test must not lose the exit code.
        echo $! >"$files.pid"
        wait $! 2>/dev/null
        code=$?
        check_end "$1" "$code"
        echo "$code" >"$files.status"
    ) </dev/null >"$files.log" 2>&1 &
    eventually test -s "$files.pid" || die "$1 gets no process"
}

# start_daemon NAME [VARIABLE=VALUE...] [OPTION...]: starts lbstated, and doesn't wait for it.
start_daemon() {
    local name=$1 variables=()
    shift
    while [[ ${1-} == [A-Z]*=* ]]; do
        variables+=("$1")
        shift
    done
    spawn "$name" env "${variables[@]}" "$LBSTATED" --state-dir "$work/$name" \
        --socket "$work/$name.sock" "$@"
}

# serve NAME [OPTION...]: starts lbstated, and waits until it is ready.
serve() {
    start_daemon "$@"
    await_ready "$1"
}

pid_of() {
    echo "$(<"$work/$1.pid")"
}

has_ended() {
    [[ -s $work/$1.status ]]
}

is_running() {
    [[ -s $work/$1.pid ]] && ! has_ended "$1"
}

# await_exit CODE NAME
await_exit() {
    eventually has_ended "$2" || die "$2 doesn't end within $wait_s s"
    [[ $(<"$work/$2.status") == "$1" ]] ||
        die "$2 ends with $(<"$work/$2.status"), not $1: $(tail -n 1 "$work/$2.log")"
}

# daemon_exits CODE NAME [OPTION...]: starts lbstated, which must end by itself.
daemon_exits() {
    start_daemon "${@:2}"
    await_exit "$1" "$2"
}

# logged NAME PATTERN: the log since the last start has it.
logged() {
    grep -q -- "$2" "$work/$1.log" || fail "$1 doesn't log \"$2\", but: $(tail -n 2 "$work/$1.log")"
}

# await_log NAME PATTERN
await_log() {
    eventually grep -q -- "$2" "$work/$1.log" || die "$1 doesn't log \"$2\" within $wait_s s"
}

# stop_daemon NAME...: each must end cleanly, one after the other.
stop_daemon() {
    local name
    for name; do
        ! is_running "$name" || kill -TERM "$(<"$work/$name.pid")"
        await_exit 0 "$name"
    done
}

# kill_daemon NAME...: kills those that run.
kill_daemon() {
    local name
    for name; do
        is_running "$name" || continue
        kill -KILL "$(<"$work/$name.pid")" 2>/dev/null
        eventually has_ended "$name" || fail "$name survives SIGKILL"
    done
}

# recover_state STATE_DIRECTORY OPTION...
recover_state() {
    # Only whole stacks name the engine in what it leaks in a recovery (test/lsan.supp).
    ASAN_OPTIONS=${ASAN_OPTIONS-}:fast_unwind_on_malloc=0 timeout "$wait_s" \
        "$LBSTATED" --recover --state-dir "$@"
}

# -- Both: NODE is a number or a name --------------------------------------------------------------

# Sets $socket to that of the node $1.
find_socket() {
    case $1 in
    [0-9]) socket=$dir/node$1/unix.socket ;;
    *) socket=$work/$1.sock ;;
    esac
}

# lb NODE ARGUMENT...: lbctl.
lb() {
    local socket
    find_socket "$1"
    timeout "$wait_s" "$LBCTL" --socket "$socket" "${@:2}"
}

# request NODE PATH [OPTION...]: curl.
request() {
    local socket
    find_socket "$1"
    curl --silent --max-time "$wait_s" --unix-socket "$socket" "${@:3}" "http://lbstate$2"
}

is_ready() {
    local socket
    find_socket "$1"
    [[ -S $socket ]] && request "$1" /internal/ready --fail --output /dev/null
}

has_ended_or_is_ready() {
    has_ended "$1" || is_ready "$1"
}

# becomes_ready NODE: false if it ends instead.
becomes_ready() {
    eventually has_ended_or_is_ready "$1" || die "node $1 isn't ready within $wait_s s"
    ! has_ended "$1"
}

# await_ready NODE...
await_ready() {
    local node
    for node; do
        becomes_ready "$node" || die "$node ends with $(<"$work/$node.status") before it is ready"
    done
}

# make_networks NODE: creates the uplink "up", and the network ovn0 on it.
make_networks() {
    must lb "$1" network create up --type=physical parent=eth0 ipv4.gateway=192.0.2.1/24 \
        ipv4.ovn.ranges=192.0.2.100-192.0.2.200
    must lb "$1" network create ovn0 --type=ovn network=up ipv4.address=10.0.0.1/24 ipv4.nat=true
}

# has_load_balancers NODE ADDRESS...: ovn0 has at least these.
has_load_balancers() {
    local listed address
    listed=$(lb "$1" lb list ovn0 --format csv --columns l) || fail "node $1 doesn't list"
    for address in "${@:2}"; do
        [[ $'\n'$listed$'\n' == *$'\n'$address$'\n'* ]] || fail "node $1 has lost $address"
    done
}

# -- The end ---------------------------------------------------------------------------------------

# check_end WHO CODE: fails for SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE and SIGSEGV.
check_end() {
    case $2 in
    13[2-69]) fail "$1 has crashed with SIG$(kill -l "$2")" ;;
    esac
}

# Kills the daemons with names, and stops each cluster in $work.
end_daemons() {
    local file code
    for file in "$work"/*.pid; do
        file=${file##*/}
        kill_daemon "${file%.pid}"
    done
    for file in "$work"/*/lbstate-cluster; do
        [[ ! -e $file ]] || "$top/contrib/cluster" stop "${file%/*}" || fail "${file%/*} doesn't stop"
    done
    for file in "$work"/*/node?/ends; do
        [[ -e $file ]] || continue
        while read -r _ code _; do
            check_end "${file%/*}" "$code"
        done <"$file"
        cat "${file%/*}/backtrace" 2>/dev/null
    done
}
