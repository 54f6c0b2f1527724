#include "traffic/decisions/ties.h"

#include "traffic/decisions/sites.h"

void ties_set(struct site *site, const struct ip *with)
{
    site->sites->n_tied -= site->tie.with.family != 0;
    site->tie.with = with == NULL ? (struct ip){0} : *with;
    site->sites->n_tied += site->tie.with.family != 0;
}

/* Halves the path, so that a long chain of keys is walked once. */
static struct site_tie *find_root(struct site_tie *tie)
{
    while (tie->parent != tie) {
        tie->parent = tie->parent->parent;
        tie = tie->parent;
    }
    return tie;
}

void ties_gather(struct sites *sites, struct tie_facts (*describe)(const struct site *site))
{
    for (struct site *i = sites_next(sites, NULL); i != NULL; i = sites_next(sites, i)) {
        i->tie.parent = &i->tie;
        i->tie.facts = describe(i);
    }
    for (struct site *i = sites_next(sites, NULL); i != NULL; i = sites_next(sites, i)) {
        struct site *other = i->tie.with.family == 0 ? NULL : sites_find(sites, &i->tie.with);

        if (other != NULL) {
            struct site_tie *root = find_root(&other->tie);
            struct site_tie *joined = find_root(&i->tie);

            joined->parent = root;
            root->facts.is_refused |= joined->facts.is_refused;
            root->facts.is_unfit |= joined->facts.is_unfit;
            root->facts.is_taken |= joined->facts.is_taken;
            root->facts.pulls |= joined->facts.pulls;
        }
    }
}

struct tie_facts ties_get(struct site *site)
{
    return find_root(&site->tie)->facts;
}
