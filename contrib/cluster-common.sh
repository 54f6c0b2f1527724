# shellcheck shell=sh disable=SC2034,SC2154
#
# Functions of contrib/cluster and contrib/kill for a test cluster's directory and its nodes. The
# including script sets $me (its name) and $top (the source folder).
#
# DIR/lbstate-cluster    marks DIR as a test cluster and holds its settings, NAME=VALUE
# DIR/lock               locked while contrib/cluster starts or stops nodes; see also nodeK/lock
# DIR/faults             the faults that contrib/kill has caused, as JSON lines
# DIR/acknowledged       the records before a fault, until its verdict; DIR/voters has the voters
# DIR/records            the records after that fault; nodeK/records has those of one node
# DIR/nodeK/unix.socket  the API of node K
# DIR/nodeK/state/       its state directory
# DIR/nodeK/log          its log
# DIR/nodeK/pid          the pid of its daemon
# DIR/nodeK/supervisor   the pid of its supervisor
# DIR/nodeK/restarts     how often the supervisor has started it again
# DIR/nodeK/down         exists while the supervisor must not start it again
# DIR/nodeK/ends         a line for each end of the daemon: time in us since 1970, exit status as
#                        in $?, size of the log in bytes
# DIR/nodeK/backtrace    where the daemon crashed the last time
# DIR/nodeK/disk         with --disk: the image of the file system that is mounted at state/
# DIR/nodeK/hosts        with --names: its /etc/hosts; with an nsswitch.conf
# DIR/nodeK/impair-link  the pid of the process that delays or drops its frames; with a .log
# DIR/nodeK/evacuated    exists if contrib/kill has evacuated it
# DIR/nodeK/frozen       exists while its disk may be frozen
# DIR/nodeK/power-failed exists from a power failure until its disk is mounted again

marker=lbstate-cluster
# The path of a Unix socket is at most 107 bytes long, and /node1/unix.socket takes 18 of them.
max_path=88
stop_s=120
newline='
'

fail() {
    echo "$me: $*" >&2
    exit 1
}

# Ends the script because this machine lacks something that the command needs.
cannot() {
    echo "$me: $*" >&2
    exit 77
}

# Sets $dir to the absolute path of directory $1.
set_dir() {
    case $1 in
    /*) dir=$1 ;;
    *) dir=$PWD/$1 ;;
    esac
    dir=${dir%/}
    [ "${#dir}" -le "$max_path" ] ||
        fail "the path $dir is too long for the sockets in it: use at most $max_path characters"
    case $dir in
    *[!A-Za-z0-9._/+-]*) fail "the path $dir may have only the characters A-Z a-z 0-9 . _ / + -" ;;
    esac
}

# Reads the settings of the cluster in directory $1. Sets $dir, $id, $n (number of nodes), $net
# (namespaces or loopback), $prefix (of the addresses), $port, $voters, $disk (MB, or nothing),
# $names (yes or no) and $log_level; also $change_log_size, which is empty for the default.
open_cluster() {
    set_dir "$1"
    [ -f "$dir/$marker" ] || fail "$dir holds no test cluster: contrib/cluster start creates one"
    id='' n='' net='' prefix='' port='' voters='' disk='' names='' log_level='' change_log_size=''
    while IFS='=' read -r setting_name setting_value; do
        case $setting_name in
        id | n | net | prefix | port | voters | disk | names | log_level | change_log_size)
            eval "$setting_name=\$setting_value"
            ;;
        esac
    done <"$dir/$marker"
}

# Sets $build to the absolute path of a build folder that has all programs in $@.
find_build() {
    for build in "${LBSTATE_BUILD:-}" "$top/build" "$top/build-demo"; do
        [ -n "$build" ] || continue
        for program in "$@"; do
            [ -x "$build/$program" ] || continue 2
        done
        build=$(cd "$build" && pwd)
        return
    done
    return 1
}

# Sets $lbstated and $lbctl, and $programs_build to their build folder; it is empty if they are the
# installed ones.
find_programs() {
    command -v curl >/dev/null || fail "curl was not found: install it"
    programs_build=
    if find_build lbstated lbctl; then
        programs_build=$build
        lbstated=$build/lbstated
        lbctl=$build/lbctl
        return
    fi
    [ -z "${LBSTATE_BUILD:-}" ] || fail "LBSTATE_BUILD=$LBSTATE_BUILD has no lbstated and lbctl: run make there"
    lbstated=$(PATH=$PATH:/usr/local/sbin:/usr/sbin command -v lbstated) ||
        fail "lbstated was not found: build it in $top/build, or set LBSTATE_BUILD to the build folder"
    lbctl=$(command -v lbctl) || fail "lbctl was not found: build it in $top/build, or set LBSTATE_BUILD to the build folder"
}

all_nodes() {
    node_i=1
    while [ "$node_i" -le "$n" ]; do
        echo "$node_i"
        node_i=$((node_i + 1))
    done
}

is_node() {
    case $1 in
    [1-9]) [ "$1" -le "$n" ] ;;
    *) false ;;
    esac
}

address_of() {
    echo "$prefix.$1"
}

name_of() {
    echo "node$1.lbstate.test"
}

# Makes the names of all nodes resolve on node $1. The file is mounted, so it must keep its inode.
write_hosts() {
    for hosts_k in $(all_nodes); do
        echo "$(address_of "$hosts_k") $(name_of "$hosts_k")"
    done >"$dir/node$1/hosts"
}

namespace_of() {
    echo "lbstate-$id-$1"
}

# Prints the name of the bridge's namespace. The bridge has its own, so that the machine's network
# isn't changed.
hub() {
    namespace_of hub
}

# True if impair-link carries the frames of node $1. It forwards them between the node's link and
# inlet$1, whose other end, outlet$1, is connected to the bridge.
has_impaired_link() {
    ip -n "$(hub)" link show "outlet$1" >/dev/null 2>&1
}

# Ends the impair-link of node $1, if there is one, and removes its links.
mend_link() {
    impair_link_pid=$(cat "$dir/node$1/impair-link" 2>/dev/null) || return 0
    if is_process "$impair_link_pid" impair-link "node$1"; then
        kill -TERM "$impair_link_pid" 2>/dev/null || true
    fi
    ip -n "$(hub)" link delete "outlet$1" 2>/dev/null || true
    rm -f "$dir/node$1/impair-link"
}

# True if the state directory of node $1 is a mounted disk image.
has_disk_mounted() {
    mountpoint -q "$dir/node$1/state" 2>/dev/null
}

# Mounts the disk image of node $1 at its state directory, unless it is mounted. Creates a missing
# image. After a power failure the disk is mounted anew, which replays the journal of ext4.
mount_disk() {
    if [ -e "$dir/node$1/power-failed" ]; then
        wait_for "$stop_s" release_disk "$1" ||
            fail "the disk of node$1 can't be mounted again, because a process uses it: end that process, then run contrib/kill heal $dir"
        rm "$dir/node$1/power-failed"
    fi
    if has_disk_mounted "$1"; then
        return
    fi
    image=$dir/node$1/disk
    if [ ! -e "$image" ]; then
        rm -f "$image.new"
        truncate -s "${disk}M" "$image.new"
        mkfs.ext4 -q -F -b 4096 -m 0 "$image.new" || fail "can't create a file system in $image"
        mv "$image.new" "$image"
    fi
    mkdir -p "$dir/node$1/state"
    mount -o loop "$image" "$dir/node$1/state" || fail "can't mount the disk of node$1"
    # A node can join only with an empty state directory.
    rmdir "$dir/node$1/state/lost+found" 2>/dev/null || true
    chmod 700 "$dir/node$1/state"
}

unmount_disk() {
    ! has_disk_mounted "$1" || umount "$dir/node$1/state" 2>/dev/null
}

# Prints MAJOR:MINOR of the loop device that has the disk image of node $1, or nothing.
loop_device_of() {
    losetup --noheadings --output MAJ:MIN --associated "$dir/node$1/disk" | tr -d ' '
}

# Unmounts the disk of node $1. True once the kernel has dropped the file system and its cache. A
# mount namespace that was created meanwhile has a copy of the mount; rmdir removes such copies.
release_disk() {
    unmount_disk "$1" || return
    [ ! -d "$dir/node$1/state" ] || rmdir "$dir/node$1/state" || return
    [ -z "$(loop_device_of "$1")" ]
}

# on_own_disk NODE COMMAND...: runs the command with the node's state directory as its standard
# input. Ends the script unless that descriptor is on the loop device of the node's image: freezing
# or shutting down another file system could halt the machine.
on_own_disk() {
    {
        own_device=$(loop_device_of "$1")
        if [ -z "$own_device" ] || [ "$(stat --format %Hd:%Ld -)" != "$own_device" ]; then
            fail "$dir/node$1/state isn't the file system in $dir/node$1/disk: unmount it, then start the node again"
        fi
        shift
        "$@"
    } <"$dir/node$1/state"
}

is_frozen() {
    [ -e "$dir/node$1/frozen" ]
}

# Thaws the disk of node $1 if it is frozen. EINVAL means that it wasn't frozen.
thaw_disk() {
    is_frozen "$1" || return 0
    if has_disk_mounted "$1" &&
        ! thaw_error=$(on_own_disk "$1" env LC_ALL=C fsfreeze --unfreeze /dev/stdin 2>&1); then
        case $thaw_error in
        *'Invalid argument') ;;
        *) fail "can't thaw the disk of node$1: $thaw_error" ;;
        esac
    fi
    rm -f "$dir/node$1/frozen"
}

# True if the command line of process $1 contains the text $2 and has the argument $3. The pid alone
# doesn't suffice, because the kernel may have given it to another process. A zombie has no command
# line. Sets $process_arguments, one on each line.
is_process() {
    [ -n "$1" ] || return 1
    # The process may end between these commands.
    process_arguments=$({ tr '\0' '\n' <"/proc/$1/cmdline"; } 2>/dev/null) || return 1
    case $process_arguments in
    *"$2"*) ;;
    *) return 1 ;;
    esac
    case $newline$process_arguments$newline in
    *"$newline$3$newline"*) ;;
    *) return 1 ;;
    esac
}

# Prints the pid of node $1's daemon, or nothing if it doesn't run.
daemon_pid() {
    { read -r pid <"$dir/node$1/pid"; } 2>/dev/null || return 0
    if is_process "$pid" '' "$dir/node$1/state"; then
        echo "$pid"
    fi
}

# Prints the pid of node $1's supervisor, or nothing if it doesn't run.
supervisor_pid() {
    { read -r pid <"$dir/node$1/supervisor"; } 2>/dev/null || return 0
    if is_process "$pid" supervise "$dir"; then
        echo "$pid"
    fi
}

# Prints the state of process $1 as in /proc: R, S, T (stopped), ...
process_state() {
    sed 's/.*) \(.\).*/\1/' "/proc/$1/stat" 2>/dev/null
}

# http NODE SECONDS METHOD PATH [BODY]: sends a request and prints the body of the answer. Fails if
# the answer is an error or doesn't arrive in time.
http() {
    http_node=$1
    http_seconds=$2
    http_method=$3
    http_path=$4
    if [ $# -gt 4 ]; then
        set -- --header 'Content-Type: application/json' --data-binary "$5"
    else
        set --
    fi
    curl --silent --fail --max-time "$http_seconds" \
        --unix-socket "$dir/node$http_node/unix.socket" --request "$http_method" "$@" \
        "http://lbstate$http_path"
}

is_ready() {
    [ -S "$dir/node$1/unix.socket" ] && http "$1" 2 GET /internal/ready >/dev/null 2>&1
}

# Reads an answer whose metadata is an array, and prints each object of the array on one line.
split_objects() {
    awk '{
        for (i = 1; i <= length($0); i++) {
            c = substr($0, i, 1)
            if (depth >= 2) object = object c
            if (quoted) {
                if (c == "\\") {
                    i++
                    if (depth >= 2) object = object substr($0, i, 1)
                } else if (c == "\"") {
                    quoted = 0
                }
            } else if (c == "\"") {
                quoted = 1
            } else if (c == "{") {
                if (++depth == 2) object = c
            } else if (c == "}") {
                if (--depth == 1) print object
            }
        }
    }'
}

# Prints the members of the cluster as node $1 lists them, one per line. Fails if the node doesn't
# answer.
members() {
    members_answer=$(http "$1" 2 GET '/1.0/cluster/members?recursion=1' 2>/dev/null) || return 1
    printf '%s\n' "$members_answer" | split_objects
}

# Asks the nodes $@ in turn for the leader, and prints the number of the first leader named.
leader_of() {
    if [ "$n" -eq 1 ]; then
        echo 1
        return
    fi
    for leader_asked in "$@"; do
        leader_name=$(members "$leader_asked" | grep '"database-leader"' |
            sed -n 's/.*"server_name": *"node\([1-9]\)".*/\1/p') || true
        if [ -n "$leader_name" ]; then
            echo "$leader_name"
            return
        fi
    done
    return 1
}

now_us() {
    echo $(($(date +%s%N) / 1000))
}

# wait_for SECONDS COMMAND...: repeats the command until it succeeds. Fails after SECONDS.
wait_for() {
    read -r wait_now _ </proc/uptime
    wait_end=$((${wait_now%.*} + $1))
    shift
    until "$@"; do
        read -r wait_now _ </proc/uptime
        [ "${wait_now%.*}" -le "$wait_end" ] || return 1
        sleep 0.05
    done
}
