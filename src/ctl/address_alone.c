#include "ctl/address_alone.h"

#include "base/xalloc.h"
#include "client/call.h"
#include "client/path.h"
#include "ctl/commands/mention.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"
#include "rules/ip.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct kind {
    const struct verb *verbs;
    const char *command;
    const char *collection;
    const char *noun;
};

static const struct kind kinds[] = {
    {verbs_load_balancer, "lb", "load-balancers", "load balancer"},
    {verbs_forward, "forward", "forwards", "forward"},
    {verbs_address, "address", "addresses", "floating address"},
};

struct search {
    const struct arguments *arguments;
    const struct kind *kind;
    struct traffic_reader reader;
    json_t *networks; /* An object with the project's networks, by their names. */
    json_t *found;    /* The same for those that have one of the addresses. */
};

static const struct kind *find_kind(const struct arguments *arguments)
{
    for (size_t i = 0; i < arguments->n_verbs; i++) {
        for (size_t j = 0; j < sizeof kinds / sizeof kinds[0]; j++) {
            if (arguments->verbs[i]->verbs == kinds[j].verbs) {
                return &kinds[j];
            }
        }
    }
    return NULL;
}

static bool is_address(const char *word)
{
    return ip_parse(word, &(struct ip){0});
}

/* Unlike the list of /1.0, this one doesn't name each network's VIPs. */
static int read_networks(struct search *search, struct lbstate_error *error)
{
    json_t *page = NULL;
    int rv;

    do {
        struct buffer path = {0};
        const json_t *items;

        buffer_append_string(&path, "/2.0/networks");
        path_add_query(&path, "cursor", page != NULL ? member_text(page, "next") : NULL);
        json_decref(page);
        page = NULL;
        rv = traffic_read_path(&search->reader, xalloc_string(&path), &page, error);
        buffer_close(&path);
        items = json_object_get(page, "items");
        for (size_t i = 0; i < json_array_size(items); i++) {
            json_t *network = json_array_get(items, i);

            xjson_set(search->networks, member_text(network, "name"), json_incref(network));
        }
    } while (!member_is(page, "next", ""));
    json_decref(page);
    return rv;
}

/* A network may have a name that looks like an IPv4 address. */
static bool has_both_words(const struct search *search)
{
    const struct arguments *arguments = search->arguments;

    return arguments->n_words >= arguments->verb->n_words_min && is_address(arguments->words[1]) &&
           json_object_get(search->networks, arguments->words[0]) != NULL;
}

static bool has_in_pool(const json_t *network, const struct ip *address)
{
    const char *key = address->family == 4 ? "ipv4.routes" : "ipv6.routes";
    char *routes = xstrdup(member_text(json_object_get(network, "config"), key));
    char *rest = routes;
    bool has = false;

    while (rest != NULL && !has) {
        struct ip_subnet route;

        has = ip_subnet_parse(strsep(&rest, ", "), &route) && ip_subnet_contains(&route, address);
    }
    free(routes);
    return has && member_is(network, "type", "lan");
}

static int has_record(struct search *search, const json_t *network, const struct ip *address,
                      bool *ret_has, struct lbstate_error *error)
{
    json_t *record = NULL;
    int rv;

    search->reader.network = member_text(network, "name");
    search->reader.address = IP_TEXT(address);
    rv = traffic_read_record(&search->reader, &record, error);
    json_decref(record);
    *ret_has = rv == LBSTATE_OK;
    /* 400: the network's type has no records of this kind. */
    return rv == LBSTATE_REFUSED && (error->http_status == 404 || error->http_status == 400)
               ? LBSTATE_OK
               : rv;
}

/* Adds the networks that WORD belongs to. The verb itself refuses a word that is no address. */
static int add_networks(struct search *search, const char *word, struct lbstate_error *error)
{
    struct ip address;
    const char *name;
    json_t *network;

    if (!ip_parse(word, &address)) {
        return LBSTATE_OK;
    }
    json_object_foreach(search->networks, name, network)
    {
        bool has = false;
        int rv = LBSTATE_OK;

        if (search->arguments->verb->creates_vip) {
            has = has_in_pool(network, &address);
        } else {
            rv = has_record(search, network, &address, &has, error);
        }
        if (rv != LBSTATE_OK) {
            return rv;
        }
        if (has) {
            xjson_set(search->found, name, json_incref(network));
        }
    }
    return LBSTATE_OK;
}

static int refuse_unknown(const struct search *search, struct lbstate_error *error)
{
    const char *project = client_settings(search->reader.ctl->client)->project;
    const char *address = search->arguments->words[0];
    const char *doubt = search->reader.is_own_view
                            ? " in this member's own copy, and no leader answered in time"
                            : "";

    project = project != NULL ? project : "default";
    if (search->arguments->verb->creates_vip) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The project %s has no lan network with %s in its routes%s. Name the "
                           "network before the address",
                           project, address, doubt);
    }
    return client_fail(error, LBSTATE_REFUSED,
                       "The project %s has no %s %s%s. See `lbctl %s list --all-projects`", project,
                       search->kind->noun, address, doubt, search->kind->command);
}

static int refuse_several(const struct search *search, const char *subject,
                          struct lbstate_error *error)
{
    struct mention mention = {0};
    struct buffer names = {0};
    const char *name;
    json_t *network;

    json_object_foreach(search->found, name, network)
    {
        if (mention_add(&mention)) {
            buffer_append_string(&mention.text, name);
        }
    }
    mention_append(&names, &mention);
    client_fail(error, LBSTATE_REFUSED,
                "Several networks have %s: %s. Name the network before the address", subject,
                xalloc_string(&names));
    buffer_close(&mention.text);
    buffer_close(&names);
    return LBSTATE_REFUSED;
}

/* After success, search->found has one network. */
static int find_network(struct search *search, struct lbstate_error *error)
{
    const struct arguments *arguments = search->arguments;
    const bool takes_several = strstr(arguments->verb->words, "LISTEN_ADDRESS...") != NULL;
    const size_t n_addresses = takes_several ? arguments->n_words : 1;

    for (size_t i = 0; i < n_addresses; i++) {
        int rv = add_networks(search, arguments->words[i], error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
        /* A later address doesn't stand in for the first word, which may be a mistyped network. */
        if (json_object_size(search->found) == 0) {
            return refuse_unknown(search, error);
        }
        if (json_object_size(search->found) > 1) {
            return refuse_several(search, i == 0 ? arguments->words[0] : "these addresses", error);
        }
    }
    return LBSTATE_OK;
}

static void insert_network(struct arguments *arguments, struct address_alone *alone,
                           const char *network)
{
    alone->network = xstrdup(network);
    /* As in argv, NULL follows the last word. */
    alone->words = (char **)xcalloc(arguments->n_words + 2, sizeof *alone->words);
    alone->words[0] = alone->network;
    for (size_t i = 0; i < arguments->n_words; i++) {
        alone->words[i + 1] = arguments->words[i];
    }
    arguments->words = alone->words;
    arguments->n_words++;
}

int address_alone_complete(struct ctl *ctl, struct arguments *arguments,
                           struct address_alone *alone, struct lbstate_error *error)
{
    struct search search = {.arguments = arguments, .kind = find_kind(arguments)};
    int rv;

    if (!arguments_may_lack_network(arguments)) {
        return LBSTATE_OK;
    }
    assert(search.kind != NULL);
    search.reader = (struct traffic_reader){.ctl = ctl, .collection = search.kind->collection};
    search.networks = xalloc_check(json_object());
    search.found = xalloc_check(json_object());
    rv = read_networks(&search, error);
    if (rv == LBSTATE_OK && !has_both_words(&search)) {
        rv = find_network(&search, error);
        if (rv == LBSTATE_OK) {
            insert_network(arguments, alone, json_object_iter_key(json_object_iter(search.found)));
        }
    }
    json_decref(search.networks);
    json_decref(search.found);
    return rv;
}

void address_alone_close(struct address_alone *alone)
{
    free(alone->network);
    free((void *)alone->words);
}
