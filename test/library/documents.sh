#!/bin/bash
# The examples for programmers in README.md and doc/how-to/programs.md, as they are written. Only the
# paths in /tmp and /run are the test's own, and the compiler must give no warning.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
export no_proxy='*'

# The compiler and the flags that this build links with, which may have a sanitizer.
read -ra compiler < <(sed -n 's/^\(CC\|LDFLAGS\|LBSTATE_LDFLAGS\) = //p' Makefile | xargs)
cc() {
    command "${compiler[@]}" -Wall -Wextra -Werror "$@"
}

# Writes the blocks of page $1, from heading $2 on, to files: the indented ones to commands-N, those
# in C to c-N, and other fenced ones to output-N. $3 is the list of files that must result.
extract() {
    rm -f commands-* c-* output-*
    sed -n "/^$2\$/,\$p" "$top/$1" |
        sed "s|/tmp/|$work/|g; s|=/run/lbstate/unix.socket|=$work/node.sock|" | awk '
            function open_block(kind) { file = kind "-" ++n[kind] }
            /^```/ { if (fenced) file = ""; else open_block($0 == "```c" ? "c" : "output")
                     fenced = !fenced; next }
            fenced { print >file; next }
            /^    / { if (file == "") open_block("commands"); print substr($0, 5) >file; next }
            { file = "" }'
    [[ $(compgen -G '*-[0-9]' | sort | xargs) == "$3" ]] || die "$1 has other blocks than this test"
}

# type_in FILE [CODE]: runs a block in this shell. Each command must succeed, except that the last one
# must end with CODE.
type_in() {
    local command='' line code=0
    : >out
    while IFS= read -r line; do
        command+=$line$'\n'
        if [[ $line == *\\ ]] || ! bash -n <<<"$command" 2>/dev/null; then
            continue # The command goes on in the next line.
        fi
        ((code == 0)) || die "a command of $1 has failed: $(<out)"
        eval "$command" >>out 2>&1 </dev/null || code=$?
        command=
    done <"$1"
    [[ $code == "${2:-0}" && -z $command ]] || die "$1 ends with $code: $(<out)"
}

readme() {
    # The source folder, as contrib/demo leaves it.
    ln -s "$top/contrib" "$top/include" .
    ln -s "$LBSTATE_BUILD" build-demo
    extract README.md '## For programmers' 'c-1 c-2 commands-1 commands-2'

    LBSTATE_BUILD='' type_in commands-1
    # The answers to the POST and to the GET.
    [[ $(grep -o '{"listen_address":"192.0.2.80","description":"web",' out | wc -l) == 2 ]] ||
        die "curl doesn't get the record: $(<out)"
    cp c-1 get.c
    LBSTATE_BUILD='' type_in commands-2
    said '^192.0.2.80: web$'

    diff <(grep -vxFf "$top/src/entity/network_frontend.h" c-2) - <<<'    ...' ||
        fail "README's struct isn't that of the header"
    grep -qF "int $(grep -o 'network_[a-z_]*(' "$top/README.md")" \
        build-demo/src/entity/network_frontend.mapper.h || fail "README's function isn't generated"
}

install_library() {
    local library
    MAKEFLAGS='' must make -C "$LBSTATE_BUILD" DESTDIR="$work/root" install-libLTLIBRARIES \
        install-pkgconfigDATA install-include_lbstateHEADERS install-nodist_include_lbstateHEADERS
    library=$(find "$work/root" -name liblbstate.so.0)
    export LD_LIBRARY_PATH=${library%/*} PKG_CONFIG_PATH=${library%/*}/pkgconfig \
        PKG_CONFIG_SYSROOT_DIR=$work/root PKG_CONFIG_ALLOW_SYSTEM_CFLAGS=1 \
        PKG_CONFIG_ALLOW_SYSTEM_LIBS=1
}

await_watch() {
    eventually cmp -s "$1" watched || die "the watch has printed: $(<watched)"
}

guide() {
    install_library
    serve node
    extract doc/how-to/programs.md '# Write a program' \
        "$(echo c-{1,2} commands-{1..6} output-{1..3})"
    type_in commands-1
    type_in commands-2
    type_in commands-3
    [[ $(grep -o '"description":"web".*"listen_port":"80"' out | wc -l) == 2 ]] ||
        die "curl doesn't get the changed record: $(<out)"

    cp c-1 create.c
    type_in commands-4 1
    diff output-1 out || fail "create prints something else"

    cp c-2 watch.c
    type_in commands-5
    mv out watched # The program goes on writing to it.
    await_watch output-2
    type_in commands-6
    cat output-2 output-3 >whole
    await_watch whole
}

cd "$work" || exit
readme
guide
