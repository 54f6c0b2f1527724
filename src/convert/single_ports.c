#include "convert/single_ports.h"

#include "convert/verdict.h"

#include <stdlib.h>
#include <string.h>

/* The first pool that has some hosts, or some names. */
struct first_user {
    const struct vip_entry *vip;
    const struct server_pool *pool;
};

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Frontends with the same backend section have pools of their own, but the same servers. */
static const void *identify(const struct server_pool *pool)
{
    return &pool->servers->origin->children;
}

/* Returns the first user in SCOPE of POOL's names if BY_NAME, or else of its hosts; that may be POOL. */
static const struct first_user *find_first(struct conversion *c, const void *scope, bool by_name,
                                           const struct vip_entry *vip,
                                           const struct server_pool *pool)
{
    const char **texts = conversion_alloc(c, pool->n_servers * sizeof *texts);
    struct buffer buffer = {0};
    struct first_user *first;
    const char *key;
    size_t n = 0;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        texts[n++] = by_name && s->name != NULL ? s->name : s->addresses;
    }
    qsort(texts, n, sizeof *texts, compare_texts);
    buffer_append_string(&buffer, by_name ? "single names" : "single hosts");
    for (size_t i = 0; i < n; i++) {
        buffer_printf(&buffer, " %s", texts[i]);
    }
    key = conversion_take(c, &buffer);
    first = conversion_get(c, scope, key);
    if (first == NULL) {
        first = conversion_alloc(c, sizeof *first);
        *first = (struct first_user){vip, pool};
        conversion_put(c, scope, key, first);
    }
    return first;
}

/* Returns the server that gets the clients while all checks pass. */
static const char *find_primary(const struct server_pool *pool)
{
    const struct real_server *backup = NULL;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        if (s->is_disabled || s->weight == 0) {
            continue;
        }
        if (!s->is_backup) {
            return s->addresses;
        }
        backup = backup != NULL ? backup : s;
    }
    return (backup != NULL ? backup : pool->servers)->addresses;
}

static void judge_shared_hosts(struct conversion *c, const struct vip_entry *vip,
                               const struct server_pool *pool)
{
    const struct server_pool *first = find_first(c, vip, false, vip, pool)->pool;

    if (identify(first) == identify(pool)) {
        return;
    }
    if (strcmp(find_primary(first), find_primary(pool)) != 0) {
        verdict_unsafe(c, pool->origin, LOSS_BALANCE,
                       "Another port of its VIP has the same servers, but another first one. "
                       "lbstate sends both ports to one server. Give each port its own VIP.");
    } else {
        verdict_give(c, pool->origin, CONVERT_LOST,
                     "Another port of its VIP has the same servers. If one port fails over, the "
                     "other follows. To prevent that, give each port its own VIP.");
    }
}

const char *single_ports_keep_apart(struct conversion *c, const struct vip_entry *vip,
                                    const struct server_pool *pool)
{
    const struct first_user *first;
    char *suffix;

    if (!server_pool_is_single(pool) || pool->n_servers < 2) {
        return "";
    }
    if (string_map_get(&pool->config, "healthcheck.role") == NULL) {
        judge_shared_hosts(c, vip, pool);
    }
    /* The same servers get the same names behind each VIP, because those VIPs must choose together. */
    suffix = conversion_get(c, identify(pool), "suffix");
    if (suffix == NULL) {
        first =
            find_first(c, vip->tie != NULL ? vip_entry_first_tied(vip->tie) : vip, true, vip, pool);
        suffix = first->vip == vip ? conversion_printf(c, "%s", "")
                                   : conversion_printf(c, "-for-%s", vip->text);
        conversion_put(c, identify(pool), "suffix", suffix);
    }
    return suffix;
}
