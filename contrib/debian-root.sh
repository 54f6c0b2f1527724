# Installs a minimal Debian in a folder, and runs commands there. The scripts that source this
# file define $top as the source folder.
# shellcheck shell=sh disable=SC2154

debian_keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# Prints the URL of the machine's Debian mirror, or fails. Every mirror has all supported releases.
debian_mirror() {
    # shellcheck disable=SC2016 # apt expands the variable.
    apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' \
        'Label: Debian' 'Component: main' 2>/dev/null | sed -n 1p | grep . && return
    echo "apt has no index of a Debian mirror: add a source of Debian, and run apt-get update" >&2
    return 1
}

# Needs root. Prints the reason if it fails. debootstrap runs in a mount namespace, so that an
# interruption leaves no mounts in FOLDER.
#   debian_root_install CODENAME FOLDER
debian_root_install() (
    mkdir -p "$2"
    # debootstrap doesn't know the names of later releases. All of them use the script of sid.
    # With an empty mirror, it takes Debian's own.
    # Without --keyring, it would go on unverified on a system that lacks Debian's keys.
    if ! output=$(unshare --mount debootstrap --variant=minbase --keyring="$debian_keyring" \
        "$1" "$2" "$(debian_mirror 2>/dev/null)" sid 2>&1); then
        printf '%s\n' "$output" | tail -n 20 >&2
        exit 1
    fi
    # A mirror may be a snapshot whose index has expired. The root accepts that only if the machine does.
    ! command -v apt-config >/dev/null ||
        apt-config dump Acquire::Check-Valid-Until >"$2/etc/apt/apt.conf.d/mirror"
    # The folder is temporary, so dpkg needn't flush each file.
    echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/unsafe-io"
    printf '127.0.0.1 localhost\n::1 localhost\n' >"$2/etc/hosts"
)

# Installs the root FOLDER unless it exists. Exits with 77 if this user can't use a root. The root
# gets its name only when it is complete, so an interrupted installation begins anew.
#   debian_root_provide CODENAME FOLDER
debian_root_provide() {
    if [ "$(id -u)" -ne 0 ] || ! unshare --mount true 2>/dev/null; then
        echo "contrib/${0##*/}: skipped, because a Debian root needs the user root and mount namespaces"
        exit 77
    fi
    [ ! -d "$2" ] || return 0
    echo "contrib/${0##*/}: installing Debian $1 in $2"
    { command -v debootstrap >/dev/null && [ -e "$debian_keyring" ]; } || "$top/contrib/setup" --roots
    rm -rf --one-file-system "$2.new"
    if ! debian_root_install "$1" "$2.new"; then
        echo "contrib/${0##*/}: Debian $1 couldn't be installed" >&2
        exit 1
    fi
    mv "$2.new" "$2"
}

# Replaces this process by COMMAND, which runs in ROOT, in the current folder. It sees the source
# folder at its usual path. The mounts exist only in a namespace.
#   debian_root_run ROOT COMMAND...
debian_root_run() {
    # shellcheck disable=SC2016 # The new shell expands them.
    exec unshare --mount sh -euc 'top=$0; . "$top/contrib/debian-root.sh"; debian_root_exec "$@"' \
        "$top" "$@"
}

# The part of debian_root_run in the new mount namespace.
debian_root_exec() {
    here=$(pwd -P) history='' work=''
    # The history of a git worktree lies outside of it.
    [ ! -f "$top/.git" ] || history=$(git -C "$top" rev-parse --path-format=absolute --git-common-dir)
    # So does the folder of contrib/check, if Autotools can't build below this one.
    [ ! -L "$top/build-check" ] || work=$(realpath --quiet --canonicalize-existing "$top/build-check") || true
    debian_root_enter "$1" "$top" ${history:+"$history"} ${work:+"$work"}
    if ! cd "$here" 2>/dev/null; then
        echo "$here isn't in the Debian root: run this command in the source folder or below it" >&2
        exit 1
    fi
    shift
    exec "$@"
}

# If apt has no checked engine, replaces this process by COMMAND in the Debian 13 of contrib/dqlite.
#   debian_root_fall_back COMMAND...
debian_root_fall_back() {
    setup_code=0
    "$top/contrib/setup" --demo --print >/dev/null 2>&1 || setup_code=$?
    [ "$setup_code" -eq 3 ] || return 0
    echo "$1: this system has no checked database engine, so Debian 13 is used, in build-dqlite/root."
    [ "$(id -u)" -ne 0 ] || exec "$top/contrib/dqlite" --run "$@"
    if ! command -v sudo >/dev/null; then
        echo "$1: that needs root, and sudo is missing. Run this command as root." >&2
        exit 1
    fi
    echo "That needs sudo, and the files of the build will belong to root."
    exec sudo "$top/contrib/dqlite" --run "$@"
}

# Makes ROOT the root of this mount namespace, which must be a new one. Each FOLDER of the machine
# stays visible at its path. After a chroot, tests couldn't create user namespaces; after pivot_root
# they can.
#   debian_root_enter ROOT [FOLDER...]
debian_root_enter() {
    new_root=$1
    shift
    # The root shares the machine's network, so no package may start its service.
    [ -e "$new_root/usr/sbin/policy-rc.d" ] ||
        printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$new_root/usr/sbin/policy-rc.d"
    mount --bind "$new_root" "$new_root"
    for folder in /dev /proc /sys; do
        mount --rbind "$folder" "$new_root$folder"
    done
    for folder in "$@"; do
        mkdir -p "$new_root$folder"
        mount --bind "$folder" "$new_root$folder"
    done
    cd "$new_root" || exit
    mkdir -p .machine
    pivot_root . .machine
    export PATH=/usr/sbin:/usr/bin LANG=C.UTF-8
    unset LC_ALL TMPDIR
    umount --lazy /.machine
}

# Creates FOLDER, which must not exist, and deletes it when the script ends, also after a signal.
# Sets $scratch to its absolute path.
#   debian_root_scratch FOLDER
debian_root_scratch() {
    scratch=$(realpath --canonicalize-missing "$1")
    # A second signal would interrupt the clean-up.
    trap 'trap "" HUP INT TERM; rm -rf --one-file-system "$scratch"' EXIT
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 143' TERM
    mkdir -p "$scratch"
}
