#!/bin/sh
# Selectors are type-safe: each snippet must not compile as it is, and must with
# -DRIGHT, by the compiler of the build. CI has builds with gcc and with clang.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../.." && pwd)
compiler=$(sed -n 's/^CC = //p' Makefile)
standard=$(sed -n 's/^C_STANDARD = //p' Makefile)
compile="$compiler $standard -D_GNU_SOURCE -Wall -Wextra -Werror -fsyntax-only -I$top -I$top/src"
failed=0

for snippet in "$here"/selectors/*.c; do
    if ! $compile -DRIGHT "$snippet"; then
        echo "FAIL: $snippet with -DRIGHT is refused by $compiler" >&2
        failed=1
    fi
    if $compile "$snippet" 2>/dev/null; then
        echo "FAIL: $snippet is taken by $compiler" >&2
        failed=1
    fi
done
exit $failed
