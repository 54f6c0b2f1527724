#include "rules/keys/ties.h"

#include "rules/cause.h"
#include "rules/name.h"
#include "rules/text.h"

#include <stdlib.h>
#include <string.h>

static int check_with(const char *value, const struct ip *listen, struct error *error)
{
    const char *fault;
    struct ip other;

    if (!ip_parse(value, &other)) {
        return error_set(error, ERROR_INVALID, "%s isn't an IP address", TEXT_QUOTED(value));
    }
    fault = ip_compare(&other, listen) == 0 ? "is the record's own address" : ip_host_fault(&other);
    return fault == NULL ? ERROR_NONE
                         : error_set(error, ERROR_INVALID, "%s %s", TEXT_QUOTED(value), fault);
}

/* NAMES has the N members before NAME. */
static int check_member(const char *name, const char *const *names, size_t n, struct error *error)
{
    if (n == TIES_PREFERRED_MAX) {
        return error_set(error, ERROR_INVALID, "Too many members: at most %d", TIES_PREFERRED_MAX);
    }
    if (name_validate(name, error) != ERROR_NONE) {
        return error_prefix(error, "Member %s: ", TEXT_QUOTED(name));
    }
    for (size_t i = 0; i < n; i++) {
        if (strcmp(names[i], name) == 0) {
            return error_set(error, ERROR_INVALID, "It names %s twice", TEXT_QUOTED(name));
        }
    }
    return ERROR_NONE;
}

static int check_prefer(const char *value, struct error *error)
{
    const char *names[TIES_PREFERRED_MAX + 1] = {0};
    struct text_list list;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, value)) {
        return error_no_memory(error);
    }
    for (size_t n = 0; rv == ERROR_NONE && n <= TIES_PREFERRED_MAX; n++) {
        names[n] = text_list_next(&list);
        if (names[n] == NULL) {
            break;
        }
        rv = check_member(names[n], names, n, error);
    }
    text_list_close(&list);
    return rv;
}

static int name_key(int rv, const char *key, struct error *error)
{
    if (rv == ERROR_INVALID) {
        error_prefix(error, "Invalid %s: ", key);
    }
    return cause_config(rv, key, error);
}

int ties_check(const struct string_map *config, const struct ip *listen, struct error *error)
{
    const char *with = string_map_get_or_empty(config, TIES_WITH_KEY);
    const char *prefer = string_map_get_or_empty(config, TIES_PREFER_KEY);
    int rv = ERROR_NONE;

    if (*with != '\0') {
        rv = name_key(check_with(with, listen, error), TIES_WITH_KEY, error);
    }
    if (rv == ERROR_NONE && *prefer != '\0') {
        rv = name_key(check_prefer(prefer, error), TIES_PREFER_KEY, error);
    }
    return rv;
}

static int compare_addresses(const void *address, const void *tie)
{
    return ip_compare(address, &((const struct tie *)tie)->address);
}

/* An address with keys comes before the same one that is only named. */
static int compare_ties(const void *left, const void *right)
{
    const struct tie *a = left;
    const struct tie *b = right;
    int order = ip_compare(&a->address, &b->address);

    return order != 0 ? order : (a->network == NULL) - (b->network == NULL);
}

static struct tie *find(const struct ties *ties, const struct ip *address)
{
    return ties->n == 0
               ? NULL
               : bsearch(address, ties->all, ties->n, sizeof *ties->all, compare_addresses);
}

const struct tie *ties_find(const struct ties *ties, const struct ip *address)
{
    return find(ties, address);
}

/* While the groups grow, FIRST leads to that of the group in one or more steps. */
static struct tie *find_first(struct tie *tie)
{
    while (tie->first != tie) {
        tie->first = tie->first->first;
        tie = tie->first;
    }
    return tie;
}

static bool comes_before(const struct tie *a, const struct tie *b)
{
    return (a->with.family == 0) != (b->with.family == 0) ? a->with.family == 0 : a < b;
}

/* False: the group would be too large. */
static bool unite(struct tie *one, struct tie *other)
{
    struct tie *a = find_first(one);
    struct tie *b = find_first(other);
    size_t n = a->n_group + b->n_group;

    if (a == b) {
        return true;
    }
    if (n > TIES_GROUP_MAX) {
        return false;
    }
    a->first = b->first = comes_before(a, b) ? a : b;
    a->first->n_group = n;
    return true;
}

static void link_groups(struct ties *ties)
{
    for (size_t i = ties->n; i-- > 0;) {
        struct tie *tie = &ties->all[i];
        struct tie *first = find_first(tie);

        tie->first = first;
        if (tie != first) {
            tie->next = first->next;
            first->next = tie;
        }
        if (tie->prefer[0] != '\0' && (tie == first || first->prefer[0] == '\0')) {
            first->group_prefer = tie->prefer;
            ties->has_prefer = true;
        }
    }
}

struct ties ties_connect(struct tie *all, size_t n)
{
    struct ties ties = {.all = all};
    size_t n_all = n;

    if (n == 0) {
        return ties;
    }
    for (size_t i = 0; i < n; i++) {
        if (all[i].with.family != 0) {
            all[n_all++] = (struct tie){.address = all[i].with, .prefer = ""};
        }
    }
    qsort(all, n_all, sizeof *all, compare_ties);
    for (size_t i = 0; i < n_all; i++) {
        if (i == 0 || ip_compare(&all[ties.n - 1].address, &all[i].address) != 0) {
            struct tie *tie = &all[ties.n++];

            *tie = all[i];
            tie->first = tie;
            tie->next = NULL;
            tie->n_group = 1;
            tie->group_prefer = "";
        }
    }
    for (size_t i = 0; i < ties.n; i++) {
        struct tie *named = find(&ties, &all[i].with);

        all[i].is_ignored = named != NULL && !unite(&all[i], named);
    }
    link_groups(&ties);
    return ties;
}
