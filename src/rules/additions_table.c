/* What release 0.4.0 doesn't know. test/upgrade/next_additions.c has a row of each sort, and takes the
 * place of this file in tests. */
#include "rules/additions.h"

#include "rules/client_ports.h"
#include "rules/failover.h"

const struct addition additions[] = {
    {.name = CLIENT_PORTS_KEY},
    {.name = GATEWAY_FAILOVER_KEY, .off = "false"},
    {0},
};
