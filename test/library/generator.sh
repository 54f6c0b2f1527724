#!/bin/bash
# The installed generator and its runtime: contrib/inventory, outside the tree, as its README says.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"
need_tool clang

MAKEFLAGS='' make -s DESTDIR="$work/root" install-binPROGRAMS install-libLIBRARIES install-pkgconfigDATA \
    install-man1 install-dist_inventoryDATA install-runtime_{base,db,mapper,sqlite}HEADERS \
    >"$work/make.log" 2>&1 || die "the generator can't be installed"
[[ -n $(find "$work/root" -name generate-database.1) ]] || fail "the manual page is missing"
# The files are used where they lie, and the system's libraries too.
description=$(find "$work/root" -name lbstate-mapper.pc)
sed -i -E "s,^(prefix|bindir|libdir|includedir)=/,\\1=$work/root/," "$description"
export PKG_CONFIG_PATH=${description%/*} MAKEFLAGS=
# The compiler and the flags that this build links with, which may have a sanitizer.
compiler=$(sed -n 's/^\(CC\|LDFLAGS\|LBSTATE_LDFLAGS\) = //p' Makefile | xargs)
strict='-std=c11 -Wall -Wextra -Wconversion -Wshadow -Werror'

headers=$(find "$work/root" -type d -name lbstate-mapper)
for header in "$headers"/*/*.h; do
    # shellcheck disable=SC2086 # Words.
    clang -fsyntax-only $strict -include "$header" -I"$headers" -x c /dev/null || fail "$header doesn't compile alone"
done

build() {
    make CC="$compiler" CFLAGS="$strict" "$@"
}

cp -R "$(find "$work/root" -type d -name inventory)" "$work/inventory"
cd "$work/inventory" || die "the example isn't installed"
exits 0 build
exits 0 ./inventory parts.db put bolt A1 40
exits 0 ./inventory parts.db put washer B2 30
exits 0 ./inventory parts.db put washer B2 3
exits 0 ./inventory parts.db put "o'ring" C3 7
exits 0 ./inventory parts.db get bolt
said '^bolt: 40 on shelf A1$'
[[ $(./inventory parts.db scarce 10) == $'washer: 3\no\'ring: 7' ]] || fail "wrong scarce parts"
[[ -z $(./inventory parts.db scarce 0) ]] || fail "parts without any stock"
exits 1 ./inventory parts.db get nut
said '^Part not found$'

# A new column, and a program that serves the file of the old one.
mkdir released
cp schema.sql released/schema-1.sql
sed -i 's|^    int64_t stock;|&\n    int64_t price; //db: schema=2|' part.h
generator=$(pkg-config --variable=generator lbstate-mapper)
generator+=' --released released --previous 1'
# shellcheck disable=SC2086 # Words.
exits 0 $generator --schema schema.sql --update . part.h part.sql
[[ $(<update-2.sql) == 'ALTER TABLE parts ADD COLUMN price INTEGER NOT NULL DEFAULT 0;' ]] ||
    fail "wrong update: $(<update-2.sql)"
exits 0 build GENERATOR="$generator"
exits 1 ./inventory parts.db get bolt
said 'no such column: parts.price'
sed -i -e 's/DB_SCHEMA_NEWEST/1/' -e 's/.shelf = words\[1\]/&, .price = words[1][0] == 0x24/' main.c
exits 0 build GENERATOR="$generator"
exits 0 ./inventory parts.db put nut A2 5
exits 0 ./inventory parts.db get nut
said '^nut: 5 on shelf A2$'
exits 1 ./inventory parts.db put nut '$' 5
said '^Part: price needs version 2 of the schema, but the database has 1$'

sed -i '/CREATE INDEX/d' schema.sql
exits 2 build GENERATOR="$generator"
said 'part.sql:.*error: .part.scarce.'
