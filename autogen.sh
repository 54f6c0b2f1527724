#!/bin/sh
# Makes configure and Makefile.in from configure.ac and Makefile.am. First it makes sources.mk, which
# lists the files of the folders, so that nobody has to. After you added a file, run it again.
set -eu
cd "$(dirname "$0")"

# Prints NAME = FILE...
#   list NAME FILE...
list() {
    printf '%s =' "$1"
    shift
    printf ' \\\n\t%s' "$@"
    echo
}

# Prints those tests among $@ that no local.mk of their folders names. One that it names isn't
# always run.
unnamed() {
    for test in "$@"; do
        folder=${test#test/}
        grep -qsE "${test%.c}( |\$)" "${test%/*}/local.mk" "test/${folder%%/*}/local.mk" ||
            echo "${test%.c}"
    done
}

LC_ALL=C
export LC_ALL
{
    echo '# Made by autogen.sh: the files of each folder.'
    for folder in api cluster convert ctl daemon db generate http mapper node records rules status store \
        traffic tunnel; do
        list "${folder}_sources" $(find src/$folder -name '*.[ch]' | sort)
    done
    list source_readmes $(find src -name README.md | sort)
    list base_sources $(ls src/base/*.[ch] | grep -v /llhttp_)
    list client_sources $(ls src/client/*.[ch] | grep -v '\.mapper\.c$')
    headers=$(ls src/entity/*.h | grep -vE '\.(mapper|queries)\.h$')
    list entity_headers $headers
    list entity_queries src/entity/*.sql
    for ending in c h; do
        list "entity_generated_$ending" $(echo "$headers" | sed "s/h\$/mapper.$ending/") \
            $(ls src/entity/*.sql | sed "s/sql\$/queries.$ending/")
    done
    list schema_files src/schema/checksums src/schema/released/*.sql src/schema/schema.sql \
        src/schema/update-*.sql
    list nft_files src/traffic/dataplane/*/*.nft
    list failover_sources test/simulation/failover/*.[ch]
    list unit_tests $(unnamed $(find test/unit -name 'test_*.c' | sort))
    for test in $(find test/unit/traffic -name 'test_*.c' | sed 's/\.c$//; s,/,_,g' | sort); do
        grep -q "^${test}_LDADD" test/unit/local.mk || echo "${test}_LDADD = \$(traffic_test_libraries)"
        echo "\$(${test}_OBJECTS): \$(client_header)"
    done
    list integration_tests $(unnamed test/integration/test_*.c)
    list promise_patches test/promises/*.patch
    list shell_files $(find test -name '*.sh' -o -name '*.bash' | sort)
    list shell_tests $(unnamed $(find test -name '*.sh' -perm -u+x | sort))
    list python_files $(find test -name '*.py' | sort)
    # Those of test/machines need the packages, which make doesn't build.
    list python_tests $(unnamed \
        $(grep -rl --include='*.py' --exclude-dir=machines '^def test_' test | sort))
} >sources.mk

mkdir -p build-aux
exec autoreconf --force --install --warnings=all "$@"
