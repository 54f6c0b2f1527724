#include "traffic/dataplane/ruleset/service_elements.h"

#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/dataplane/nat/connection_events.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/nat/reconnects.h"
#include "traffic/dataplane/nat/timeouts.h"

static void add_unwatched(const struct service *service, struct elements *out)
{
    elements_add(out, &(struct element){.address = service->address, .set = SET_UNWATCHED});
    if (service->is_direct) {
        elements_add(out,
                     &(struct element){.address = service->address, .set = SET_DIRECT_UNWATCHED});
    }
}

void service_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    elements_clear(out);
    if (plan == NULL) {
        return;
    }
    nat_add_elements(plan, is_held, out);
    affinity_rules_add_elements(plan, out);
    connection_events_add_elements(plan, out);
    timeouts_add_elements(plan->service, out);
    if (!plan->service->is_floating) {
        reconnects_add_elements(plan, out);
    }
    if (plan->service->is_direct) {
        direct_add_elements(plan, is_held, out);
    }
    if (plan->is_unwatched) {
        add_unwatched(plan->service, out);
    }
    elements_sort(out);
}

void service_hold_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    elements_clear(out);
    nat_add_hold_elements(plan, is_held, out);
    if (plan->service->is_direct) {
        direct_add_hold_elements(plan, is_held, out);
    }
    elements_sort(out);
}
