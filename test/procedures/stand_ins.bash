# The commands of a machine whose root is the folder $machine. The link $machine/bin names the
# installed release.
# shellcheck shell=bash disable=SC2154

lbctl() {
    timeout 90 "$machine/bin/lbctl" --socket "$machine/socket" "$@"
}

lbstated() {
    # Only whole stacks name the engine in what it leaks in a recovery (test/lsan.supp).
    ASAN_OPTIONS=${ASAN_OPTIONS-}:fast_unwind_on_malloc=0 \
        "$machine/bin/lbstated" --config "$machine/etc/lbstate/lbstated.conf" "$@"
}

# eventually COMMAND...: repeats it until it succeeds, for a minute at most.
eventually() {
    local end=$((SECONDS + 60))
    until "$@"; do
        ((SECONDS < end)) || return 1
        sleep 0.05
    done
}

is_stopped() {
    [[ -s $machine/status ]]
}

is_ready_or_stopped() {
    is_stopped || lbctl query /internal/ready >/dev/null 2>&1
}

# The exit code goes to $machine/status.
launch() {
    is_stopped || return 0
    rm -f "$machine/status" "$machine/pid"
    (
        set +e
        "$machine/bin/lbstated" --config "$machine/etc/lbstate/lbstated.conf" &
        trap '' HUP INT TERM # A signal for the whole test must not lose the exit code.
        echo $! >"$machine/pid"
        wait $!
        echo $? >"$machine/status"
    ) </dev/null >"$machine.log" 2>&1 &
    eventually test -s "$machine/pid"
}

# end_daemon SIGNAL
end_daemon() {
    is_stopped || kill "-$1" "$(<"$machine/pid")"
    eventually is_stopped
}

systemctl() {
    case $* in
    'start --no-block lbstated') launch ;;
    'start lbstated') launch && eventually is_ready_or_stopped && ! is_stopped ;;
    'stop lbstated') is_stopped || { end_daemon TERM && [[ $(<"$machine/status") == 0 ]]; } ;;
    *) return 127 ;;
    esac
}

sudo() {
    [[ $1 == -u && $2 == lbstate ]] && "${@:3}"
}

# The package is a link to the folder of a release.
apt() {
    [[ $1 == install && -d $2 ]] && systemctl stop lbstated &&
        ln -sfn "$(readlink "$2")" "$machine/bin" && systemctl start lbstated
}
