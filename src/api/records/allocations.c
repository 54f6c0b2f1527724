/* allocations.c - GET /1.0/network-allocations: the addresses of networks and their frontends. */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "records/addresses/allocations.h"
#include "records/addresses/source_pool_table.h"
#include "rules/ip.h"
#include "rules/keys/config_key.h"

#include <stdio.h>

struct allocation {
    const struct network *network;
    const char *address; /* With its prefix length. */
    bool has_nat;
    enum record_kind kind;
    const char *name; /* Of the record that uses the address. */
};

/* URL is reused for all items. */
static void write_allocation(struct json_writer *w, struct buffer *url, const struct allocation *a)
{
    char type[64] = "network";

    if (a->kind != RECORD_NETWORK) {
        snprintf(type, sizeof type, "network-%s", record_kind_name(a->kind));
    }
    url_append_record(url, "/1.0", a->kind, a->network->project_name, a->network->name, a->name);
    json_write_object_begin(w);
    json_write_member(w, "addresses", a->address);
    json_write_member(w, "hwaddr", ""); /* Only instances have one. */
    json_write_bool_member(w, "nat", a->has_nat);
    json_write_member(w, "type", type);
    json_write_key(w, "used_by");
    json_write_string_n(w, url->data, url->size);
    json_write_member(w, "network", a->network->name);
    json_write_object_end(w);
    if (!buffer_failed(url)) {
        buffer_reset(url);
    }
}

/* Writes nothing for a value such as "none". */
static void write_subnet(struct json_writer *w, struct buffer *url, const struct network *network,
                         const char *address_key, const char *nat_key)
{
    struct ip_subnet subnet;
    char text[IP_TEXT_SIZE];
    const struct allocation allocation = {
        .network = network,
        .address = text,
        .has_nat = config_is_true(string_map_get_or_empty(&network->config, nat_key)),
        .kind = RECORD_NETWORK,
        .name = network->name,
    };

    if (ip_subnet_parse(string_map_get_or_empty(&network->config, address_key), &subnet)) {
        ip_subnet_format(&subnet, text);
        write_allocation(w, url, &allocation);
    }
}

/* A text that isn't an address, which only an administrator's SQL can store, is shown as it is. It
 * must not hide all other items. */
static void write_frontend(struct json_writer *w, struct buffer *url, const struct network *network,
                           const struct store_user *frontend)
{
    struct allocation allocation = {.network = network,
                                    .address = frontend->listen_address,
                                    .kind = frontend->kind,
                                    .name = frontend->listen_address};
    char text[IP_TEXT_SIZE];
    struct ip ip;

    if (ip_parse(frontend->listen_address, &ip)) {
        ip_format_host(&ip, text);
        allocation.address = text;
    }
    write_allocation(w, url, &allocation);
}

/* An address of a source pool has the URL of its load balancer, and counts as one for NAT. */
static int write_sources(struct json_writer *w, struct buffer *url, struct store_tx *tx,
                         const struct network *network, struct error *error)
{
    struct source_address_list all = {0};
    int rv = network->type == NETWORK_LAN
                 ? source_pool_table_of_network(tx, network->id, &all, error)
                 : ERROR_NONE;

    for (size_t i = 0; i < all.n_objects; i++) {
        char text[IP_TEXT_SIZE];

        ip_format_host(&all.objects[i].ip, text);
        write_allocation(w, url,
                         &(struct allocation){.network = network,
                                              .address = text,
                                              .has_nat = true,
                                              .kind = RECORD_LOAD_BALANCER,
                                              .name = all.objects[i].listen_address});
    }
    return rv;
}

static int write_list(struct api_call *call, struct store_request *done, struct store_tx *tx,
                      struct error *error)
{
    const struct store_allocations_request *r = (const struct store_allocations_request *)done;
    struct json_writer *w = &call->response.json;
    struct buffer url = {0};
    int rv = ERROR_NONE;
    bool has_failed;

    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < r->n_networks; i++) {
        const struct store_network *n = &r->networks[i];

        write_subnet(w, &url, &n->network, "ipv4.address", "ipv4.nat");
        write_subnet(w, &url, &n->network, "ipv6.address", "ipv6.nat");
        for (size_t k = 0; k < n->n_used_by; k++) {
            write_frontend(w, &url, &n->network, &n->used_by[k]);
        }
        rv = write_sources(w, &url, tx, &n->network, error);
    }
    json_write_array_end(w);
    has_failed = buffer_failed(&url) || buffer_failed(&call->response.body);
    buffer_close(&url);
    return rv == ERROR_NONE && has_failed ? error_no_memory(error) : rv;
}

/* The response shows records of many kinds and networks. So it has no topic, and is cached only until
 * the next change. */
void handle_network_allocations_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .is_cached = true,
                                             .run = store_allocations_find,
                                             .write = write_list,
                                             .finish = response_send_written};
    struct store_allocations_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->project = call->project;
        r->all_projects = config_is_true(http_query_get(call->http, "all-projects"));
        api_submit(call, &r->base, "network_allocations", &type);
    }
}
