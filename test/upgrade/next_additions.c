/* The additions of lbstated-next and lbtrafficd-next, in place of src/rules/keys/additions_table.c. They
 * take released keys and fields for new ones, because those work in the rest of the programs. */
#include "rules/keys/additions.h"

#include "rules/keys/config_key.h"
#include "rules/keys/mode.h"
#include "rules/traffic/failover.h"

#include <string.h>

static bool always(const struct addition_setting *setting)
{
    (void)setting;
    return true;
}

static bool is_long_failover(const char *value)
{
    int64_t ms;

    return config_parse_int(value, &ms) && ms > FAILOVER_SILENT_MS;
}

static bool has_next_description(enum record_kind kind, const struct network_frontend *record)
{
    return kind == RECORD_FORWARD && record->description != NULL &&
           strcmp(record->description, "next") == 0;
}

const struct addition additions[] = {
    {FAILOVER_KEY, .is_new_value = is_long_failover, .misleads = always},
    {.name = WITHDRAW_KEY},
    {"healthcheck.second_try", .off = "false"},
    {"description", .is_used = has_next_description},
    {0},
};
