#!/bin/bash
# The systemd units as systemd reads them: no warnings, little exposure, and every
# option of a command line is one of the daemon's.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

need_tool systemd-analyze
sbindir=$work/sbin
mkdir "$sbindir"

# check_unit NAME PROGRAM EXPOSURE
check_unit() {
    local unit=$work/$1.service said status=0
    printf '#!/bin/sh\n' >"$sbindir/$1"
    chmod +x "$sbindir/$1"
    sed -e "s|@sbindir@|$sbindir|" -e "s|@sysconfdir@|/etc|" \
        "$top/contrib/systemd/$1.service.in" >"$unit"

    said=$(systemd-analyze verify --man=no "$unit" 2>&1 | grep -F "$1" || true)
    if [ -n "$said" ]; then
        echo "systemd-analyze verify: $said"
        exit 1
    fi
    grep -q '^Type=notify$' "$unit"
    systemd-analyze security --offline=yes --threshold="$3" --no-pager "$unit" >"$work/exposure"
    tail -n 1 "$work/exposure"

    # It is started again unless that is of no use.
    "$2" --nonsense 2>/dev/null || status=$?
    grep -q "^RestartPreventExitStatus=1 $status\$" "$unit"
    for option in $(sed -n 's/^ExecStart=//p' "$unit" | grep -oE -e '--[a-z-]+'); do
        "$2" --help | grep -q -e "$option=" || { echo "$1 has no $option"; exit 1; }
    done
}

check_unit lbstated "$LBSTATED" 20
check_unit lbtrafficd "$PWD/lbtrafficd" 25
cp "$top/contrib/systemd/lbtrafficd-shutdown.service" "$work"
if systemd-analyze verify --man=no "$work/lbtrafficd-shutdown.service" 2>&1 | grep -F lbtrafficd; then
    exit 1
fi

# systemd-analyze takes what follows a colon for an alias, so this is no IPv6 address.
holder=$work/lbtrafficd-holder@192.0.2.80.service
sed -e "s|@pkglibexecdir@|$top/contrib/systemd|" -e "s|@sysconfdir@|/etc|" \
    "$top/contrib/systemd/lbtrafficd-holder@.service.in" >"$holder"
if systemd-analyze verify --man=no "$holder" 2>&1 | grep -F lbtrafficd; then
    exit 1
fi
systemd-analyze security --offline=yes --threshold=30 --no-pager "$holder" >"$work/exposure"
tail -n 1 "$work/exposure"

register=$work/lbctl-register@lbstated.service
sed -e "s|@bindir@|$PWD|" -e "s|@sysconfdir@|/etc|" \
    "$top/contrib/systemd/lbctl-register@.service.in" >"$register"
if systemd-analyze verify --man=no "$register" 2>&1 | grep -F lbctl; then
    exit 1
fi
systemd-analyze security --offline=yes --threshold=35 --no-pager "$register" >"$work/exposure"
tail -n 1 "$work/exposure"

# Only lbtrafficd may connect to the runner of the local checks, at the path that it knows.
socket=$work/lbtrafficd-check.socket
cp "$top/contrib/systemd/lbtrafficd-check.socket" "$socket"
sed "s|@sbindir@|$PWD|" "$top/contrib/systemd/lbtrafficd-check@.service.in" >"$work/lbtrafficd-check@.service"
if systemd-analyze verify --man=no "$socket" "$work/lbtrafficd-check@.service" 2>&1 | grep -F lbtrafficd; then
    exit 1
fi
grep -q '^Wants=.* lbtrafficd-check.socket' "$work/lbtrafficd.service"
grep -qx "SocketGroup=$(sed -n 's/^User=//p' "$work/lbtrafficd.service")" "$socket"
grep -qx 'SocketMode=0660' "$socket"
./lbtrafficd --help | grep -qF " $(sed -n 's/^ListenSequentialPacket=//p' "$socket"))"

# A machine that is renamed after the installation joins under its new name.
if grep '^ProtectHostname=' "$work/lbstated.service"; then
    exit 1
fi

# A stop may take as long as its parts may.
grep -q '^TimeoutStopSec=2min$' "$work/lbstated.service"
times=$(sed -n 's/^#define \([A-Z_]*_MS\) *(\([0-9]*\) \* 1000)$/\1 \2000/p' \
    "$top/src/daemon/daemon.c" "$top/src/daemon/stop.c")
limit_ms=$(echo "$times" | sed -n 's/^STOP_LIMIT_MS //p')
parts_ms=$(echo "$times" | sed '/^STOP_LIMIT_MS /d; s/.* //' | paste -sd+)
if [ "$((parts_ms))" -eq 0 ] || [ "$((parts_ms))" -ge "$limit_ms" ] || [ "$limit_ms" -ge 110000 ]; then
    echo "a stop may take $parts_ms ms, and is limited to $limit_ms ms"
    exit 1
fi

# The example is what the daemon takes, also when its lines are put in force.
sed 's/^#\([a-z]\)/\1/' "$top/contrib/lbstated.conf" >"$work/lbstated.conf"
# The package makes its group.
group=$(sed -n 's/^read-socket-group = //p' "$work/lbstated.conf")
grep -qx "m lbstate $group" "$top/contrib/systemd/lbstate.sysusers"
sed -i "s/= $group\$/= root/" "$work/lbstated.conf"
# Its token is in no file here.
"$LBSTATED" --config="$work/lbstated.conf" --join="@$work/gone" --check --state-dir="$work" &&
    exit 1
sed -i '/^join/d' "$work/lbstated.conf"
"$LBSTATED" --config="$work/lbstated.conf" --check
