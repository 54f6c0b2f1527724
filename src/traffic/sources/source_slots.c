#include "traffic/sources/source_slots.h"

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
