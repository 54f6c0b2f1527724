#include "convert/single_target_ports.h"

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

/* Returns a text of POOL's names if BY_NAME, or else of its hosts. Their order doesn't count. */
static const char *describe(struct conversion *c, const struct server_pool *pool, bool by_name)
{
    const char **texts = conversion_alloc(c, pool->n_servers * sizeof *texts);
    struct buffer buffer = {0};
    size_t n = 0;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        texts[n++] = by_name && s->name != NULL ? s->name : s->addresses;
    }
    qsort(texts, n, sizeof *texts, compare_texts);
    buffer_append_string(&buffer, by_name ? "single names" : "single hosts");
    for (size_t i = 0; i < n; i++) {
        buffer_printf(&buffer, " %s", texts[i]);
    }
    return conversion_take(c, &buffer);
}

/* Returns the first user in SCOPE of POOL's names if BY_NAME, or else of its hosts; that may be POOL. */
static const struct first_user *find_first(struct conversion *c, const void *scope, bool by_name,
                                           const struct vip_entry *vip,
                                           const struct server_pool *pool)
{
    const char *key = describe(c, pool, by_name);
    struct first_user *first = conversion_get(c, scope, key);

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

/* Returns a suffix that no other servers with POOL's names have in GROUP. Ports of one VIP that have the
 * same hosts need none, because they share a server under any names. */
static char *make_suffix(struct conversion *c, const struct vip_entry *group,
                         const struct vip_entry *vip, const struct server_pool *pool)
{
    const struct first_user *first = find_first(c, group, true, vip, pool);
    char *suffix = conversion_printf(c, "-for-%s", vip->text);

    if (first->vip == vip &&
        strcmp(describe(c, first->pool, false), describe(c, pool, false)) == 0) {
        return conversion_printf(c, "%s", "");
    }
    for (unsigned n = 2; conversion_get(c, first, suffix) != NULL; n++) {
        suffix = conversion_printf(c, "-for-%s-%u", vip->text, n);
    }
    conversion_put(c, first, suffix, suffix);
    return suffix;
}

const char *single_target_ports_keep_apart(struct conversion *c, const struct vip_entry *vip,
                                           const struct server_pool *pool)
{
    const struct vip_entry *group = vip->tie != NULL ? vip_entry_first_tied(vip->tie) : vip;
    const char *key;
    char *suffix;

    if (!server_pool_is_single(pool) || pool->n_servers < 2) {
        return "";
    }
    if (string_map_get(&pool->config, "healthcheck.role") == NULL) {
        judge_shared_hosts(c, vip, pool);
    }
    /* The same servers get the same names behind tied VIPs, because those must choose together. */
    key = conversion_printf(c, "suffix in %s", group->text);
    suffix = conversion_get(c, identify(pool), key);
    if (suffix == NULL) {
        suffix = make_suffix(c, group, vip, pool);
        conversion_put(c, identify(pool), key, suffix);
    }
    return suffix;
}
