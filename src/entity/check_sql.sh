#!/bin/sh
# Fails if a C file runs SQL, or reads a row by position, and run-time-sql doesn't list it.
#
#   check_sql.sh SRC     SRC: the folder src/
set -eu

cd "$1"
calls='db_(query|query_each|exec[a-z_]*|conn_(query|exec)_sql|copy_(each|define))|schema_run'
pattern="(^|[^a-z_])(($calls|sqlite3_(exec|prepare[a-z0-9_]*))\\(|struct db_(stmt|rows) )"

# Comments may name those functions.
grep -rnE --include='*.[ch]' --exclude='*.mapper.[ch]' --exclude='*.queries.[ch]' "$pattern" -- * |
    grep -vE '^[^:]*:[0-9]*: */?\* ' |
    awk -F : -v src="$1" '
        NR == FNR {
            listed[$0] = 1
            next
        }
        !($1 in listed) && !(substr($1, 1, index($1, "/")) in listed) {
            printf "%s/%s:%d: error: SQL that the build does not check\n", src, $1, $2
            printf "%s/%s:%d: note: write a named query in src/entity (%s), or list the file in %s\n",
                src, $1, $2, "doc/development/named-queries.md", "src/entity/run-time-sql"
            failed = 1
        }
        END { exit failed }' entity/run-time-sql - >&2
