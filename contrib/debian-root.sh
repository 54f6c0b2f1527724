# Installs a minimal Debian in a folder, and runs commands there. For contrib/dqlite,
# contrib/package-test and contrib/source-test.
# shellcheck shell=sh

# Prints the URL of the machine's Debian mirror, or nothing. Every mirror has all supported releases.
debian_mirror() {
    # shellcheck disable=SC2016 # apt expands the variable.
    apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' \
        'Label: Debian' 'Component: main' | sed -n 1p
}

# Needs root. Prints the reason if it fails. debootstrap runs in a mount namespace, so that an
# interruption leaves no mounts in FOLDER.
#   debian_root_install CODENAME FOLDER
debian_root_install() (
    mirror=$(debian_mirror)
    if [ -z "$mirror" ]; then
        echo "apt has no index of a Debian mirror: run apt-get update" >&2
        exit 1
    fi
    mkdir -p "$2"
    # debootstrap doesn't know the names of later releases. All of them use the script of sid.
    if ! output=$(unshare --mount debootstrap --variant=minbase "$1" "$2" "$mirror" sid 2>&1); then
        printf '%s\n' "$output" | tail -n 20 >&2
        exit 1
    fi
    # A mirror may be a snapshot whose index has expired. The root accepts that only if the machine does.
    apt-config dump Acquire::Check-Valid-Until >"$2/etc/apt/apt.conf.d/mirror"
    # The folder is temporary, so dpkg needn't flush each file.
    echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/unsafe-io"
    printf '127.0.0.1 localhost\n::1 localhost\n' >"$2/etc/hosts"
)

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
        mount --mkdir --bind "$folder" "$new_root$folder"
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
