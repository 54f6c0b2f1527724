#!/bin/bash
# Runs the commands of the guides for backups, repairs and upgrades as written, and those that form
# a pair. Only the paths, the addresses and the commands of stand_ins.bash are replaced. The user
# lbstate and a small disk exist in a mount namespace of this test. The upgrade is from the previous
# release. With $OLD_COMMIT it is from that commit, and nothing else runs.
if [[ ${1-} != --inside ]]; then
    namespace=(unshare --mount)
    ((EUID == 0)) || namespace+=(--map-root-user)
    "${namespace[@]}" true || { echo "this test needs a mount namespace" && exit 77; }
    exec "${namespace[@]}" "$0" --inside
fi
set -u
# shellcheck source=test/procedures/machines.bash
. "$(dirname "$0")/machines.bash"

# extract DOCUMENT PATTERN: writes the indented blocks of the matching sections to the files
# "$work/blocks/SECTION NUMBER". A fenced block is output.
extract() {
    awk -v folder="$work/blocks" -v pattern="$2" '
        /^```/ { fenced = !fenced }
        !fenced && /^##? / { section = $0; sub(/^#+ /, "", section); n = 0 }
        !fenced && /^    / && section ~ pattern {
            n += !inside
            inside = 1
            print substr($0, 5) >(folder "/" section " " n)
            next
        }
        { inside = 0 }' "$top/doc/$1"
}

# Runs a command at a terminal on which "yes" is typed.
answer_yes() {
    python3 -c 'import os, subprocess, sys
keyboard, terminal = os.openpty()
os.write(keyboard, b"yes\n")
sys.exit(subprocess.call(sys.argv[1:], stdin=terminal))' "$@"
}

# block MACHINE SECTION NUMBER: runs it up to the first command that fails. All machines share the
# working directory, as if files were copied between them.
block() {
    local commands prelude
    # shellcheck disable=SC2016 # The shell of the block expands the variable.
    commands=$(sed -E -e 's,/var/lib|/etc/lbstate,"${machine:?}"&,g' \
        -e "s/192\.0\.2\.1([1-3])/$subnet.\1/" "$work/blocks/$2 $3") || return
    if grep -E "[ =<>@']/" <<<"${commands//\/dev\/null/}" | grep -Ev "^sed .*'/\^| query /"; then
        echo "this path isn't replaced"
        return 1
    fi
    touch "$work/done/$2 $3"
    printf -v prelude '. %q; ' "$top"/test/{lib/checks,lib/daemons,procedures/stand_ins}.bash
    (cd "$work/home" && work=$work on "$1" answer_yes bash -ec "$prelude$commands")
}

# provide FILE LINE...: the file in /etc begins with these lines, within the namespace.
provide() {
    printf '%s\n' "${@:2}" | cat - "/etc/$1" >"$work/$1"
    must mount --no-mtab --bind "$work/$1" "/etc/$1"
}

backup_and_restore() {
    renew n1 n2
    start n1 n2
    write n1 a
    must block n1 'Back up' 1
    write n1 b
    must block n1 'Copy the state directory' 1
    [[ $(stat -c %a "$work/home/lbstate.tar.gz") == 600 ]] || die 'others can read the keys'
    write n1 c
    has n2
    must block n2 'Restore into a running cluster' 1
    has n2
    must block n2 'Restore into a running cluster' 2
    has n2 a
    must block n1 'Restore the state directory of a single server' 1
    has n1 a b
    write n1 d
    must block n1 'Restore the state directory of a single server' 1
    has n1 a b
    must block n1 'Roll back to a snapshot of the machine' 1
    must grep -x copy "$(state_of n1)/stamp"
    mv "$(state_of n1).old.~1~" "$work/replaced.disk"
    load n2 replaced
    start n2
    has n2 a b c
}

upgrade() {
    local old
    old=$("$top/test/upgrade/build-release" ${OLD_COMMIT:+"$OLD_COMMIT"})
    case $? in
    0) ;;
    77) old=$LBSTATE_BUILD && leave_out "the previous release needs the git history" ;;
    *) die "the previous release can't be built" ;;
    esac
    renew n1
    use_release "$old" n1
    start n1
    write n1 a
    ln -s "$LBSTATE_BUILD" "$work/home/lbstate_new.deb"
    sed -i 's/ --ready//' "$work/blocks/Upgrade each node 1" # As the guide says for a witness.
    must block n1 'Copy the state directory' 1
    must block n1 'Upgrade each node' 1
    [[ /proc/$(pid_of n1)/exe -ef $LBSTATED ]] || die "the old release still runs"
    write n1 b
    has n1 a b
    must block n1 'Complete the upgrade' 1
    use_release "$old" n1
    must block n1 'Restore the state directory of a single server' 1
    has n1 a
}

recover_n3() {
    start n3
    await_socket n3
    refuses 'n3: the log goes to entry' block n3 'The quorum is lost for good' 1
    must block n3 'The quorum is lost for good' 2
    write n3 b
    start n1 n2
    are_removed n1 n2
}

# join_anew MEMBER: n2 joins its cluster.
join_anew() {
    configure n2 "cluster-address = $(address_of n2)"
    must block "$1" 'Add the new machine' 1
    [[ $(find "$work" -name n2.token -printf '%m\n' | sort -u) == 600 ]] || die 'others can read the token'
    must block n2 'Rejoin with an old state directory' 1
    must grep cluster-address "$work/n2/etc/lbstate/lbstated.conf"
}

majority_lost() {
    recover_n3
    join_anew n3
    has n2 a b
    must test -d "$(state_of n2).old/engine"
}

undo() {
    recover_n3
    must block n3 'Undo a recovery' 1
    await_socket n3
    must block n1 'Undo a recovery' 2
    must block n2 'Undo a recovery' 2
    is_healthy n1
    has n3 a
    must block n3 'Undo a recovery' 3
    has n1 a b
}

reinstate() {
    recover_n3
    stop n3
    must block n1 'Reinstate a node' 1
    must block n2 'Reinstate a node' 1
    write n1 c
    has n2 a c
}

state_directory_lost() {
    renew n2
    start n1 n3
    write n1 b
    must block n1 'In a cluster of three or more' 1
    join_anew n1
    is_healthy n1
    has n2 a b
}

damaged_log() {
    local place
    renew n1
    start n1
    write n1 a
    write n1 damaged-record
    write n1 z
    stop n1
    place=$(grep -Habo damaged-record "$(state_of n1)"/engine/0* | head -n 1)
    printf X | dd of="${place%%:*}" bs=1 seek="$(cut -d: -f2 <<<"$place")" conv=notrunc status=none
    # The engine leaks a node that doesn't start, as in stand_ins.bash.
    ! ASAN_OPTIONS=${ASAN_OPTIONS-}:fast_unwind_on_malloc=0 on n1 systemctl start lbstated ||
        die "a damaged log is served"
    await_log n1 'The log is damaged'
    must block n1 'Damaged log' 2
    write n1 b
    has n1 a b
}

lost_log() {
    start n1 n3
    write n1 b
    rm -r "$(state_of n2)/engine"
    must block n2 'Damaged log' 1
    has n2 a b
}

lost_log_of_single_server() {
    renew n1
    start n1
    write n1 a
    must block n1 'Back up' 1
    write n1 b
    stop n1
    must rm -r "$(state_of n1)/engine"
    must block n1 'Restore a damaged single server' 1
    has n1 a
}

full_disk() {
    local disk=$work/n1/var/lib big i
    renew n1
    must mount --no-mtab -t tmpfs -o size=128m lbstate "$disk"
    start n1
    write n1 a
    refuses 'No space left' dd if=/dev/zero of="$disk/other" bs=1M count=129
    # The engine has reserved some space.
    for ((i = 0; i < 200; i++)); do
        big=$(head -c 90000 /dev/urandom | base64 -w0)
        on n1 lbctl project set a user.{1..8}="$big" 2>"$work/why" || break
    done
    must grep 'is full' "$work/why"
    has n1 a
    must block n1 'Full disk' 1
    rm "$disk/other"
    must eventually on n1 lbctl project create b
    has n1 a b
    stop n1
    must umount --no-mtab "$disk"
}

all_machines_lost() {
    start n1 n2 n3
    write n3 b
    must block n3 'Back up' 1
    await '"b"' on n3 lbctl query '/1.0/projects/b?consistency=local'
    must block n3 'Copy the state directory' 1
    renew n1 n2 n3
    must on n1 systemctl start lbstated
    must on n3 systemctl start lbstated
    must block n1 'Restore after all machines are lost' 1
    must block n1 'Add a node' 1
    must block n3 'Add a node' 2
    has n3 a b
    renew n1 n3
    must block n1 'Restore the state directory of a cluster' 1
    await "$(address_of n1):" on n1 lbctl cluster show n3
    must block n1 'Restore the state directory of a cluster' 2
    join n2 n1
    has n2 a b
}

# The real member stays down, so only the copy's isolation keeps the others running.
rehearsal() {
    must tar -C "$work/n3/var/lib" -czf "$work/home/lbstate.tar.gz" lbstate
    start n1 n2
    must block n4 'Rehearse a restore' 1
    must block n4 'Rehearse a restore' 2
    must grep '"a"' "$work/home/rehearsal.json"
    write n1 b
    has n2 a b
    must block n4 'Rehearse a restore' 3
    must test ! -e "$work/home/rehearsal"
}

pair() {
    renew n1 n2
    must on n1 systemctl start lbstated
    must on n2 systemctl start lbstated
    must block n1 'Form the cluster' 1
    must block n2 'Form the cluster' 2
    write n2 a
    has n1 a
}

mkdir "$work"/{blocks,done,home}
extract how-to/backup.md .
extract how-to/recovery.md .
extract how-to/upgrade.md .
extract how-to/members.md '^Add a node$'
extract how-to/replace-node.md '^(In a cluster|Add the new|Rejoin)'
extract getting-started/pair.md '^Form the cluster$'
rm "$work/blocks/Add the new machine "[23] # test/traffic/two_machines.py runs them.
provide passwd 'lbstate:x:0:0::/:/bin/false'
provide group 'lbstate:x:0:'
renew n1 n2 n3
make_cluster
if [[ -n ${OLD_COMMIT-} ]]; then
    run_cases upgrade
    exit
fi
run_cases '' backup_and_restore upgrade majority_lost undo reinstate state_directory_lost \
    damaged_log lost_log lost_log_of_single_server full_disk all_machines_lost rehearsal pair
missing=$(comm -23 <(ls "$work/blocks") <(ls "$work/done"))
[[ -z $missing ]] || die "these blocks weren't run: $missing"
