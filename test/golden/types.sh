#!/bin/sh
# Selectors are type-safe: each snippet must not compile as it is, and must with
# -DRIGHT, by gcc and clang. Without one of them it is a skip.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../.." && pwd)
failed=0
missing=0

for compiler in gcc clang; do
    if ! command -v $compiler >/dev/null; then
        echo "SKIP: $compiler isn't installed" >&2
        missing=1
        continue
    fi
    for snippet in "$here"/types/*.c; do
        compile="$compiler -std=gnu11 -D_GNU_SOURCE -Wall -Wextra -Werror -fsyntax-only
            -I$top -I$top/src"
        if ! $compile -DRIGHT "$snippet"; then
            echo "FAIL: $snippet with -DRIGHT is refused by $compiler" >&2
            failed=1
        fi
        if $compile "$snippet" 2>/dev/null; then
            echo "FAIL: $snippet is taken by $compiler" >&2
            failed=1
        fi
    done
done
test $failed -eq 0 || exit 1
test $missing -eq 0 || exit 77
