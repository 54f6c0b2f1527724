#include "traffic/control/failover/ties.h"

#include <sys/param.h>

void tie_groups_init(struct tie_groups *groups, const struct vips_options *options)
{
    *groups = (struct tie_groups){.options = options};
    queue_init(&groups->all);
}

void ties_add(struct vip_tie *tie, struct tie_groups *groups, const struct vip *vip)
{
    *tie = (struct vip_tie){.vip = vip, .groups = groups};
    queue_push(&groups->all, &tie->link);
}

void ties_remove(struct vip_tie *tie)
{
    queue_remove(&tie->link);
}

void ties_set(struct vip_tie *tie, const struct ip *with)
{
    struct tie_groups *groups = tie->groups;

    groups->must_tell_faults |= tie->with.family != 0 && groups->n_faulty > 0;
    groups->n_tied -= tie->with.family != 0;
    tie->with = with == NULL ? (struct ip){0} : *with;
    groups->n_tied += tie->with.family != 0;
}

/* Union-find with path halving, so that a long chain of ties is walked only once. */
static struct vip_tie *find_root(struct vip_tie *tie)
{
    while (tie->parent != tie) {
        tie->parent = tie->parent->parent;
        tie = tie->parent;
    }
    return tie;
}

static void join(struct vip_tie *tie, struct vip_tie *other)
{
    struct vip_tie *root = find_root(other);
    struct vip_tie *joined = find_root(tie);

    joined->parent = root;
    root->facts.is_tied = true;
    root->facts.is_refused |= joined->facts.is_refused;
    root->facts.is_unfit |= joined->facts.is_unfit;
    root->facts.is_taken |= joined->facts.is_taken;
    root->facts.pulls |= joined->facts.pulls;
    root->facts.pulls_in_doubt |= joined->facts.pulls_in_doubt;
    root->facts.is_faulty |= joined->facts.is_faulty;
    root->facts.would_stay |= joined->facts.would_stay;
    root->facts.lacks_gateway |= joined->facts.lacks_gateway;
    root->facts.offer = MAX(root->facts.offer, joined->facts.offer);
    root->facts.fails |= joined->facts.fails;
    root->facts.loses_clients |= joined->facts.loses_clients;
    root->facts.is_apart |= joined->facts.is_apart;
    root->facts.is_with_holder |= joined->facts.is_with_holder;
    root->facts.must_stay |= joined->facts.must_stay;
    root->facts.has_preference |= joined->facts.has_preference;
    root->facts.has_lower |= joined->facts.has_lower;
    root->facts.awaits_move |= joined->facts.awaits_move;
}

/* Returns the first tie that names ADDRESS in its traffic.with, or NULL. */
static struct vip_tie *find_naming(const struct hash_table *named, const struct ip *address)
{
    return hash_table_object(hash_table_find(named, address, sizeof *address), struct vip_tie,
                             by_with);
}

/* The ties that name one address form a group, even if that address has no VIP. Without DESCRIBE,
 * only IS_FAULTY is gathered. */
static void gather(struct tie_groups *groups, tie_describer *describe)
{
    struct hash_table named = {0};

    QUEUE_FOR_EACH(struct vip_tie, tie, &groups->all, link) {
        struct vip_tie *first = find_naming(&named, &tie->with);

        tie->parent = tie;
        tie->facts = describe != NULL ? describe(tie->vip) : (struct tie_facts){0};
        tie->facts.is_faulty = tie->is_faulty;
        if (first != NULL) {
            join(tie, first);
        } else if (tie->with.family != 0) {
            hash_table_add(&named, &tie->by_with, &tie->with, sizeof tie->with);
        }
    }
    QUEUE_FOR_EACH(struct vip_tie, tie, &groups->all, link) {
        struct vip_tie *first = find_naming(&named, &tie->vip->address);

        if (first != NULL) {
            join(first, tie);
        }
    }
    hash_table_close(&named);
}

void ties_gather(struct tie_groups *groups, tie_describer *describe)
{
    if (groups->n_tied > 0) {
        gather(groups, describe);
    }
}

struct tie_facts ties_get(struct vip_tie *tie, tie_describer *describe)
{
    return tie->groups->n_tied > 0 ? find_root(tie)->facts : describe(tie->vip);
}

static void tell_fault(const struct vip_tie *tie, bool is_faulty)
{
    const struct vips_options *options = tie->groups->options;

    if (options->on_fault != NULL) {
        options->on_fault(options->data, &tie->vip->address, is_faulty);
    }
}

void ties_set_fault(struct vip_tie *tie, bool is_faulty)
{
    struct tie_groups *groups = tie->groups;

    groups->must_tell_faults |= groups->n_tied > 0 && (groups->n_faulty > 0 || is_faulty);
    groups->n_faulty = groups->n_faulty - tie->is_faulty + is_faulty;
    tie->is_faulty = is_faulty;
    if (groups->n_tied == 0) {
        tell_fault(tie, is_faulty);
    }
}

void ties_clear_fault(const struct vip_tie *tie)
{
    tell_fault(tie, false);
}

void ties_tell_faults(struct tie_groups *groups)
{
    if (groups->must_tell_faults) {
        groups->must_tell_faults = false;
        gather(groups, NULL);
        QUEUE_FOR_EACH(struct vip_tie, tie, &groups->all, link) {
            tell_fault(tie, find_root(tie)->facts.is_faulty);
        }
    }
}
