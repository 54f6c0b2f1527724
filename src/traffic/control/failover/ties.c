#include "traffic/control/failover/ties.h"

#include "base/xalloc.h"
#include "traffic/control/failover/vip_failover.h"

#include <stdlib.h>
#include <sys/param.h>

void ties_close(struct vip_ties *ties)
{
    free(ties->groups.all);
    free(ties->facts);
}

/* The family is 0 if the record has no traffic.with, or is gone. */
static struct ip read_with(const struct vip *vip)
{
    const struct catalog_record *record = catalog_find(&vip->vips->catalog, &vip->address, NULL);

    return record == NULL ? (struct ip){0} : record->with;
}

static bool have_ties_changed(const struct ties *ties, const struct vips *vips)
{
    QUEUE_FOR_EACH(const struct vip, vip, &vips->marked, in_marked) {
        const struct tie *tie = ties_find(ties, &vip->address);
        const struct ip with = read_with(vip);

        if (tie == NULL ? with.family != 0 : ip_compare(&tie->with, &with) != 0) {
            return true;
        }
    }
    return false;
}

static struct ties read_ties(const struct vips *vips)
{
    struct tie *all;
    size_t n = 0;

    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        n += read_with(vip).family != 0;
    }
    all = xcalloc(2 * n + 1, sizeof *all);
    n = 0;
    HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
        const struct ip with = read_with(vip);

        if (with.family != 0) {
            all[n++] = (struct tie){
                .address = vip->address, .with = with, .prefer = "", .project = "", .network = ""};
        }
    }
    return ties_connect(all, n);
}

static size_t count_group(const struct ties *ties, const struct vip *vip)
{
    const struct tie *tie = ties_find(ties, &vip->address);

    return tie == NULL ? 1 : tie->first->n_group;
}

void ties_follow_records(struct vips *vips)
{
    struct vip_ties *ties = &vips->failovers->ties;
    struct ties groups;

    if (!have_ties_changed(&ties->groups, vips)) {
        return;
    }
    groups = read_ties(vips);
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        if (vip->single_ports != NULL &&
            count_group(&ties->groups, vip) != count_group(&groups, vip)) {
            vips_mark(vip);
        }
    }
    ties_close(ties);
    ties->groups = groups;
    ties->facts = xcalloc(groups.n + 1, sizeof *ties->facts);
    ties->must_tell_faults |= ties->n_faulty > 0;
}

static void merge(struct tie_facts *group, struct tie_facts facts)
{
    group->is_tied = true;
    group->is_refused |= facts.is_refused;
    group->is_unfit |= facts.is_unfit;
    group->is_taken |= facts.is_taken;
    group->pulls |= facts.pulls;
    group->pulls_in_doubt |= facts.pulls_in_doubt;
    group->is_faulty |= facts.is_faulty;
    group->would_stay |= facts.would_stay;
    group->lacks_gateway |= facts.lacks_gateway;
    group->offer = MAX(group->offer, facts.offer);
    group->fails |= facts.fails;
    group->loses_clients |= facts.loses_clients;
    group->is_apart |= facts.is_apart;
    group->is_with_holder |= facts.is_with_holder;
    group->must_stay |= facts.must_stay;
    group->has_preference |= facts.has_preference;
    group->has_lower |= facts.has_lower;
    group->awaits_move |= facts.awaits_move;
}

void ties_gather(const struct vips *vips, tie_describer *describe)
{
    const struct vip_ties *ties = &vips->failovers->ties;
    const struct tie *all = ties->groups.all;

    for (size_t i = 0; i < ties->groups.n; i++) {
        ties->facts[i] = (struct tie_facts){0};
    }
    for (size_t i = 0; i < ties->groups.n; i++) {
        const struct vip *vip = vips_find(vips, &all[i].address);

        if (vip != NULL) {
            merge(&ties->facts[all[i].first - all], describe(vip));
        }
    }
}

struct tie_facts ties_get(const struct vip *vip, tie_describer *describe)
{
    const struct vip_ties *ties = &vip->vips->failovers->ties;
    const struct tie *tie = ties_find(&ties->groups, &vip->address);

    return tie != NULL ? ties->facts[tie->first - ties->groups.all] : describe(vip);
}

void ties_tell_fault(const struct vip *vip, bool is_faulty)
{
    const struct vips_options *options = &vip->vips->options;

    if (options->on_fault != NULL) {
        options->on_fault(options->data, &vip->address, is_faulty);
    }
}

void ties_set_fault(const struct vip *vip, bool is_faulty)
{
    struct vip_ties *ties = &vip->vips->failovers->ties;

    ties->must_tell_faults |= ties->groups.n > 0 && (ties->n_faulty > 0 || is_faulty);
    ties->n_faulty = ties->n_faulty - vip->failover->is_faulty + is_faulty;
    vip->failover->is_faulty = is_faulty;
    if (ties->groups.n == 0) {
        ties_tell_fault(vip, is_faulty);
    }
}

static struct tie_facts describe_fault(const struct vip *vip)
{
    return (struct tie_facts){.is_faulty = vip->failover->is_faulty};
}

void ties_tell_faults(const struct vips *vips)
{
    if (vips->failovers->ties.must_tell_faults) {
        vips->failovers->ties.must_tell_faults = false;
        ties_gather(vips, describe_fault);
        HASH_TABLE_FOR_EACH(const struct vip, vip, &vips->table, entry) {
            ties_tell_fault(vip, ties_get(vip, describe_fault).is_faulty);
        }
    }
}
