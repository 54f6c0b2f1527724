#!/bin/bash
# contrib/lint passes a good file of each language, and fails for a bad one or a missing tool.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

# refused WORDS FILE TEXT: contrib/lint fails for a FILE with TEXT, and prints WORDS.
refused() {
    printf '%b\n' "$3" >"$work/$2"
    if PATH=${tools:-$PATH} "$top/contrib/lint" . "$work/$2" >"$work/out" 2>&1 ||
        ! grep -q "$1" "$work/out"; then
        die "$2 isn't refused with \"$1\": $(<"$work/out")"
    fi
}

printf 'int main(void) { return 0; }\n' >"$work/good.c"
printf '#!/bin/sh\necho "$@"\n' >"$work/good"
printf 'def f(x: int) -> int:\n    return x\n' >"$work/good.py"
printf 'export const x = document.title;\n' >"$work/good.js"
"$top/contrib/lint" . "$work"/good*

refused clang-analyzer-unix.Malloc leak.c '#include <stdlib.h>\nint f(void) { return !malloc(1); }'
refused SC2068 unquoted '#!/bin/sh\necho $@'
refused F401 unused '#!/usr/bin/env python3\nimport os'
refused no-untyped-def untyped.py 'def f(x):\n    return x'
refused no-restricted-properties markup.js 'document.body.innerHTML = document.title;'

mkdir "$work/bin"
ln -s "$(command -v dirname)" "$(command -v realpath)" "$(command -v clang-tidy)" "$work/bin"
tools=$work/bin refused 'shellcheck is missing' empty.sh ''
