#include "traffic/failover/ties.h"

#include "traffic/core/vips.h"

#include <sys/param.h>

void ties_set(struct vip *vip, const struct ip *with)
{
    vip->vips->must_tell_faults |= vip->tie.with.family != 0 && vip->vips->n_faulty > 0;
    vip->vips->n_tied -= vip->tie.with.family != 0;
    vip->tie.with = with == NULL ? (struct ip){0} : *with;
    vip->vips->n_tied += vip->tie.with.family != 0;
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

/* Returns the tie of the address in TIE's traffic.with. If that address has no VIP, returns the
 * first tie that named it, so that they form a group. The first enters MISSING, and gets NULL. */
static struct vip_tie *find_partner(struct vips *vips, struct hash_table *missing,
                                    struct vip_tie *tie)
{
    struct vip *other = vips_find(vips, &tie->with);
    struct vip_tie *first;

    if (other != NULL) {
        return &other->tie;
    }
    first = hash_table_object(hash_table_find(missing, &tie->with, sizeof tie->with),
                              struct vip_tie, by_with);
    if (first == NULL) {
        hash_table_add(missing, &tie->by_with, &tie->with, sizeof tie->with);
    }
    return first;
}

void ties_gather(struct vips *vips, struct tie_facts (*describe)(const struct vip *vip))
{
    struct hash_table missing = {0};

    HASH_TABLE_FOR_EACH(struct vip, i, &vips->table, entry) {
        i->tie.parent = &i->tie;
        i->tie.facts = describe(i);
    }
    HASH_TABLE_FOR_EACH(struct vip, i, &vips->table, entry) {
        struct vip_tie *other =
            i->tie.with.family == 0 ? NULL : find_partner(vips, &missing, &i->tie);

        if (other != NULL) {
            struct vip_tie *root = find_root(other);
            struct vip_tie *joined = find_root(&i->tie);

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
    }
    hash_table_close(&missing);
}

struct tie_facts ties_get(struct vip *vip)
{
    return find_root(&vip->tie)->facts;
}

static void tell_fault(const struct vip *vip, bool is_faulty)
{
    if (vip->vips->on_fault != NULL) {
        vip->vips->on_fault(vip->vips->states.data, &vip->address, is_faulty);
    }
}

void ties_set_fault(struct vip *vip, bool is_faulty)
{
    struct vips *vips = vip->vips;

    vips->must_tell_faults |= vips->n_tied > 0 && (vips->n_faulty > 0 || is_faulty);
    vips->n_faulty = vips->n_faulty - vip->tie.is_faulty + is_faulty;
    vip->tie.is_faulty = is_faulty;
    if (vips->n_tied == 0) {
        tell_fault(vip, is_faulty);
    }
}

void ties_forget(struct vip *vip)
{
    tell_fault(vip, false);
}

static struct tie_facts describe_fault(const struct vip *vip)
{
    return (struct tie_facts){.is_faulty = vip->tie.is_faulty};
}

void ties_tell_faults(struct vips *vips)
{
    if (vips->must_tell_faults) {
        vips->must_tell_faults = false;
        ties_gather(vips, describe_fault);
        HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
            tell_fault(vip, ties_get(vip).is_faulty);
        }
    }
}
