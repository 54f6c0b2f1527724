# shellcheck shell=bash
# Debian's kernels, and guests that run on them in qemu. test/traffic/kernels/run, test/arm/run and
# bench/run source it in the build folder. They define $top as the source folder.
set -euo pipefail

# shellcheck source=contrib/debian-root.sh disable=SC2154
. "$top/contrib/debian-root.sh"

# Sets $apt_options for the release $1 and the architecture $2. apt gets lists of its own in the
# current folder, so the machine's stay as they are.
prepare_apt() {
    local mirror
    mirror=$(debian_mirror) || exit
    mkdir -p lists/partial
    echo "deb [signed-by=$debian_keyring] $mirror $1 main" >sources
    apt_options=(-qq -o "Dir::Etc::SourceList=$PWD/sources" -o Dir::Etc::SourceParts=-
        -o "Dir::State::Lists=$PWD/lists" -o Dir::State::Status=/dev/null -o "Dir::Cache=$PWD"
        -o "APT::Architecture=$2" -o "APT::Architectures=$2" -o Debug::NoLocking=true
        -o Acquire::Languages=none -o "APT::Sandbox::User=$(id -un)")
    apt-get "${apt_options[@]}" --error-on=any update
}

# Unpacks the kernel of the release $1 into the folder $2. $3 is its flavour, such as arm64-16k.
fetch_kernel() (
    rm -rf "$2.new"
    mkdir -p "$2.new"
    cd "$2.new"
    prepare_apt "$1" "${3%-*}"
    package=$(apt-cache "${apt_options[@]}" depends "linux-image-$3" | sed -n 's/^ *Depends: //p')
    apt-get "${apt_options[@]}" download "$package"
    dpkg-deb --extract ./*.deb files

    # The guest's kernel loads modules on demand, as on a real node. It gets those for networks,
    # without compression and without the types for BPF, because emulation is slow.
    version=${package#linux-image-}
    modules=$PWD/kernel/modules/$version
    mkdir -p "$modules"
    mv "files/boot/vmlinuz-$version" kernel/vmlinuz
    cd "$(find files -type d -path "*/modules/$version")"
    cp --parents -r modules.* kernel/net/{netfilter,ipv4/netfilter,ipv6/netfilter} \
        kernel/net/{bridge,802,8021q,llc,tls} kernel/net/xfrm/xfrm_{user,algo}.* \
        kernel/net/ipv4/{inet,tcp,udp}_diag.* kernel/drivers/net/{veth.*,bonding} \
        kernel/{lib,crypto}/*crc32c* kernel/drivers/net/wireguard kernel/net/ipv?/*udp_tunnel.* \
        kernel/lib/crypto "$modules"
    if [[ $3 == amd64 ]]; then
        cp --parents kernel/arch/x86/crypto/{chacha,curve25519,poly1305}* "$modules"
    else
        # Only these guests have a disk.
        cp --parents -r kernel/drivers/{virtio,block/virtio_blk.*} kernel/fs/{ext4,jbd2,mbcache.*} \
            kernel/lib/crc16.* "$modules"
    fi
    find "$modules" -name '*.xz' -exec unxz {} +
    # This machine's objcopy can't read the files of another architecture.
    [[ $3 != amd64 ]] || find "$modules" -name '*.ko' -exec objcopy --remove-section=.BTF {} \;
    rm -rf "$2"
    mv "$2.new/kernel" "$2"
    rm -rf "$2.new"
)

# Puts the kernel of the release $1 into kernels/$1, unless it is there. With the flavour $2 instead
# of amd64, the folder is kernels/$1-$2.
provide_kernel() {
    local place=kernels/$1${2:+-$2}
    mkdir -p kernels
    {
        flock 9
        compgen -G "$place/modules/*/kernel/drivers/net/wireguard" >/dev/null ||
            fetch_kernel "$1" "$PWD/$place" "${2:-amd64}"
    } 9>"$place.lock"
}

# Copies the libraries of programs into the root $1. Only the loader's cache leads to those outside
# the usual folders, such as the libstdc++ of a newer compiler.
add_libraries() {
    cp --parents /etc/ld.so.cache "$1"
    ldd "${@:2}" | sed -n 's|^\t[^/]*\(/[^ ]*\) (.*|\1|p' | sort -u | xargs cp --parents -L -t "$1"
}

# Copies programs into the root $1, with their libraries.
add_programs() {
    install -s -t "$1/bin" "${@:2}"
    add_libraries "$@"
}

# Makes the root $1 with the usual tools, and with the modules of the kernel in $2.
make_root() {
    local tools
    rm -rf "$1"
    mkdir -p "$1"/{bin,sbin,lib,etc,dev,proc,sys,run,tmp}
    mapfile -t tools < <(type -P busybox ip bridge ss nft modprobe)
    add_programs "$1" "${tools[@]}"
    ln -s busybox "$1/bin/sh"
    ln -s ../bin/modprobe "$1/sbin/modprobe"
    cp /etc/protocols /etc/services "$1/etc"
    cp -r "$2/modules" "$1/lib"
    depmod --basedir "$1" "$(ls "$2/modules")"
}

# Replaces the root $1 by the initramfs $2.
pack_root() {
    (cd "$1" && find . | cpio --quiet --create --format=newc --owner=0:0) >"$2"
    rm -rf "$1"
}
