#include "ctl/commands/traffic/staged_vips.h"

#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"
#include "lbstate/transaction.h"

#include <stdlib.h>
#include <string.h>

static const struct {
    const char *name;
    const char *collection;
    bool needs_lan;
} kinds[] = {
    {"load-balancer", "load-balancers", false},
    {"forward", "forwards", false},
    {"address", "addresses", true},
};

struct canonical {
    char text[INET6_ADDRSTRLEN]; /* "": it is no address. */
};

static struct canonical canonical(const char *text)
{
    struct canonical result = {""};
    struct in6_addr address;

    if (endpoint_parse_address(text, &address)) {
        endpoint_format_address(&address, result.text);
    }
    return result;
}

static bool is_served_on_link(const json_t *network)
{
    const json_t *config = json_object_get(network, "config");

    return (member_is(network, "type", "lan") || member_is_true(config, "traffic.serve")) &&
           strncmp(member_text(config, "traffic.announce"), "bgp", 3) != 0;
}

/* Adds an object to RECORDS for each VIP of NETWORK and KIND. The keys are the canonical addresses. */
static int add_kind(struct ctl *ctl, const char *network, size_t kind, json_t *records,
                    struct lbstate_error *error)
{
    struct buffer path = {0};
    json_t *list = NULL;
    char *base;
    int rv = lbstate_path(&base, error, "1.0", "networks", network, kinds[kind].collection, NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_printf(&path, "%s?recursion=1", base);
    rv = record_list(ctl, xalloc_string(&path), &list, error);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *address = member_text(json_array_get(list, i), "listen_address");
        const json_t *config = json_object_get(json_array_get(list, i), "config");

        xjson_set(records, canonical(address).text,
                  json_pack("{ss ss sI ss ss}", "network", network, "address", address, "kind",
                            (json_int_t)kind, "stage", member_text(config, STAGED_KEY), "with",
                            member_text(config, "traffic.with")));
    }
    json_decref(list);
    buffer_close(&path);
    free(base);
    return rv;
}

static int read_records(struct ctl *ctl, json_t *records, struct lbstate_error *error)
{
    const char *name = arguments_word(ctl->arguments, 0);
    json_t *networks = NULL;
    bool has_named = name == NULL;
    int rv = record_list(ctl, "/1.0/networks?recursion=1", &networks, error);

    for (size_t i = 0; i < json_array_size(networks); i++) {
        const json_t *network = json_array_get(networks, i);

        for (size_t k = 0; rv == LBSTATE_OK && k < sizeof kinds / sizeof kinds[0]; k++) {
            if (is_served_on_link(network) &&
                (!kinds[k].needs_lan || member_is(network, "type", "lan"))) {
                has_named = has_named || member_is(network, "name", name);
                rv = add_kind(ctl, member_text(network, "name"), k, records, error);
            }
        }
    }
    json_decref(networks);
    if (rv == LBSTATE_OK && !has_named) {
        return client_fail(error, LBSTATE_REFUSED,
                           "There is no network %.100s whose VIPs the nodes serve on a link. See "
                           "`lbctl network list`",
                           name);
    }
    return rv;
}

/* Gives the flag "named" to the RECORDS that the command line names. */
static int mark_named(const struct arguments *arguments, json_t *records,
                      struct lbstate_error *error)
{
    const char *network = arguments_word(arguments, 0);
    bool has_any = arguments->n_words > 1;
    const char *key;
    json_t *record;

    for (size_t i = 1; i < arguments->n_words; i++) {
        record = json_object_get(records, canonical(arguments->words[i]).text);
        if (!member_is(record, "network", network)) {
            return client_fail(error, LBSTATE_REFUSED, "The network %.100s has no VIP %.100s",
                               network, arguments->words[i]);
        }
        xjson_set(record, "named", json_true());
    }
    json_object_foreach(records, key, record)
    {
        if (arguments->n_words <= 1 && (network == NULL || member_is(record, "network", network))) {
            xjson_set(record, "named", json_true());
            has_any = true;
        }
    }
    return has_any ? LBSTATE_OK
                   : client_fail(error, LBSTATE_REFUSED,
                                 "There is no VIP. Store the records with `lbctl apply` first");
}

static bool has_stage(const json_t *record, enum stage stage)
{
    return stage_parse(member_text(record, "stage")) == stage;
}

/* Returns the record that the traffic.with of RECORD names, or NULL. */
static const json_t *find_with(const json_t *records, const json_t *record)
{
    return json_object_get(records, canonical(member_text(record, "with")).text);
}

/* The other program takes or releases a whole group at once. Two machines would answer for the rest, or
 * none. */
static int check_tie(const json_t *records, const json_t *record, enum stage final,
                     struct lbstate_error *error)
{
    const json_t *other = find_with(records, record);

    if (other == NULL || has_stage(record, final) || has_stage(other, final) ||
        member_flag(record, "named") == member_flag(other, "named")) {
        return LBSTATE_OK;
    }
    return client_fail(error, LBSTATE_REFUSED,
                       "traffic.with ties %s to %s. Name all VIPs of that group, or none",
                       member_text(record, "address"), member_text(other, "address"));
}

static int add_vip(struct staged_vips *vips, const json_t *record, struct lbstate_error *error)
{
    const size_t kind = (size_t)member_integer(record, "kind");
    const enum stage stage = stage_parse(member_text(record, "stage"));

    if (vips->n == LBSTATE_OPERATIONS_MAX) {
        return client_fail(error, LBSTATE_REFUSED,
                           "There are more than %d such VIPs. Name a network, or some of its VIPs",
                           LBSTATE_OPERATIONS_MAX);
    }
    vips->all[vips->n++] =
        (struct staged_vip){.network = member_text(record, "network"),
                            .address = member_text(record, "address"),
                            .with = member_text(find_with(vips->records, record), "address"),
                            .kind = kinds[kind].name,
                            .collection = kinds[kind].collection,
                            .stage = stage,
                            .wanted = stage};
    return LBSTATE_OK;
}

int staged_vips_find(struct ctl *ctl, enum stage final, struct staged_vips *vips,
                     struct lbstate_error *error)
{
    const char *key;
    json_t *record;
    int rv;

    vips->all = xcalloc(LBSTATE_OPERATIONS_MAX, sizeof *vips->all);
    vips->records = xalloc_check(json_object());
    rv = read_records(ctl, vips->records, error);
    rv = rv != LBSTATE_OK ? rv : mark_named(ctl->arguments, vips->records, error);
    json_object_foreach(vips->records, key, record)
    {
        rv = rv != LBSTATE_OK ? rv : check_tie(vips->records, record, final, error);
        if (rv == LBSTATE_OK && member_flag(record, "named") && !has_stage(record, final)) {
            rv = add_vip(vips, record, error);
        }
    }
    return rv;
}

static json_t *make_operations(const struct staged_vips *vips)
{
    json_t *operations = xalloc_check(json_array());

    for (const struct staged_vip *vip = vips->all; vip < vips->all + vips->n; vip++) {
        if (vip->wanted != vip->stage) {
            xjson_append(operations,
                         json_pack("{ss ss ss ss s{s{ss}}}", "op", "patch", "kind", vip->kind,
                                   "network", vip->network, "name", vip->address, "record",
                                   "config", STAGED_KEY, stage_name(vip->wanted)));
        }
    }
    return operations;
}

int staged_vips_write(struct ctl *ctl, struct staged_vips *vips, struct lbstate_error *error)
{
    json_t *body = xalloc_check(json_pack("{so}", "operations", make_operations(vips)));
    int rv = json_array_size(json_object_get(body, "operations")) == 0
                 ? LBSTATE_OK
                 : record_send(ctl, "POST", "/2.0/transactions", body, NULL, error);

    for (size_t i = 0; rv == LBSTATE_OK && i < vips->n; i++) {
        vips->all[i].stage = vips->all[i].wanted;
    }
    json_decref(body);
    return rv;
}

void staged_vips_close(struct staged_vips *vips)
{
    free(vips->all);
    json_decref(vips->records);
}
