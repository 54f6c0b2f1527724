# Installs a minimal Debian in a folder. For contrib/dqlite and contrib/package-test.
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
    if ! output=$(unshare --mount debootstrap --variant=minbase "$1" "$2" "$mirror" 2>&1); then
        printf '%s\n' "$output" | tail -n 20 >&2
        exit 1
    fi
    # The folder is temporary, so dpkg needn't flush each file.
    echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/unsafe-io"
)
