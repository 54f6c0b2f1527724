#!/bin/bash
# lbstated --undo-recovery is killed before each of its steps on the disk, in turn. Afterwards the
# same command restores the earlier files exactly, and keeps the newer log.
set -u
# shellcheck source=test/procedures/machines.bash
. "$(dirname "$0")/machines.bash"
state=$(state_of n3)

undo_until_step() {
    LD_PRELOAD=$PWD/test/lib/.libs/kill_at.so ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0 \
        KILL_AT=$1 on n3 lbstated --undo-recovery --yes >"$work/out" 2>&1
}

renew n1 n2 n3
make_cluster
must on n3 lbstated --recover --yes
start n3
write n3 b
must on n3 lbctl cluster rotate-key
stop n3
save n3 recovered

for ((step = 1; ; step++)); do
    load n3 recovered
    undo_until_step "$step"
    status=$?
    [[ $status == 0 || $status == 137 ]] || die "step $step: $(<"$work/out")"
    on n3 lbstated --undo-recovery --yes >"$work/out" 2>&1 ||
        grep -q 'nothing to undo' "$work/out" || die "after step $step: $(<"$work/out")"
    must diff -r -x lock -x 'stamp*' -x 'undone-recovery-*' "$work/n3.disk" "$state"
    must diff -r -x lock -x 'stamp*' -x started -x 'before-recovery-*' -x 'former.*' \
        "$work/recovered.disk" "$state"/undone-recovery-*
    ((status != 0)) || break
done
((step > 10)) || die "the undo took only $step steps"

mv "$state"/undone-recovery-* "$work/undone.disk"
load_elsewhere undone
start n1 n3 n4
has n3 a
has n4 a b
