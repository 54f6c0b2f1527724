/* lbctl network list-allocations. */
#include "client/call.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"

#include <string.h>

static void write_used_by(struct buffer *out, const json_t *allocation)
{
    buffer_append_string(out, member_text(allocation, "used_by"));
}

static void write_address(struct buffer *out, const json_t *allocation)
{
    buffer_append_string(out, member_text(allocation, "addresses"));
}

static void write_type(struct buffer *out, const json_t *allocation)
{
    buffer_append_string(out, member_text(allocation, "type"));
}

static void write_nat(struct buffer *out, const json_t *allocation)
{
    buffer_append_string(out, member_flag(allocation, "nat") ? "YES" : "NO");
}

static void write_hwaddr(struct buffer *out, const json_t *allocation)
{
    buffer_append_string(out, member_text(allocation, "hwaddr"));
}

static const struct list_column columns[] = {
    {'u', "USED BY", write_used_by},
    {'a', "ADDRESS", write_address},
    {'N', "NETWORK", list_write_network},
    {'t', "TYPE", write_type},
    {'n', "NAT", write_nat},
    {'m', "MAC ADDRESS", write_hwaddr},
    {'\0', NULL, NULL},
};

int verb_network_list_allocations(struct ctl *ctl, struct lbstate_error *error)
{
    const char *path = ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL
                           ? "/1.0/network-allocations?all-projects=true"
                           : "/1.0/network-allocations";

    return list_show(ctl, path, columns, "ua(N)t(n)((m))", error);
}
