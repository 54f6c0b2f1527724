#include "traffic/decisions/ties.h"

#include "traffic/decisions/vips.h"

void ties_set(struct vip *vip, const struct ip *with)
{
    vip->vips->n_tied -= vip->tie.with.family != 0;
    vip->tie.with = with == NULL ? (struct ip){0} : *with;
    vip->vips->n_tied += vip->tie.with.family != 0;
}

/* Halves the path, so that a long chain of keys is walked once. */
static struct vip_tie *find_root(struct vip_tie *tie)
{
    while (tie->parent != tie) {
        tie->parent = tie->parent->parent;
        tie = tie->parent;
    }
    return tie;
}

static void add_facts(struct tie_facts *sum, struct tie_facts facts)
{
    if (sum->machine_id == 0) {
        sum->machine_id = facts.machine_id;
    }
    sum->is_parting |=
        facts.is_parting || (facts.machine_id != 0 && facts.machine_id != sum->machine_id);
    sum->is_refused |= facts.is_refused;
    sum->is_unfit |= facts.is_unfit;
    sum->is_taken |= facts.is_taken;
    sum->pulls |= facts.pulls;
}

void ties_gather(struct vips *vips, struct tie_facts (*describe)(const struct vip *vip))
{
    for (struct vip *i = vips_next(vips, NULL); i != NULL; i = vips_next(vips, i)) {
        i->tie.parent = &i->tie;
        i->tie.facts = describe(i);
    }
    for (struct vip *i = vips_next(vips, NULL); i != NULL; i = vips_next(vips, i)) {
        struct vip *other = i->tie.with.family == 0 ? NULL : vips_find(vips, &i->tie.with);

        if (other != NULL) {
            struct vip_tie *root = find_root(&other->tie);
            struct vip_tie *joined = find_root(&i->tie);

            joined->parent = root;
            add_facts(&root->facts, joined->facts);
        }
    }
}

struct tie_facts ties_get(struct vip *vip)
{
    return find_root(&vip->tie)->facts;
}
