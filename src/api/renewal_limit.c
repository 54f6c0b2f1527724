#include "api/renewal_limit.h"

#include "api/api.h"

#include <string.h>

#define SECOND_US UINT64_C(1000000)

struct count {
    struct hash_entry in_table;
    size_t n;
};

void renewal_limit_close(struct renewal_limit *limit)
{
    hash_table_close(&limit->counts);
    arena_close(&limit->arena);
}

/* NULL: out of memory. */
static struct count *get_count(struct renewal_limit *limit, const char *client)
{
    const size_t size = strlen(client);
    struct count *count =
        hash_table_object(hash_table_find(&limit->counts, client, size), struct count, in_table);
    const char *key;

    if (count != NULL) {
        return count;
    }
    count = arena_calloc(&limit->arena, 1, sizeof *count);
    key = arena_strdup(&limit->arena, client);
    if (count == NULL || key == NULL) {
        return NULL;
    }
    hash_table_add(&limit->counts, &count->in_table, key, size);
    return count;
}

int renewal_limit_admit(const struct api_call *call, size_t n, struct error *error)
{
    struct renewal_limit *limit = &call->api->renewals;
    const bool is_restricted = rights_are_restricted(call->rights);
    const size_t max = is_restricted ? RENEWALS_OF_CERTIFICATE_MAX : RENEWALS_OF_ADMINISTRATORS_MAX;
    struct count *count;

    if (n == 0 || call->http->peer.kind == HTTP_PEER_MEMBER) {
        return ERROR_NONE;
    }
    if (call->http->received_us >= limit->started_us + SECOND_US) {
        renewal_limit_close(limit);
        limit->started_us = call->http->received_us;
    }
    count = get_count(limit, is_restricted ? call->fingerprint : "");
    if (count == NULL) {
        return error_no_memory(error);
    }
    if (count->n + n > max) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "More than %zu leases were renewed in a second: renew less often, or "
                         "raise the ttl",
                         max);
    }
    count->n += n;
    return ERROR_NONE;
}
