#!/bin/bash
# The systemd unit as systemd reads it: no warnings, little exposure, and every
# option of its command line is one of the daemon's.
set -eu

command -v systemd-analyze >/dev/null || exit 77

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
LBSTATED=${LBSTATED:-./lbstated}
sbindir=$folder/sbin
mkdir "$sbindir"
printf '#!/bin/sh\n' >"$sbindir/lbstated"
chmod +x "$sbindir/lbstated"
sed -e "s|@sbindir@|$sbindir|" -e "s|@sysconfdir@|/etc|" \
    "${srcdir:-.}/contrib/systemd/lbstated.service.in" >"$folder/lbstated.service"

said=$(systemd-analyze verify --man=no "$folder/lbstated.service" 2>&1 | grep -F lbstated || true)
if [ -n "$said" ]; then
    echo "systemd-analyze verify: $said"
    exit 1
fi
grep -q '^Type=notify$' "$folder/lbstated.service"
systemd-analyze security --offline=yes --threshold=20 --no-pager "$folder/lbstated.service" |
    tail -n 1

# It is started again unless that is of no use, and a stop may take as long as its parts may.
"$LBSTATED" --nonsense 2>/dev/null && exit 1
status=$?
grep -q "^RestartPreventExitStatus=1 $status\$" "$folder/lbstated.service"
grep -q '^TimeoutStopSec=2min$' "$folder/lbstated.service"
parts_ms=$(sed -n 's/^#define [A-Z_]*_MS *(\([0-9]*\) \* 1000)$/\1000/p' "${srcdir:-.}/src/daemon/daemon.c" |
    paste -sd+)
if [ "$((parts_ms))" -eq 0 ] || [ "$((parts_ms))" -ge 110000 ]; then
    echo "a stop may take $parts_ms ms"
    exit 1
fi

for option in $(sed -n 's/^ExecStart=//p' "$folder/lbstated.service" | grep -oE -e '--[a-z-]+'); do
    "$LBSTATED" --help | grep -q -e "$option=" || { echo "lbstated has no $option"; exit 1; }
done

# The example is what the daemon takes, also when its lines are put in force.
sed 's/^#\([a-z]\)/\1/' "${srcdir:-.}/contrib/lbstated.conf" >"$folder/lbstated.conf"
# The package makes its group.
group=$(sed -n 's/^read-socket-group = //p' "$folder/lbstated.conf")
grep -qx "m lbstate $group" "${srcdir:-.}/contrib/systemd/lbstate.sysusers"
sed -i "s/= $group\$/= root/" "$folder/lbstated.conf"
# Its token is in no file here.
"$LBSTATED" --config="$folder/lbstated.conf" --join="@$folder/gone" --check --state-dir="$folder" &&
    exit 1
sed -i '/^join/d' "$folder/lbstated.conf"
"$LBSTATED" --config="$folder/lbstated.conf" --check
