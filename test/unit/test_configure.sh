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

# refused NAME MESSAGE [ARGUMENT...]: configure must fail, and its last line must
# hold MESSAGE.
refused() {
    name=$1
    message=$2
    shift 2
    if /bin/sh "$configure" --cache-file="$scratch/cache" --disable-dependency-tracking "$@" >log 2>&1; then
        echo "[  FAILED  ] $name: configure succeeds"
    elif tail -n 1 log | grep -qF -- "$message"; then
        echo "[       OK ] $name"
        return
    else
        echo "[  FAILED  ] $name: it says"
        tail -n 1 log
    fi
    n_failed=$((n_failed + 1))
}

# Without any package. What configure finds out before it looks for packages is kept
# from run to run.
mkdir packages
export PKG_CONFIG_LIBDIR="$scratch/packages"
unset PKG_CONFIG_PATH
refused no_engine "install the Debian packages libcowsql-dev and libraft-dev"
refused no_dqlite "install the Debian package libdqlite-dev" --with-engine=dqlite
refused unknown_engine "--with-engine=etcd is unknown: use auto, dqlite or cowsql" --with-engine=etcd
refused sanitize_without_list "--enable-sanitize wants a list" --enable-sanitize

# provide PACKAGE VERSION
provide() {
    printf 'libdir=%s\nName: %s\nDescription: for a test\nVersion: %s\n' "$scratch/packages" \
        "$1" "$2" >"packages/$1.pc"
}

provide dqlite 1.18.2
refused newer_dqlite "wasn't checked with dqlite 1.18.2: use dqlite 1.18.1"
rm packages/dqlite.pc
provide cowsql 1.15.7
provide raft 0.22.1
refused older_cowsql "wasn't checked with cowsql 1.15.7" --with-engine=cowsql
provide cowsql 1.15.8
provide raft 0.23.0
refused newer_raft "wasn't checked with raft 0.23.0"

# An engine that is there, and nothing else is.
provide raft 0.22.1
refused no_static_library "install the Debian package libcowsql-dev, which has the static library"
touch packages/libcowsql.a packages/libraft.a
refused no_libuv "install the Debian package libuv1-dev"

[ "$n_failed" -eq 0 ]
