#!/bin/bash
# generate-database --update writes new columns into the schema and its update.
set -eu
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

generator=${GENERATE:-$PWD/src/generate/generate-database}
case=$top/test/golden/right/added
cd "$work"
cp -R --no-preserve=mode "$case/input.h" "$case/released" .

update() {
    "$generator" --schema schema.sql --released released --previous 2 --update . input.h
}

# Its schema is made so. An update that exists already is kept, and further runs add nothing to it.
cp released/schema-2.sql schema.sql
printf -- '-- Earlier changes.' >update-3.sql
cat >expected <<'END'
-- Earlier changes.
ALTER TABLE kettles ADD COLUMN finish INTEGER NOT NULL DEFAULT 1;
ALTER TABLE kettles ADD COLUMN note TEXT;
ALTER TABLE kettles ADD COLUMN price REAL NOT NULL DEFAULT 0.0;
ALTER TABLE kettles ADD COLUMN labels TEXT NOT NULL DEFAULT '{}';
END
for run in first second third; do
    [[ $run != third ]] || cp released/schema-2.sql schema.sql
    exits 0 update
    diff -u "$case/schema.sql" schema.sql || fail "wrong schema after the $run run"
    diff -u expected update-3.sql || fail "wrong update after the $run run"
done

# The schema $1 must become $2.
sed -i -E '/schema=[23]/ { /note;/! d }' input.h
becomes() {
    printf '%b' "$1" >schema.sql
    exits 0 update
    diff -u <(printf '%b' "$2") schema.sql || fail "wrong place of the column"
}
becomes 'CREATE TABLE kettles (\n    a TEXT\n);\n' 'CREATE TABLE kettles (\n    a TEXT,\n    note TEXT\n);\n'
becomes 'CREATE TABLE kettles (\n    a TEXT -- b, c\n);' 'CREATE TABLE kettles (\n    a TEXT -- b, c\n,\n    note TEXT);'
becomes 'create table if not exists kettles (a CHECK (a IN (1, 2)), UNIQUE (a));' \
    'create table if not exists kettles (a CHECK (a IN (1, 2)),\n    note TEXT, UNIQUE (a));'
becomes 'CREATE TABLE old_kettles (a TEXT);\nCREATE TABLE kettles (a TEXT);' \
    'CREATE TABLE old_kettles (a TEXT);\nCREATE TABLE kettles (a TEXT,\n    note TEXT);'

# After an error nothing is written.
rm update-3.sql
# refuses SCHEMA, with the message that comes on stdin.
refuses() {
    echo "$1" >schema.sql
    exits 1 update
    said "input.h:.*$(cat)"
    [[ ! -e update-3.sql && $(<schema.sql) == "$1" ]] || fail "a file was written"
}
refuses 'CREATE TABLE pots (a TEXT);' <<'END'
error: `note` can't be added to `kettles`: no such table: kettles
END
refuses 'CREATE TABLE kettles (a TEXT); ALTER TABLE kettles ADD b TEXT;' <<'END'
error: `note` can't be added to `kettles`: the schema changes that table after its CREATE TABLE
END
sed -i 's/schema=3/schema=4/' input.h
exits 1 update
said 'the current version is 3'
sed -i 's/schema=4/schema=2/' input.h
refuses "$(<released/schema-2.sql)" <<'END'
error: version 2 is released, and can't get a column
END
said 'note: write .schema=3.'
