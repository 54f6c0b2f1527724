#include "test/simulation/failover/exports.h"

#include "traffic/net/export_interface.h"

#include <assert.h>
#include <errno.h>
#include <sys/param.h>

struct offer {
    struct exported_address shown;
    uint64_t until_ms;
};

#define OFFERS_MAX (2 * ADDRESSES_MAX) /* An address may be on both bridges. */

static struct bridges {
    bool exist;
    bool are_blocked;
    struct offer offers[OFFERS_MAX];
} bridges[NODES_MAX];

static struct bridges *own(void)
{
    return &bridges[running->node->index];
}

void exports_delete_bridges(const struct node *node)
{
    bridges[node->index] = (struct bridges){.are_blocked = bridges[node->index].are_blocked};
}

void exports_block(const struct node *node, bool is_blocked)
{
    bridges[node->index].are_blocked = is_blocked;
    if (is_blocked) {
        exports_delete_bridges(node);
    }
}

bool exports_are_blocked(const struct node *node)
{
    return bridges[node->index].are_blocked;
}

enum offer_rank exports_get_rank(const struct node *node, const struct address *address)
{
    const struct offer *offers = bridges[node->index].offers;
    enum offer_rank rank = OFFER_NONE;

    for (const struct offer *i = offers; i < offers + 2 * world.n_addresses; i++) {
        if (world.now_ms < i->until_ms && ip_subnet_contains(&i->shown.subnet, &address->ip)) {
            rank = MAX(rank, i->shown.rank);
        }
    }
    return rank;
}

static struct offer *find(const struct exported_address *shown)
{
    const struct address *address = world_find_address(&shown->subnet.address);

    assert(address != NULL && shown->rank != OFFER_NONE);
    return &own()->offers[2 * address->index + (shown->rank == OFFER_PREFERRED)];
}

#pragma GCC diagnostic ignored "-Wunused-parameter"

int export_interface_adopt(struct export_interface *exports, struct buffer *all)
{
    for (const struct offer *i = own()->offers; i < own()->offers + OFFERS_MAX; i++) {
        if (world.now_ms < i->until_ms) {
            buffer_append(all, &i->shown, sizeof i->shown);
        }
    }
    return 0;
}

int export_interface_repair(struct export_interface *exports, struct error *error)
{
    own()->exist = !own()->are_blocked;
    return own()->exist ? ERROR_NONE
                        : error_set(error, ERROR_CONFLICT, "The interface lbstate1 is no bridge");
}

/* A killed daemon only frees its memory, so it changes nothing here and below. */
int export_interface_remove(struct export_interface *exports, struct error *error)
{
    if (running->runs) {
        exports_delete_bridges(running->node);
    }
    return ERROR_NONE;
}

int export_interface_put(struct export_interface *exports, const struct exported_address *shown,
                         unsigned lifetime_s)
{
    if (!own()->exist) {
        return ENODEV;
    }
    if (running->runs) {
        *find(shown) = (struct offer){*shown, world.now_ms + lifetime_s * UINT64_C(1000)};
    }
    return 0;
}

void export_interface_take(struct export_interface *exports, const struct exported_address *shown)
{
    find(shown)->until_ms = 0;
}

bool export_interface_disown(struct export_interface *exports, const struct exported_address *shown)
{
    return true;
}

void export_interface_close(struct export_interface *exports)
{
}
