#include "traffic/sources/source_slots.h"

#include "traffic/kernel/rule_text.h"
#include "traffic/sources/port_ranges.h"

#include <assert.h>

static_assert(SOURCE_SLOTS == 240, "the rules have that number");

/* The ports are those of the chain from_listen. Each packet meets one rule, and so draws once. A slot
 * without an element leaves the connection to the rules for the source node. */
#define TO_SLOT(SLOT) " snat $ to ct original $ daddr . " SLOT " map @source_slots_$"
#define RANDOM_SLOT   TO_SLOT("numgen random mod 240")

/* The seed differs from that of the pickers, so that each backend sees all addresses. */
#define CLIENT_SLOT TO_SLOT("jhash $ saddr mod 240 seed 2 offset 240")

// clang-format off
#define RULES(TO)                                    \
    "    meta l4proto udp" TO UDP_UPPER_PORTS "\n"   \
    "    tcp sport < 512" TO TCP_PORTS "\n"          \
    "    tcp sport >= 512" TO "\n"

static const char family_rules[] =
    "chain from_pool_lower_$ {\n"
    "    meta l4proto udp" RANDOM_SLOT UDP_LOWER_PORTS "\n"
    "    meta l4proto udp" CLIENT_SLOT UDP_LOWER_PORTS "\n"
    "}\n"

    "chain from_pool_$ {\n"
    "    " UDP_LOWER_TURN " goto from_pool_lower_$\n"
    RULES(RANDOM_SLOT)
    RULES(CLIENT_SLOT)
    "}\n"

    "chain source_$ {\n"
    "    ct original $ daddr @source_pools_$ goto from_pool_$\n"
    "}\n"

    /* A packet without a flow would be routed back to the link. */
    "chain screen {\n"
    "    $ daddr @source_addresses_$ goto refuse\n"
    "}\n";
// clang-format on

void source_slots_write_rules(struct buffer *text)
{
    rule_text_expand(text, &rule_families[0], family_rules);
    rule_text_expand(text, &rule_families[1], family_rules);
}

static void add_slots(const struct service *service, struct elements *out)
{
    const struct service_source_pool *pool = &service->source_pool;

    for (uint32_t slot = 0; slot < SOURCE_SLOTS; slot++) {
        const uint32_t index = slot % (pool->n + 1U);
        const bool is_usual = (pool->used & 1U << index) == 0;

        if (!is_usual || service->source == SOURCE_LISTEN) {
            elements_add(out, &(struct element){
                                  .address = service->address,
                                  .set = SET_SOURCE_SLOTS,
                                  .slot = slot + (service->has_affinity ? SOURCE_SLOTS : 0),
                                  .target = is_usual ? service->address : pool->addresses[index]});
        }
    }
}

void source_slots_add_elements(const struct service *service, struct elements *out)
{
    const struct service_source_pool *pool = &service->source_pool;

    for (size_t i = 0; i < pool->n; i++) {
        if ((pool->held & 1U << i) != 0) {
            elements_add(
                out, &(struct element){.address = pool->addresses[i], .set = SET_SOURCE_ADDRESSES});
        }
    }
    if (pool->used != 0) {
        elements_add(out, &(struct element){.address = service->address, .set = SET_NODE_SOURCE});
        elements_add(out, &(struct element){.address = service->address, .set = SET_SOURCE_POOLS});
        add_slots(service, out);
    }
}

bool source_slots_lose_address(const struct service *before, const struct service *after)
{
    const struct service_source_pool *old = &before->source_pool;
    const struct service_source_pool *new = &after->source_pool;

    for (size_t i = 0; i < old->n; i++) {
        const struct ip *kept = service_find_source(after, &old->addresses[i]);

        if (kept == NULL || (new->is_elsewhere && !old->is_elsewhere) ||
            ((old->used & 1U << i) != 0 && (new->used & 1U << (kept - new->addresses)) == 0)) {
            return true;
        }
    }
    return false;
}
