#include "traffic/dataplane/nat/source_slots.h"

static void add_slots(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    const struct service_source_pool *pool = &service->source_pool;

    for (uint32_t slot = 0; slot < SOURCE_SLOTS; slot++) {
        const uint32_t index = slot % (pool->n + 1U);
        const bool is_usual = (plan->node.source_pool.used & 1U << index) == 0;

        if (!is_usual || service->source == SOURCE_LISTEN) {
            elements_add(out, &(struct element){
                                  .address = service->address,
                                  .set = SET_SOURCE_SLOTS,
                                  .slot = slot + (service->has_affinity ? SOURCE_SLOTS : 0),
                                  .target = is_usual ? service->address : pool->addresses[index]});
        }
    }
}

void source_slots_add_elements(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    const struct service_source_pool *pool = &service->source_pool;

    for (size_t i = 0; i < pool->n; i++) {
        if ((plan->node.source_pool.held & 1U << i) != 0) {
            elements_add(
                out, &(struct element){.address = pool->addresses[i], .set = SET_SOURCE_ADDRESSES});
        }
    }
    if (plan->node.source_pool.used != 0) {
        elements_add(out, &(struct element){.address = service->address, .set = SET_NODE_SOURCE});
        elements_add(out, &(struct element){.address = service->address, .set = SET_SOURCE_POOLS});
        add_slots(plan, out);
    }
}

bool source_slots_lose_address(const struct plan *before, const struct plan *after)
{
    const struct source_pool_use old = before->node.source_pool;
    const struct source_pool_use new = after->node.source_pool;

    for (size_t i = 0; i < before->service->source_pool.n; i++) {
        const struct ip *kept =
            service_find_source(after->service, &before->service->source_pool.addresses[i]);

        if (kept == NULL || (new.is_elsewhere && !old.is_elsewhere) ||
            ((old.used & 1U << i) != 0 &&
             (new.used & 1U << (kept - after->service->source_pool.addresses)) == 0)) {
            return true;
        }
    }
    return false;
}
