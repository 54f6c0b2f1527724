#!/bin/bash
# The reference of the keys is what their declarations say.
set -u
# shellcheck source=test/lib/test.bash
. "$(dirname "$0")/../lib/test.bash"

src/describe/describe page >"$work/keys.md" || die "src/describe/describe fails"
diff -u "$top/doc/reference/keys.md" "$work/keys.md" ||
    fail "doc/reference/keys.md is stale. Run \`make update-keys\` in the build folder, and commit it"
