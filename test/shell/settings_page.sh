#!/bin/bash
# The guide to the migration ends with the converter's table of settings.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

src/describe/describe settings >"$work/table.md" || die "src/describe/describe fails"
sed -n '/^| keepalived | HAProxy |/,$p' "$top/doc/how-to/migrate.md" | diff -u - "$work/table.md" ||
    fail "doc/how-to/migrate.md is stale. Run \`make update-settings\` in the build folder, and commit it"
