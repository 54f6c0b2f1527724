/* What release 0.6.0 doesn't know. A row needs a schema that this release lacks (src/schema/README.md).
 * test/upgrade/next_additions.c has a row of each sort, and takes the place of this file in tests. */
#include "rules/keys/additions.h"

#include "rules/keys/port_reuse.h"

const struct addition additions[] = {
    {PORT_REUSE_KEY, .off = "false"},
    {0},
};
