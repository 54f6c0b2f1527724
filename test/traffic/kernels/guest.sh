#!/bin/sh
# The first process of the guest. It runs the case that its argument names, with a file beside it.
# Most cases need only busybox, iproute2 and nft, because Python is slow under emulation.
set -eu

limit_s=300 # For something that hangs, not for something slow.
address=    # The listen address that the functions below use.
export PATH=/bin:/sbin:/applets LBSTATE_SOCKET=/run/lbstate.socket

finish() {
    if [ $? -ne 0 ]; then
        set +e
        lbctl status --timeout 10
        tail -n 30 /tmp/*.log
        dmesg | tail -n 10
    fi
    reboot -f
}

fail() {
    echo "FAILED: $*"
    exit 1
}

say() {
    echo "$(cut -d . -f 1 /proc/uptime) s: $*"
}

# Repeats a command until it succeeds.
await() {
    deadline=$(($(date +%s) + limit_s))
    until "$@" >/tmp/attempt.log 2>&1; do
        [ "$(date +%s)" -lt "$deadline" ] || fail "waited in vain for: $*"
        sleep 0.5
    done
}

on() {
    host=$1
    shift
    nsenter "-n/run/netns/$host" "$@"
}

# It answers each line with its name.
start_server() {
    nsenter "-n/run/netns/$1" nc -ll -p 80 -e sh -c \
        "read -r line && echo $1 && while read -r line; do echo $1; done" >>"/tmp/$1.log" 2>&1 &
    echo $! >"/run/$1.pid"
}

prepare_backends() {
    for backend in b1 b2; do
        on $backend sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
        on $backend ip address add "$address" dev lo
    done
}

# Eight new connections reach exactly the backends $1.
reaches() {
    : >/tmp/answers
    for _ in $(seq 8); do
        echo | on client timeout 15 nc "$address" 80 >>/tmp/answers || return
    done
    [ "$(sort -u /tmp/answers | xargs)" = "$1" ] && [ "$(wc -l </tmp/answers)" -eq 8 ]
}

open_connection() {
    rm -f /run/requests /run/answers
    mkfifo /run/requests /run/answers
    on client nc "$address" 80 </run/requests >/run/answers &
    # With one direction the opening would block, and the end of any child would interrupt it.
    exec 3<>/run/requests 4<>/run/answers
}

# The open connection still reaches the backend $1.
check_connection() {
    echo >&3
    answer=$(timeout "$limit_s" head -n 1 <&4) || true
    [ "$answer" = "$1" ] || fail "the open connection has got '$answer'"
}

busybox mkdir /applets
/bin/busybox --install -s /applets
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
trap finish EXIT
echo "Linux $(uname -r), $(nft --version), the case $1"
case $1 in
plain)
    # shellcheck source=test/traffic/kernels/plain.sh
    . /plain.sh
    ;;
hardened)
    # shellcheck source=test/traffic/kernels/hardened.sh
    . /hardened.sh
    ;;
timeouts)
    # shellcheck source=test/traffic/kernels/timeouts.sh
    . /timeouts.sh
    ;;
ipv6)
    # shellcheck source=test/traffic/kernels/ipv6.sh
    . /ipv6.sh
    ;;
converted)
    # shellcheck source=test/traffic/kernels/converted.sh
    . /converted.sh
    ;;
sessions)
    mkdir /dev/shm
    chmod 1777 /tmp /dev/shm
    (cd /bin && PATH=/bin:/usr/bin:/applets PYTHONPATH=/contrib/lab:/test/traffic \
        /usr/bin/python3 -uc \
        'import sessions; sessions.test_sessions_outlive_a_rolling_reboot_and_a_power_cut()')
    ;;
arm)
    # The engine writes to a disk in other ways than to memory.
    modprobe -a virtio_mmio virtio_blk ext4
    await mount -t ext4 -o noinit_itable /dev/vda /tmp
    chmod 1777 /tmp
    echo "Pages have $(awk '/^KernelPageSize/ { print $2; exit }' /proc/self/smaps) KiB."
    # shellcheck source=test/arm/cluster.sh
    . /cluster.sh
    ;;
connections | dns)
    # shellcheck source=test/traffic/kernels/loads.sh
    . /loads.sh
    ;;
*)
    # shellcheck source=test/traffic/kernels/links.sh
    . /links.sh
    ;;
esac
if dmesg | grep -E 'WARNING:|BUG:'; then
    fail "the kernel has complained"
fi
echo "The case has passed after $(cut -d . -f 1 /proc/uptime) s."
