#!/bin/bash
# Mistakes in the product's own SQL stop the build. Each is made in a copy of src/entity and the schema.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

generator=${GENERATE:-$PWD/src/generate/generate-database}
previous=$(sed -n 's/^#define SCHEMA_OF_PREVIOUS_RELEASE //p' "$top/src/store/schema.h")

copy() {
    rm -rf "$work/src"
    mkdir -p "$work/src/entity" "$work/made"
    cp "$top"/src/entity/*.{h,sql} "$top/src/entity/run-time-sql" "$top/src/schema/schema.sql" "$work/src/entity"
    rm -f "$work"/src/entity/*.{mapper,queries}.h
    mv "$work/src/entity/schema.sql" "$work/src"
    chmod -R u+w "$work/src"
}

generate() {
    "$generator" --schema "$work/src/schema.sql" --released "$top/src/schema/released" --previous "$previous" \
        --output-dir "$work/made" --report "$work/report" "$work"/src/entity/*.{h,sql}
}

copy
exits 0 generate
names=$(sed -n 's/^-- name: \([^ ]*\) :.*/\1/p' "$work"/src/entity/*.sql)
[[ $(wc -l <<<"$names") -gt 100 ]] || die "the named queries weren't found"
for name in $names; do
    grep -q "^$name  *[1-9][0-9]*  *[1-9][0-9]*  " "$work/report" || fail "the report lacks the steps of $name"
done

sed -i 's/WHERE fingerprint = :fingerprint/WHERE fingerprnt = :fingerprint/' "$work/src/entity/client_certificate.sql"
line=$(grep -n fingerprnt "$work/src/entity/client_certificate.sql" | cut -d : -f 1)
exits 1 generate
said "client_certificate.sql:$line:7: error: .client_certificate.get_rights.: no such column: fingerprnt"

# SQLite would take this for a string.
sed -i 's/fingerprnt/"&"/' "$work/src/entity/client_certificate.sql"
exits 1 generate
said 'no such column: "\?fingerprnt'

# With the wrong type for its first column, each query that declares columns is refused.
copy
sed -i -E '/^-- columns:/ { s/^(-- columns: [a-z_]+) (text|json)/\1 real/; s/^(-- columns: [a-z_]+) (integer|bool)/\1 real/ }' \
    "$work"/src/entity/*.sql
exits 1 generate
for name in $(awk '/^-- name: / { name = $3 } /^-- columns: / { print name }' "$work"/src/entity/*.sql | uniq); do
    said "of .$name. has the type [A-Z]*, but is declared as real"
done

copy
sed -i 's/^-- params: fingerprint text, now_s integer/-- params: fingerprint text, now_s text/' \
    "$work/src/entity/client_certificate.sql"
exits 1 generate
said 'parameter .now_s. is text, but column .client_certificates.expires_at. has the type INTEGER'

# A new member of a record must wait for a version of the schema, also where it has no column.
add_field() {
    copy
    sed -i "/$1/a $2" "$work/src/entity/network_frontend.h"
    exits 1 generate
}
add_field '^    bool backup;' 'const char *rack; //db: since=2.0'
said 'has 8 fields without .schema=., but was released with 7'
add_field '^    int64_t weight;' "const char *rack; //db: schema=$((previous + 1))"
said '.rack. comes before the older field .state.'

indexes=$(sed -n 's/^CREATE INDEX \([a-z_]*\) .*/\1/p' "$top/src/schema/schema.sql")
[[ $(wc -l <<<"$indexes") -gt 10 ]] || die "the indexes weren't found"
for index in $indexes; do
    copy
    echo "DROP INDEX $index;" >>"$work/src/schema.sql"
    ! generate 2>"$work/out" || fail "the build doesn't miss the index $index"
done

exits 0 sh "$top/src/entity/check_sql.sh" "$top/src"
mkdir "$work/src/records" "$work/src/store"
echo '    rv = db_query(tx, &mine, NULL, arena, &rows, error);' | tee "$work/src/store/dump.c" >"$work/src/records/new.c"
exits 1 sh "$top/src/entity/check_sql.sh" "$work/src"
said 'records/new.c:1: error: SQL that the build does not check'
! grep -q dump.c "$work/out" || fail "a listed file is refused"
