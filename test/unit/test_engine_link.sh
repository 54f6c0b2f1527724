#!/bin/sh
# The build fails, and says why, when the engine no longer calls a function that src/engine corrects,
# when a list of private names is wrong, and when a test of the corrections fails. It works with
# link-time optimization.
set -eu

engine=$(cd "${srcdir:-.}" && pwd)/src/engine
link=$engine/link.sh
build=$PWD
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
export LD=ld NM=nm OBJCOPY=objcopy AR=ar
n_failed=0

# One object calls called() of another; nobody calls forgotten().
cat >caller.c <<'END'
int called(void);
int engine_run(void);
int engine_run(void) { return called(); }
END
echo 'int called(void); int called(void) { return 1; } int forgotten(void); int forgotten(void) { return 2; }' >callee.c
echo 'int __wrap_called(void); int __wrap_called(void) { return 3; }' >correction.c
echo 'int engine_run(void); int main(void) { return engine_run() == 3 ? 0 : 1; }' >main.c
cc -c caller.c callee.c correction.c
ar cr libpackage.a caller.o callee.o
ar cr libcorrections.a correction.o

check() {
    if [ "$2" = "$3" ]; then
        echo "[       OK ] $1"
    else
        echo "[  FAILED  ] $1: $2"
        n_failed=$((n_failed + 1))
    fi
}

echo called >wrapped
sh "$link" libengine.a wrapped engine libcorrections.a libpackage.a
cc -o main main.c libengine.a
check function_is_corrected "$(./main && echo yes)" yes
check other_names_are_hidden "$(nm -g --defined-only libengine.a | awk 'NF == 3 { print $3 }')" engine_run

echo forgotten >>wrapped
code=0
sh "$link" libengine.a wrapped engine libcorrections.a libpackage.a 2>message || code=$?
check build_fails "$code" 1
check build_says_why "$(grep -c "doesn't call forgotten() any more" message)" 1
check nothing_is_left "$(ls -d libengine.a* 2>/dev/null)" ""

# These corrections replace called(), and call a private function, a public one and one of libc.
echo 'int package_open(void) { return 0; } int package__init(void) { return 0; }' >more.c
cat >user.c <<'END'
int package_open(void), package__init(void), getpid(void);
int use(void) { return package_open() + package__init() + getpid(); }
END
cc -c more.c user.c
ar r libpackage.a more.o
ar r libcorrections.a user.o

# Prints the messages and the exit code of names.sh for a list of the names $@.
try_names() {
    printf '%s\n' "$@" >private
    sh "$engine/names.sh" private libcorrections.a libpackage.a 2>&1 && echo 0 || echo $?
}

unlisted="a private name of the engine that private lacks. That list may only shrink, so do without the name."
check listed_names_pass "$(try_names called package__init)" 0
check unlisted_call_fails "$(try_names called)" "Error: src/engine uses package__init, $unlisted
1"
check unlisted_replacement_fails "$(try_names package__init)" "Error: src/engine uses called, $unlisted
1"
check unused_name_fails "$(try_names called forgotten package__init)" \
    "Error: src/engine no longer uses the private name forgotten. Remove it from private.
1"
check build_checks_the_names "$(MAKEFLAGS='' make -C "$build" --dry-run --old-file=Makefile \
    --what-if=libcorrections.a libengine.a | grep -c 'names\.sh .*/private-')" 1

# These numbers may only fall.
check cowsql_has_no_more_names "$(wc -l <"$engine/private-cowsql")" 61
check dqlite_has_no_more_names "$(wc -l <"$engine/private-dqlite")" 74
check uncorrected_has_no_more_names "$(wc -l <"$engine/private-uncorrected")" 5

# Ubuntu's packages have these flags. The last one of a command counts.
flag=$(MAKEFLAGS='' make -C "$build" --dry-run --old-file=Makefile \
    --what-if=src/engine/extensions/.dirstamp CFLAGS='-flto=auto -ffat-lto-objects' \
    src/engine/extensions/delta.o | grep -oE -e '-f(no-)?lto' | tail -n 1)
check corrections_are_machine_code "$flag" -fno-lto

printf '#!/bin/sh\n' >fits
printf '#!/bin/sh\necho "a snapshot is freed twice"\nexit 139\n' >crashes
chmod +x fits crashes

# Prints the exit code of check.sh, and whether there is a stamp.
try_engine() {
    code=0
    LBSTATE_ENGINE_CHECK=$1 sh "$engine/check.sh" stamp amd64 "$2" fits "$3" 2>message || code=$?
    echo "$code $([ -e stamp ] && echo stamp || echo none)"
}

check fitting_engine_passes "$(try_engine '' amd64 fits)" "0 stamp"
check other_engine_is_refused "$(try_engine '' amd64 crashes)" "1 none"
check refusal_says_why "$(grep -c -e 'freed twice' -e 'crashes has failed' message)" 2
check cross_build_runs_nothing "$(try_engine '' arm64 crashes)" "0 none"
check cross_build_names_the_tests "$(grep -c "wasn't tested.*: fits crashes" message)" 1
check cross_build_can_run_them "$(try_engine yes arm64 crashes)" "1 none"
check skipped_tests_stay_skipped "$(try_engine no amd64 crashes)" "0 stamp"
check typo_skips_nothing "$(try_engine off amd64 fits)" "1 none"

[ "$n_failed" -eq 0 ]
