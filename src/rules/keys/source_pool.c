#include "rules/keys/source_pool.h"

#include "rules/cause.h"
#include "rules/keys/mode.h"
#include "rules/keys/source.h"
#include "rules/text.h"

/* Returns why ADDRESS can't join POOL, as the end of a sentence, or NULL. */
static const char *find_fault(const struct source_pool *pool, const struct ip *address,
                              const struct ip *listen)
{
    if (listen != NULL && address->family != listen->family) {
        return "has another family than the listen address";
    }
    if (listen != NULL && ip_compare(address, listen) == 0) {
        return "is the listen address";
    }
    return source_pool_has(pool, address) ? "is named twice" : ip_host_fault(address);
}

static int add(struct source_pool *pool, const char *text, const struct ip *listen,
               struct error *error)
{
    size_t at = pool->n;
    struct ip address;
    const char *fault =
        ip_parse(text, &address) ? find_fault(pool, &address, listen) : "is no single IP address";

    if (fault != NULL) {
        return error_set(error, ERROR_INVALID, "%s in " SOURCE_POOL_KEY " %s", TEXT_QUOTED(text),
                         fault);
    }
    if (pool->n == SOURCE_POOL_MAX) {
        return error_set(error, ERROR_INVALID, SOURCE_POOL_KEY " can have at most %d addresses",
                         SOURCE_POOL_MAX);
    }
    for (; at > 0 && ip_compare(&address, &pool->addresses[at - 1]) < 0; at--) {
        pool->addresses[at] = pool->addresses[at - 1];
    }
    pool->addresses[at] = address;
    pool->n++;
    return ERROR_NONE;
}

int source_pool_parse(const char *value, const struct ip *listen, struct source_pool *ret_pool,
                      struct error *error)
{
    struct source_pool pool = {.n = 0};
    struct text_list list;
    const char *element;
    int rv = ERROR_NONE;

    if (value[0] == '\0') {
        ret_pool->n = 0;
        return ERROR_NONE;
    }
    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (element = text_list_next(&list)) != NULL) {
        rv = add(&pool, element, listen, error);
    }
    text_list_close(&list);
    if (rv == ERROR_NONE) {
        *ret_pool = pool;
    }
    return rv;
}

bool source_pool_has(const struct source_pool *pool, const struct ip *address)
{
    for (size_t i = 0; i < pool->n; i++) {
        if (ip_compare(&pool->addresses[i], address) == 0) {
            return true;
        }
    }
    return false;
}

static int check_translation(const struct string_map *config, struct error *error)
{
    const struct source_keys keys =
        source_read(string_map_get_or_empty(config, SOURCE_KEY),
                    string_map_get_or_empty(config, SOURCE_PRESERVE_KEY));
    const bool is_direct = mode_is_direct(string_map_get_or_empty(config, MODE_KEY));

    if (!is_direct && keys.source != SOURCE_CLIENT) {
        return ERROR_NONE;
    }
    return error_set(error, ERROR_INVALID,
                     "With %s, backends see the client's address. Unset " SOURCE_POOL_KEY,
                     is_direct ? MODE_KEY "=direct" : SOURCE_KEY "=client");
}

int source_pool_check(const struct string_map *config, const struct ip *listen, struct error *error)
{
    struct source_pool pool = {.n = 0};
    int rv =
        source_pool_parse(string_map_get_or_empty(config, SOURCE_POOL_KEY), listen, &pool, error);

    if (rv == ERROR_NONE && pool.n > 0) {
        rv = check_translation(config, error);
    }
    return cause_config(rv, SOURCE_POOL_KEY, error);
}
