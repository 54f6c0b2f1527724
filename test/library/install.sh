#!/bin/bash
# The installed library: its symbols, its headers in C and C++, and programs of the first release.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
need_tool clang
released=$top/test/library/released

# Prints the names of the functions in the headers $@.
declared() {
    cat "$@" | clang -E -P -I"$headers/.." -x c - | grep -oE '\blbstate_[a-z0-9_]+\(' | tr -d '(' | sort -u
}

MAKEFLAGS='' make -s DESTDIR="$work/root" install-libLTLIBRARIES install-pkgconfigDATA \
    install-include_lbstateHEADERS install-nodist_include_lbstateHEADERS >"$work/make.log" 2>&1 ||
    die "the library can't be installed"
library=$(find "$work/root" -name liblbstate.so.0)
headers=$(dirname "$(find "$work/root" -name lbstate.h)")
[[ -e $library ]] || die "the soname has changed"
export LD_LIBRARY_PATH=${library%/*}

diff <(declared "$headers"/*.h) <(nm -D --defined-only "$library" | awk '{ print $3 }' | sort) ||
    fail "the library exports other symbols than its headers declare"
missing=$(declared "$headers"/*.h | grep -vxFf - "$released/functions")
[[ -z $missing ]] || fail "released functions are missing: $missing"

# The compiler and the flags that this build links with, which may have a sanitizer.
read -ra cc < <(sed -n 's/^\(CC\|LDFLAGS\|LBSTATE_LDFLAGS\) = //p' Makefile | xargs)
read -ra flags < <(PKG_CONFIG_PATH=${library%/*}/pkgconfig PKG_CONFIG_SYSROOT_DIR=$work/root \
    PKG_CONFIG_ALLOW_SYSTEM_CFLAGS=1 PKG_CONFIG_ALLOW_SYSTEM_LIBS=1 pkg-config --cflags --libs lbstate)
strict=(-Wall -Wextra -pedantic -Werror)
abi=$top/test/library/abi.c
"${cc[@]}" -o "$work/example" "$top/contrib/haproxy/lbstate-haproxy.c" "${flags[@]}" ||
    fail "the example doesn't build"
clang -c -std=c99 "${strict[@]}" -I"$released" -o "$work/old.o" "$abi"
clang -c -std=c11 "${strict[@]}" -I"$headers/.." -DWITH_API_2 -o "$work/new.o" "$abi"
clang -c -x c++ -std=c++11 "${strict[@]}" -I"$headers/.." -DWITH_API_2 -o "$work/cxx.o" "$abi"
for header in "$headers"/*.h; do
    clang -fsyntax-only -std=c99 "${strict[@]}" -I"$headers/.." -x c "$header" ||
        fail "$header doesn't compile alone"
done

serve node
for program in old new cxx; do
    "${cc[@]}" -o "$work/$program" "$work/$program.o" "${flags[@]}" || die "$program doesn't build"
    "$work/$program" "$work/node.sock" >"$work/$program.out" || die "$program doesn't run"
    diff "$work/old.out" "$work/$program.out" || fail "the ABI has changed for $program"
done
[[ $(tail -n 2 "$work/old.out") == $'200 ["/1.0/projects/default"]\n2 404' ]] ||
    fail "the released program got: $(tail -n 2 "$work/old.out")"
