# The commands of a machine whose root is the folder $machine. The link $machine/bin names the
# installed release. Its daemon has the name of that folder.
# shellcheck shell=bash disable=SC2154

lbctl() {
    timeout "$wait_s" "$machine/bin/lbctl" --socket "$machine.sock" "$@"
}

lbstated() {
    # Only whole stacks name the engine in what it leaks in a recovery (test/lsan.supp).
    ASAN_OPTIONS=${ASAN_OPTIONS-}:fast_unwind_on_malloc=0 \
        "$machine/bin/lbstated" --config "$machine/etc/lbstate/lbstated.conf" "$@"
}

systemctl() {
    local name=${machine##*/}
    case $* in
    'start --no-block lbstated')
        is_running "$name" ||
            spawn "$name" "$machine/bin/lbstated" --config "$machine/etc/lbstate/lbstated.conf"
        ;;
    'start lbstated') systemctl start --no-block lbstated && becomes_ready "$name" ;;
    'stop lbstated') ! is_running "$name" || stop_daemon "$name" ;;
    *) return 127 ;;
    esac
}

# The shell in the new namespace has the programs instead of these functions.
unshare() {
    PATH=$machine/bin:$PATH ASAN_OPTIONS=${ASAN_OPTIONS-}:fast_unwind_on_malloc=0 \
        command unshare "$@"
}

sudo() {
    [[ $1 == -u && $2 == lbstate ]] && "${@:3}"
}

# The package is a link to the folder of a release.
apt() {
    [[ $1 == install && $2 == ./lbctl_* && -d $3 ]] && systemctl stop lbstated &&
        ln -sfn "$(readlink "$3")" "$machine/bin" && systemctl start lbstated
}
