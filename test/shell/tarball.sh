#!/bin/bash
# The tarball and its installer, with mocks of the programs and of systemd.
# contrib/package-test tries the real ones.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

need_tool dpkg-deb
unshare --map-root-user --mount --net true 2>/dev/null || skip "namespaces can't be created"
host=$work/host
unset MAKEFLAGS # The jobs of `make -j check` would make the inner make print a warning.

# script FILE COMMANDS
script() {
    printf '#!/bin/sh\n%s\n' "$2" | install -D -m 755 /dev/stdin "$1"
}

# package NAME PROGRAM FILE...
package() {
    local root=$work/$1 file
    script "$root/$2" true
    install -D -m 755 /bin/true "$work/build/portable/${2##*/}"
    for file in "usr/share/doc/$1"/{copyright,changelog.Debian.gz} "${@:3}"; do
        install -D -m 644 /dev/null "$root/$file"
    done
    install -d -m 755 "$root/DEBIAN"
    printf '%s\n' "Package: $1" 'Version: 1' 'Architecture: all' 'Maintainer: a' 'Description: a' \
        >"$root/DEBIAN/control"
    must dpkg-deb --build "$root" "$work/$1_1.deb"
}

new_host() {
    rm -rf "$host"
    mkdir -p "$host"/{usr/local,usr/sbin,etc,run/systemd/system,run/enabled}
}

# Runs the installer, which sees the folders of $host in place of the machine's.
installer() {
    : >"$host/run/restarted"
    # shellcheck disable=SC2016 # The inner shell expands the arguments.
    PATH=$work/bin:$PATH unshare --map-root-user --mount --net sh -ec '
        for folder in /usr/local /usr/sbin /etc /run; do mount -n --bind "$0$folder" "$folder"; done
        exec "$@"' "$host" "$tree/install" "$@"
}

# has PROGRAMS RESTARTED_SERVICES
has() {
    local found
    found="$(find "$host/usr/local" -path '*bin/*' -printf '%f\n' | LC_ALL=C sort | xargs)"
    found+="; $(xargs <"$host/run/restarted")"
    [[ $found == "$1; $2" ]] || fail "line ${BASH_LINENO[0]}: \"$found\", not \"$1; $2\""
}

script "$work/bin/systemd-sysusers" true
# shellcheck disable=SC2016 # The script expands the arguments.
script "$work/bin/systemctl" '[ "$1" != --quiet ] || shift
case $1 in
enable) touch "/run/enabled/$2" ;;
is-enabled | is-active) test -e "/run/enabled/$2" ;;
restart) echo "$2" >>/run/restarted ;;
esac'
package lbctl usr/bin/lbctl usr/share/zsh/vendor-completions/_lbctl
package lbstate usr/sbin/lbstated etc/lbstate/lbstated.conf lib/systemd/system/lbstated.service
package lbstate-traffic usr/sbin/lbtrafficd
package lbstate-ansible usr/share/ansible/collections/ansible_collections/lbstate/cluster/galaxy.yml \
    usr/share/doc/lbstate-ansible/CHANGELOG.md
echo portable-programs: >"$work/build/Makefile"
must "$top/contrib/tarball/make" "$work" 1 "$work/build"
archive=$(<"$work/out")
tree=${archive%.tar.xz}
(umask 077 && tar -C "$work" --no-same-permissions --no-same-owner -xf "$archive") || die "tar fails"

echo "An upgrade adds no daemon, and leaves none behind"
new_host
must installer lbctl
must installer
has lbctl ''
must installer lbstate
must installer
has 'lbctl lbstated' lbstated
must installer lbstate-traffic
must installer
has 'lbctl lbstated lbtrafficd' 'lbstated lbtrafficd'
exits 1 installer lbstate
said 'lbstate-traffic is installed, too'

echo "A disabled service stays off"
rm "$host/run/enabled/lbtrafficd"
must installer
has 'lbctl lbstated lbtrafficd' lbstated
said 'lbtrafficd is disabled'

echo "A new host gets all programs and the licenses, and all users can read them"
new_host
must installer
has 'lbctl lbstated lbtrafficd' 'lbstated lbtrafficd'
for license in lbctl/Apache-2.0 lbstate/LGPL-3 lbstate/GPL-3; do
    [[ -s $host/usr/local/share/doc/$license ]] || fail "$license is missing"
done
modes=$(stat -c %a "$host"/usr/local/{sbin/lbstated,lib/systemd/system/lbstated.service} | xargs)
[[ $modes == '755 644' ]] || fail "a program and a unit have the modes $modes"

echo "A program that can't start changes nothing"
new_host
script "$tree/lbstate-traffic/sbin/lbtrafficd" 'echo undefined symbol >&2; exit 127'
exits 1 installer
said 'undefined symbol'
said 'a library is too old'
has '' ''
