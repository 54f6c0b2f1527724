#include "ctl/commands/hosts/host.h"

#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/mention.h"

#include <stdlib.h>
#include <string.h>

int host_parse(const struct ctl *ctl, struct in6_addr *ret_host, struct lbstate_error *error)
{
    const char *word = ctl->arguments->words[0];
    const size_t size = strlen(word);
    char *bare = xstrdup(word);
    const bool has_brackets = word[0] == '[' && word[size - 1] == ']' && strchr(word, ':') != NULL;
    bool is_address;

    if (has_brackets) {
        bare[size - 1] = '\0';
    }
    is_address = endpoint_parse_address(has_brackets ? bare + 1 : bare, ret_host);
    free(bare);
    return is_address
               ? LBSTATE_OK
               : client_fail(error, LBSTATE_INVALID,
                             "\"%s\" isn't an IP address without a port, such as 192.0.2.4 or "
                             "2001:db8::4",
                             word);
}

bool host_has_backend(const void *host, const struct lbstate_backend *backend)
{
    struct in6_addr address;

    return endpoint_parse_address(backend->target_address, &address) &&
           memcmp(&address, host, sizeof address) == 0;
}

static void add_use(struct buffer *uses, const struct inventory_entry *entry, const char *target,
                    const struct in6_addr *wanted)
{
    struct host_use use = {.entry = entry, .per_second = -1};

    if (endpoint_parse_address(target, &use.host) &&
        (wanted == NULL || memcmp(&use.host, wanted, sizeof *wanted) == 0) &&
        endpoint_parse_address(entry->address, &use.listen)) {
        buffer_append(uses, &use, sizeof use);
    }
}

static void add_entry(struct buffer *uses, const struct inventory_entry *entry,
                      const struct in6_addr *wanted)
{
    const struct lbstate_forward *forward = entry->forward;

    for (size_t i = 0; entry->lb != NULL && i < entry->lb->n_backends; i++) {
        add_use(uses, entry, entry->lb->backends[i].target_address, wanted);
    }
    if (forward == NULL) {
        return;
    }
    add_use(uses, entry, inventory_config(forward->config, forward->n_config, "target_address"),
            wanted);
    for (size_t i = 0; i < forward->n_ports; i++) {
        add_use(uses, entry, forward->ports[i].target_address, wanted);
    }
}

static int compare_addresses(const struct host_use *a, const struct host_use *b)
{
    int order = memcmp(&a->host, &b->host, sizeof a->host);

    return order != 0 ? order : memcmp(&a->listen, &b->listen, sizeof a->listen);
}

/* Several networks may have a listen address, but only one that is served. That one comes first. */
static int compare_with_served(const void *key, const void *item)
{
    const struct host_use *use = item;
    int order = compare_addresses(key, use);

    return order != 0 ? order : use->entry->network->is_served ? 0 : -1;
}

static int compare_uses(const void *first, const void *second)
{
    const struct host_use *a = first;
    const struct host_use *b = second;
    int order = compare_addresses(a, b);

    order = order != 0 ? order : b->entry->network->is_served - a->entry->network->is_served;
    return order != 0 ? order : (a->entry > b->entry) - (a->entry < b->entry);
}

struct host_uses host_find_uses(const struct inventory *inventory, const struct in6_addr *host)
{
    struct buffer found = {0};
    struct host_uses uses = {0};
    size_t size;

    for (size_t i = 0; i < inventory->n_entries; i++) {
        add_entry(&found, &inventory->entries[i], host);
    }
    xalloc_string(&found);
    uses.all = (void *)buffer_detach(&found, &size);
    qsort(uses.all, size / sizeof *uses.all, sizeof *uses.all, compare_uses);
    for (size_t i = 0; i < size / sizeof *uses.all; i++) {
        if (i == 0 || compare_uses(&uses.all[uses.n - 1], &uses.all[i]) != 0) {
            uses.all[uses.n++] = uses.all[i];
        }
    }
    return uses;
}

struct host_use *host_find_served(const struct host_uses *uses, const struct in6_addr *host,
                                  const struct in6_addr *listen)
{
    const struct host_use key = {.host = *host, .listen = *listen};

    return bsearch(&key, uses->all, uses->n, sizeof *uses->all, compare_with_served);
}

int host_refuse_unknown(const struct ctl *ctl, struct lbstate_error *error)
{
    const bool is_all = ctl->arguments->values[OPTION_ALL_PROJECTS] != NULL;

    return client_fail(error, LBSTATE_REFUSED,
                       "No backend %shas the address %s. To list the hosts, run `lbctl host list "
                       "--all-projects`",
                       is_all ? "" : "of this project ", ctl->arguments->words[0]);
}

int host_check_backends(const struct inventory *inventory, const struct in6_addr *host,
                        struct lbstate_error *error)
{
    const struct host_uses uses = host_find_uses(inventory, host);
    bool has_backend = false;

    for (size_t i = 0; i < uses.n; i++) {
        has_backend |= uses.all[i].entry->lb != NULL;
    }
    free(uses.all);
    if (!has_backend && uses.n > 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Only forwards lead to %s, and a forward can't be drained or disabled. "
                           "To list them, run `lbctl host list %s`",
                           inventory->ctl->arguments->words[0],
                           inventory->ctl->arguments->words[0]);
    }
    return has_backend ? LBSTATE_OK : host_refuse_unknown(inventory->ctl, error);
}

void host_warn_of_forwards(const struct inventory *inventory, const struct in6_addr *host)
{
    const struct host_uses uses = host_find_uses(inventory, host);
    struct mention forwards = {0};

    for (size_t i = 0; i < uses.n; i++) {
        if (uses.all[i].entry->forward != NULL && mention_add(&forwards)) {
            inventory_append_place(&forwards.text, uses.all[i].entry);
        }
    }
    free(uses.all);
    mention_warn(inventory->ctl, &forwards,
                 "A forward can't be drained, so the host still gets the clients of ",
                 ". To give them another target, run `lbctl forward edit`");
}
