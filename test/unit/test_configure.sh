#!/bin/sh
# What configure says when something is missing: the Debian package to install.
set -eu

configure=$(cd "${srcdir:-.}" && pwd)/configure
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
n_failed=0
# configure would run itself again under bash, which is slower.
export CONFIG_SHELL=/bin/sh

# refused NAME MESSAGE [ARGUMENT...]: configure must fail, and its error must
# hold MESSAGE.
refused() {
    name=$1
    message=$2
    shift 2
    if /bin/sh "$configure" --cache-file="$scratch/cache" --disable-dependency-tracking "$@" >log 2>&1; then
        echo "[  FAILED  ] $name: configure succeeds"
    elif sed -n '/^configure: error: /,$p' log | grep -qF -- "$message"; then
        echo "[       OK ] $name"
        return
    else
        echo "[  FAILED  ] $name: it says"
        tail log
    fi
    n_failed=$((n_failed + 1))
}

# Without any package. What configure finds out before it looks for packages is kept
# from run to run.
mkdir packages
export PKG_CONFIG_LIBDIR="$scratch/packages"
unset PKG_CONFIG_PATH
refused no_engine "Run contrib/setup --demo"
refused no_dqlite "Leave --with-engine=dqlite out" --with-engine=dqlite
refused unknown_engine "--with-engine=etcd is unknown: use auto, dqlite or cowsql" --with-engine=etcd
refused sanitize_without_list "--enable-sanitize wants a list" --enable-sanitize

# Without a compiler for that processor, configure takes the machine's. qemu has no VAX.
refused cross_build_without_emulator "qemu-vax was not found: install the Debian package qemu-user" \
    --cache-file=/dev/null --build="$(cc -dumpmachine)" --host=vax-linux-gnu

# provide PACKAGE VERSION
provide() {
    printf 'libdir=%s\nName: %s\nDescription: for a test\nVersion: %s\n' "$scratch/packages" \
        "$1" "$2" >"packages/$1.pc"
}

provide dqlite 1.18.2
provide cowsql 1.15.7
provide raft 0.22.1
refused unchecked_engines "Found: dqlite 1.18.2, cowsql 1.15.7, raft 0.22.1."
provide cowsql 1.15.8
provide raft 0.23.0
refused newer_raft "Run contrib/package on Debian 12" --with-engine=cowsql

# Engines that are there, and nothing else is. The missing library tells which one was chosen.
provide cowsql 1.15.9
provide raft 0.22.1
refused passes_over_unchecked_dqlite "install the Debian package libcowsql-dev, which has the static library"
grep -q "or use the tarball" log || {
    echo "[  FAILED  ] no_static_library: it names no way out for other systems"
    n_failed=$((n_failed + 1))
}
provide dqlite 1.18.0
refused prefers_dqlite "install the Debian package libdqlite-dev, which has the static library"
touch packages/libdqlite.a
refused no_libuv "install the Debian package libuv1-dev"

[ "$n_failed" -eq 0 ]
