#include "traffic/model/balance/affinity_groups.h"

#include "base/compare.h"
#include "base/fnv.h"
#include "base/xalloc.h"
#include "traffic/model/plan/diversion.h"

#include <assert.h>
#include <stdlib.h>

#define INTERVAL_SIZE 256

/* A target's id is a hash below this value. After a collision it is the next free number, so the
 * range leaves room for all targets within 24 bits. */
#define N_HASHES ((1U << AFFINITY_GROUP_SHIFT) - SERVICE_TARGETS_MAX)

uint32_t affinity_translation_size(const struct service_port *port, const struct target *target,
                                   uint32_t first)
{
    const bool is_interval = first % INTERVAL_SIZE == 0 && first + INTERVAL_SIZE - 1 <= port->last;

    return is_interval && target->port == 0 ? INTERVAL_SIZE : 1;
}

/* Returns how many map elements PORT needs. Counting stops soon after AFFINITY_TRANSLATIONS_MAX. */
static size_t count_translations(const struct service_port *port)
{
    size_t n = 0;

    for (size_t i = 0; i < port->n_targets && n <= AFFINITY_TRANSLATIONS_MAX; i++) {
        for (uint32_t first = port->first; first <= port->last; n++) {
            first += affinity_translation_size(port, &port->targets[i], first);
        }
    }
    return n;
}

static int compare_hashes(const void *left, const void *right)
{
    return COMPARE_NUMBERS(*(const uint64_t *)left, *(const uint64_t *)right);
}

/* Gives each target of PORT, the first port of GROUP, an id: its hash, or the next free number.
 * Entries outlast the daemon, so later releases must give the same ids. */
static void assign_ids(const struct service_port *port, uint32_t group, struct affinity_target *out)
{
    uint64_t *order =
        xcalloc(port->n_targets, sizeof *order); /* Each item is hash << 32 | index. */
    uint32_t next = 0;

    for (size_t i = 0; i < port->n_targets; i++) {
        const struct target *target = &port->targets[i];
        uint64_t hash = fnv_add(FNV_START, target->address.bytes, sizeof target->address.bytes);

        hash = fnv_add(hash, &target->port, sizeof target->port);
        order[i] = (uint64_t)(fnv_fold(hash) % N_HASHES) << 32 | i;
    }
    qsort(order, port->n_targets, sizeof *order, compare_hashes);
    for (size_t i = 0; i < port->n_targets; i++) {
        const uint32_t hash = (uint32_t)(order[i] >> 32);

        next = hash > next ? hash : next;
        out[(uint32_t)order[i]].id = group << AFFINITY_GROUP_SHIFT | next++;
    }
    free(order);
}

static void mark_active(const struct plan *plan, const struct service_port *port,
                        struct affinity_target *targets)
{
    const bool uses_backups = plan_uses_backups(plan, port);

    for (size_t i = 0; i < port->n_targets; i++) {
        targets[i].is_active |= port->targets[i].state == TARGET_ACTIVE &&
                                plan_condition(plan, &port->targets[i]) != CONDITION_ERROR &&
                                (!port->targets[i].is_backup || uses_backups);
    }
}

void affinity_groups_init(struct affinity_groups *groups, const struct plan *plan)
{
    size_t first_ports[AFFINITY_GROUPS_MAX];
    uint32_t n_groups = 0;
    size_t n_translations = 0;

    *groups = (struct affinity_groups){
        .targets = xcalloc(plan->service->n_targets, sizeof(struct affinity_target)),
        .of_port = xcalloc(plan->service->n_ports, sizeof(struct affinity_target *))};

    for (size_t i = 0; i < plan->service->n_ports; i++) {
        const struct service_port *port = &plan->service->ports[i];
        uint32_t group = 0;

        if (port->n_targets == 0 || !affinity_is_remembered(plan->service, port)) {
            continue;
        }
        while (group < n_groups &&
               !service_ports_have_same_hosts(&plan->service->ports[first_ports[group]], port)) {
            group++;
        }
        n_translations += count_translations(port);
        if (group == AFFINITY_GROUPS_MAX || n_translations > AFFINITY_TRANSLATIONS_MAX) {
            break;
        }
        if (group == n_groups) {
            first_ports[n_groups++] = i;
            groups->of_port[i] = groups->targets + groups->n_targets;
            groups->n_targets += port->n_targets;
            assign_ids(port, group, groups->of_port[i]);
        }
        groups->of_port[i] = groups->of_port[first_ports[group]];
        mark_active(plan, port, groups->of_port[i]);
    }
}

void affinity_groups_close(struct affinity_groups *groups)
{
    free(groups->targets);
    free(groups->of_port);
    *groups = (struct affinity_groups){0};
}

/* True: the server of TARGET is gone, so its remembered clients may move. A slow or briefly silent
 * target may only be pausing. Refused probes prove nothing for a port range that is checked at
 * another port: an FTP server may close its control port, and still serve its data ports. */
static bool has_stopped(const struct plan *plan, const struct service_port *port,
                        const struct target *target)
{
    const struct service_check *check = service_check_of(plan->service, target);
    const enum target_condition condition = plan_condition(plan, target);

    if (condition == CONDITION_STILL_SILENT || condition == CONDITION_IGNORES_LISTEN ||
        condition == CONDITION_FAILS_CLIENTS) {
        return plan_is_diverted(plan, target) || diversion_leaves(plan, port, target);
    }
    return plan_is_diverted(plan, target) && condition_is_refusing(condition) &&
           (check->first == check->last || !check->is_elsewhere);
}

bool affinity_groups_keep_clients(const struct affinity_groups *groups, const struct plan *plan,
                                  const struct service_port *port, size_t index)
{
    const struct affinity_target *of_port = groups->of_port[port - plan->service->ports];
    const struct target *target = &port->targets[index];
    const bool has_error = plan_condition(plan, target) == CONDITION_ERROR;

    assert(of_port != NULL && index < port->n_targets);
    if (target->state == TARGET_OFF ||
        (condition_has_failed(plan_condition(plan, target)) && !has_error) ||
        has_stopped(plan, port, target)) {
        return false;
    }
    if (target->state == TARGET_DRAIN || has_error) {
        /* Remembered clients stay, unless the target is active in another port of the group. That
         * port keeps adding entries for the target, so the drain on PORT would never end. */
        return !of_port[index].is_active;
    }
    return of_port[index].is_active || !plan->service->closes_offline;
}
