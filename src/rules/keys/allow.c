#include "rules/keys/allow.h"

#include "rules/cause.h"
#include "rules/keys/config_address.h"
#include "rules/text.h"

#include <stdlib.h>

static int parse_item(const char *item, struct ip_subnet *ret_subnet, struct error *error)
{
    if (ip_parse(item, &ret_subnet->address)) {
        ret_subnet->prefix = ret_subnet->address.family == 4 ? 32 : 128;
        return ERROR_NONE;
    }
    if (!ip_subnet_parse(item, ret_subnet)) {
        return error_set(error, ERROR_INVALID, "%s is neither a subnet nor an address",
                         TEXT_QUOTED(item));
    }
    /* Host bits may be a mistake that would admit more clients than were meant. */
    return ret_subnet->address.family == 4 ? config_check_network_v4(NULL, item, error)
                                           : config_check_network_v6(NULL, item, error);
}

/* A subnet comes before those that it contains. */
static int compare_subnets(const void *left, const void *right)
{
    const struct ip_subnet *a = left;
    const struct ip_subnet *b = right;
    int order = ip_compare(&a->address, &b->address);

    return order != 0 ? order : (a->prefix > b->prefix) - (a->prefix < b->prefix);
}

static void remove_contained(struct allow_list *list)
{
    size_t n_kept = 1;

    qsort(list->subnets, list->n_subnets, sizeof *list->subnets, compare_subnets);
    for (size_t i = 1; i < list->n_subnets; i++) {
        if (!ip_subnet_contains(&list->subnets[n_kept - 1], &list->subnets[i].address)) {
            list->subnets[n_kept++] = list->subnets[i];
        }
    }
    list->n_subnets = n_kept;
}

static int parse_items(const char *value, int family, struct arena *arena, struct allow_list *list,
                       struct error *error)
{
    struct text_list items;
    const char *item;
    size_t n_items = 1;
    int rv = ERROR_NONE;

    for (const char *c = value; *c != '\0'; c++) {
        n_items += *c == ',';
    }
    if (n_items > ALLOW_SUBNETS_MAX) {
        return error_set(error, ERROR_INVALID, "Too many subnets: %zu, at most %d", n_items,
                         ALLOW_SUBNETS_MAX);
    }
    list->subnets = arena_calloc(arena, n_items, sizeof *list->subnets);
    if (list->subnets == NULL || !text_list_init(&items, value)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && (item = text_list_next(&items)) != NULL) {
        struct ip_subnet *subnet = &list->subnets[list->n_subnets];

        rv = parse_item(item, subnet, error);
        list->n_subnets += subnet->address.family == family;
    }
    text_list_close(&items);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (list->n_subnets == 0) {
        return error_set(error, ERROR_INVALID, "It has no subnet of IPv%d, so it admits no client",
                         family);
    }
    remove_contained(list);
    return ERROR_NONE;
}

int allow_parse(const char *value, int family, struct arena *arena, struct allow_list *ret_list,
                struct error *error)
{
    struct allow_list list = {0};
    int rv = *value == '\0' ? ERROR_NONE : parse_items(value, family, arena, &list, error);

    if (rv == ERROR_NONE) {
        *ret_list = list;
    }
    return rv == ERROR_INVALID ? error_prefix(error, "Invalid " ALLOW_KEY ": ") : rv;
}

int allow_check(const struct string_map *config, const struct ip *listen, struct error *error)
{
    const char *value = string_map_get_or_empty(config, ALLOW_KEY);
    struct arena arena = {0};
    struct allow_list list;
    int rv = allow_parse(value, listen->family, &arena, &list, error);

    arena_close(&arena);
    return cause_config(rv, ALLOW_KEY, error);
}

static int compare_client(const void *client, const void *item)
{
    const struct ip_subnet *subnet = item;

    return ip_subnet_contains(subnet, client) ? 0 : ip_compare(client, &subnet->address);
}

bool allow_has(const struct allow_list *list, const struct ip *client)
{
    return list->n_subnets == 0 || bsearch(client, list->subnets, list->n_subnets,
                                           sizeof *list->subnets, compare_client) != NULL;
}

bool allow_equal(const struct allow_list *a, const struct allow_list *b)
{
    bool is_equal = a->n_subnets == b->n_subnets;

    for (size_t i = 0; is_equal && i < a->n_subnets; i++) {
        is_equal = compare_subnets(&a->subnets[i], &b->subnets[i]) == 0;
    }
    return is_equal;
}
