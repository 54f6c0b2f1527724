#include "traffic/dataplane/direct/direct.h"

#include "base/fnv.h"
#include "base/xalloc.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/model/balance/slots.h"
#include "traffic/model/plan/diversion.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum level { LEVEL_FIRST = 1, LEVEL_SPARE };

struct host {
    uint32_t id;
    const struct target *target;
};

/* The id's low 4 bits are 0, because the id stays in the priority of a forwarded packet. With other
 * bits, the outgoing interface would put the packet into another queue than its default. */
uint32_t direct_target_id(const struct ip *address)
{
    size_t n_high = address->family == 4 ? 1 : 13;
    const uint8_t *low = address->bytes + n_high;
    uint32_t sum = fnv_fold(fnv_add(FNV_START, address->bytes, n_high)) % (14U << 24);

    return (1 + sum + ((uint32_t)low[0] << 16 | (uint32_t)low[1] << 8 | low[2])) << 4;
}

static uint32_t rotate(uint32_t x, unsigned n)
{
    return x << n | x >> (32 - n);
}

/* Computes what nft's `jhash` does for an IPv6 address: Bob Jenkins's lookup3, with the seed 1. */
static uint32_t hash_address(const uint8_t bytes[16])
{
    static const unsigned mixing[] = {4, 6, 8, 16, 19, 4};
    static const unsigned ending[] = {14, 11, 25, 16, 4, 14, 24};
    uint32_t v[3];

    memcpy(v, bytes, sizeof v);
    for (size_t i = 0; i < 3; i++) {
        v[i] += 0xdeadbeefU + 16 + 1;
    }
    for (size_t i = 0; i < sizeof mixing / sizeof mixing[0]; i++) {
        uint32_t *before = &v[(i + 2) % 3];

        v[i % 3] = (v[i % 3] - *before) ^ rotate(*before, mixing[i]);
        *before += v[(i + 1) % 3];
    }
    for (unsigned i = 0; i < 4; i++) {
        v[0] += (uint32_t)bytes[12 + i] << 8 * i;
    }
    for (size_t i = 0; i < sizeof ending / sizeof ending[0]; i++) {
        uint32_t before = v[(i + 1) % 3];

        v[(i + 2) % 3] = (v[(i + 2) % 3] ^ before) - rotate(before, ending[i]);
    }
    return (uint32_t)((uint64_t)v[2] * UINT32_MAX >> 32);
}

uint32_t direct_key_address(const struct ip *address)
{
    uint32_t bytes;

    if (address->family == 6) {
        return hash_address(address->bytes);
    }
    memcpy(&bytes, address->bytes, sizeof bytes);
    return bytes;
}

static void add(const struct service *service, struct element element, struct elements *out)
{
    element.address = service->address;
    elements_add(out, &element);
}

static struct ip as_number(uint32_t number)
{
    struct ip field = {0};

    memcpy(field.bytes, &number, sizeof number);
    return field;
}

static uint32_t make_slot_table(unsigned picker, const struct service_port *port, enum level level)
{
    return picker << NAT_PICKER_SHIFT | (uint32_t)port->first << 8 | level;
}

/* Adds a slot table for SPREAD, and returns its number. The slots of targets that get no new
 * connections stay empty. */
static uint32_t add_slot_table(const struct spread *spread, enum level level, struct elements *out)
{
    unsigned number = slots_choose_picker(spread);
    uint32_t slot_table = make_slot_table(number, &spread->port, level);
    uint32_t owners[SLOTS_MAX];
    struct picker picker;

    if (number == PICKER_NONE) {
        return slot_table;
    }
    picker = picker_get(number);
    slots_fill(spread, picker, owners);
    for (uint32_t slot = 0; slot < picker.n_slots; slot++) {
        const struct target *target = &spread->port.targets[owners[slot]];

        if (plan_gets_clients(spread->plan, target)) {
            add(spread->plan->service,
                (struct element){.set = SET_DIRECT_SLOTS,
                                 .classid = slot_table,
                                 .slot = slot,
                                 .target = as_number(direct_target_id(&target->address))},
                out);
        }
    }
    return slot_table;
}

/* Adds PORT's slot table, and returns its number. If several but not all targets are usable, and
 * PORT has no affinity, also adds a spare table for the flows that hash to an unusable target. */
static uint32_t add_slot_tables(const struct plan *plan, const struct service_port *port,
                                struct elements *out)
{
    const struct spread usual = slots_spread(plan, port);
    struct spread all = usual;
    size_t n_usable = 0;
    uint32_t first;
    uint32_t spare;

    for (size_t i = 0; i < usual.port.n_targets; i++) {
        n_usable += spread_takes(&usual, i);
    }
    if (usual.is_by_client || n_usable <= 1 || n_usable == usual.port.n_targets) {
        return add_slot_table(&usual, LEVEL_FIRST, out);
    }
    all.takers = TAKERS_ALL;
    first = add_slot_table(&all, LEVEL_FIRST, out);
    spare = add_slot_table(&usual, LEVEL_SPARE, out);
    add(plan->service,
        (struct element){.set = SET_DIRECT_SPARES, .classid = first, .target = as_number(spare)},
        out);
    return first;
}

static int compare_hosts(const void *left, const void *right)
{
    const struct host *a = left;
    const struct host *b = right;

    return a->id != b->id ? (a->id > b->id) - (a->id < b->id)
                          : ip_compare(&a->target->address, &b->target->address);
}

static void add_host(const struct plan *plan, const struct host *host, struct elements *out)
{
    const struct target *target = host->target;
    const struct target_place place = plan_place(plan, target);

    if (place.is_own || place.interface == 0) {
        add(plan->service,
            (struct element){.set = place.is_own ? SET_DIRECT_OWN : SET_DIRECT_AWAY,
                             .classid = host->id},
            out);
        return;
    }
    add(plan->service,
        (struct element){.set = SET_DIRECT_HOSTS, .classid = host->id, .target = target->address},
        out);
    add(plan->service,
        (struct element){.set = SET_DIRECT_DEVICES, .classid = host->id, .slot = place.interface},
        out);
}

/* Adds each target's counter, address and interface. That includes unusable targets, which may
 * still have connections. */
static void add_hosts(const struct plan *plan, struct elements *out)
{
    const struct service *service = plan->service;
    struct host *hosts = xcalloc(service->n_targets, sizeof *hosts);
    size_t n = 0;

    for (size_t i = 0; i < service->n_ports; i++) {
        for (size_t j = 0; j < service->ports[i].n_targets; j++) {
            const struct target *target = &service->ports[i].targets[j];
            const struct element translated = nat_counter(service, &service->ports[i], target);

            add(service, direct_counter(&translated), out);
            hosts[n++] = (struct host){direct_target_id(&target->address), target};
        }
    }
    qsort(hosts, n, sizeof *hosts, compare_hosts);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || hosts[i].id != hosts[i - 1].id) {
            add_host(plan, &hosts[i], out);
        }
    }
    free(hosts);
}

static uint32_t get_flags(const struct plan *plan)
{
    return (plan->service->allowed.n_subnets > 0 ? DIRECT_GUARDED : 0) |
           (plan->node.is_over_flow_limit ? DIRECT_OVER_LIMIT : 0) |
           (plan->node.has_own_target ? DIRECT_HAS_OWN : 0) |
           (plan->node.has_own_target && (plan->service->is_bgp || plan->node.balances_after_move)
                ? DIRECT_HAS_PEERS
                : 0);
}

void direct_add_hold_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    if (is_held) {
        add(plan->service, (struct element){.set = SET_DIRECT_HELD, .classid = get_flags(plan)},
            out);
    } else if (plan->node.has_own_target || plan->node.is_local) {
        add(plan->service, (struct element){.set = SET_DIRECT_STANDBY}, out);
    }
}

void direct_add_elements(const struct plan *plan, bool is_held, struct elements *out)
{
    const struct service *service = plan->service;

    add_hosts(plan, out);
    add(service, (struct element){.set = SET_DIRECT_CONNECTIONS}, out);
    add(service, (struct element){.set = SET_DIRECT_REFUSED}, out);
    direct_add_hold_elements(plan, is_held, out);
    if (service->allowed.n_subnets > 0) {
        add(service, (struct element){.set = SET_DIRECT_DENIED}, out);
        nat_add_allowed(service, SET_DIRECT_ALLOWED, out);
    }
    for (size_t i = 0; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        nat_add_range(service, port, add_slot_tables(plan, port, out), true, out);
        if (!plan->node.is_over_retry_limit && diversion_helps(plan, port)) {
            add(service, (struct element){.set = SET_DIRECT_RETRIED, .port = port->first}, out);
        }
    }
}

struct element direct_counter(const struct element *counter)
{
    static const uint8_t sets[SET_ID_MAX] = {[SET_CONNECTIONS] = SET_DIRECT_CONNECTIONS,
                                             [SET_REFUSED] = SET_DIRECT_REFUSED,
                                             [SET_DENIED] = SET_DIRECT_DENIED,
                                             [SET_SENT_PORTS] = SET_DIRECT_SENT_PORTS,
                                             [SET_SENT_HOSTS] = SET_DIRECT_SENT_HOSTS};
    const bool is_of_target = counter->set == SET_SENT_PORTS || counter->set == SET_SENT_HOSTS;

    assert(set_is_direct(sets[counter->set]));
    return (struct element){.address = counter->address,
                            .set = sets[counter->set],
                            .port = counter->port,
                            .classid = is_of_target ? direct_target_id(&counter->target) : 0};
}

static bool has_target(const struct elements *elements, uint32_t id)
{
    for (size_t i = 0; i < elements_count(elements); i++) {
        const struct element *element = elements_at(elements, i);

        if (element->classid == id &&
            (element->set == SET_DIRECT_HOSTS || element->set == SET_DIRECT_OWN ||
             element->set == SET_DIRECT_AWAY)) {
            return true;
        }
    }
    return false;
}

void direct_add_former(const struct elements *deleted, size_t first, const struct elements *staying,
                       struct elements *out)
{
    for (size_t i = first; i < elements_count(deleted); i++) {
        struct element element = *elements_at(deleted, i);

        if (element.set == SET_DIRECT_HOSTS) {
            element.set = SET_FORMER_HOSTS;
        } else if (element.set == SET_DIRECT_DEVICES) {
            element.set = SET_FORMER_DEVICES;
        } else if (element.set == SET_DIRECT_OWN) {
            element.set = SET_FORMER_OWN;
        }
        if (set_is_former(element.set) && !has_target(staying, element.classid)) {
            elements_add(out, &element);
        }
    }
}
