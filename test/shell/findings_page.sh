#!/bin/bash
# The reference of the codes is what their table says. links.py follows its links to their pages.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

src/describe/describe findings >"$work/problems.md" || die "src/describe/describe fails"
diff -u "$top/doc/reference/problems.md" "$work/problems.md" ||
    fail "doc/reference/problems.md is stale. Run \`make update-findings\` in the build folder, and commit it"
