/* What release 0.4.0 doesn't know. test/upgrade/next_additions.c has a row of each sort, and takes the
 * place of this file in tests. */
#include "rules/keys/balance_config.h"
#include "rules/keys/additions.h"

#include "rules/keys/client_ports.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/source_pool.h"
#include "rules/traffic/failover.h"

#include <string.h>

/* An old lbtrafficd would ignore the key. */
static bool has_value(const struct addition_setting *setting)
{
    return setting->value[0] != '\0';
}

static bool is_not_random(const struct addition_setting *setting)
{
    return has_value(setting) && strcmp(setting->value, "random") != 0;
}

const struct addition additions[] = {
    {.name = CLIENT_PORTS_KEY},
    {.name = SOURCE_POOL_KEY, .misleads = has_value},
    {.name = GATEWAY_FAILOVER_KEY, .off = "false"},
    {.name = IDLE_TIMEOUT_KEY, .misleads = has_value, .off = IDLE_TIMEOUT_OFF},
    {.name = BALANCE_KEY, .misleads = is_not_random},
    {.name = SLOW_START_KEY, .misleads = has_value},
    {.name = AFFINITY_TIMEOUT_KEY, .misleads = has_value},
    {0},
};
