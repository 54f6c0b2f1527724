#include "convert/records.h"

#include "base/xalloc.h"
#include "convert/verdict.h"
#include "convert/ascii.h"
#include "convert/name_list.h"
#include "convert/single_target_ports.h"
#include "rules/records/floating.h"
#include "rules/records/frontend.h"
#include "rules/records/load_balancer.h"
#include "rules/records/network.h"

#include <string.h>

#define NAME_SIZE_MAX 100

/* Returns NAME with only those characters that are easy to type in a command. */
static const char *plain_name(struct conversion *c, const char *name)
{
    char *plain = conversion_copy(c, name, strnlen(name, NAME_SIZE_MAX));

    for (char *at = plain; *at != '\0'; at++) {
        if (ascii_identifier_size(at) == 0 && (at == plain || strchr(".-", *at) == NULL)) {
            *at = '_';
        }
    }
    return plain;
}

static bool is_same_backend(const struct network_load_balancer_backend *a,
                            const struct network_load_balancer_backend *b)
{
    return strcmp(a->target_address, b->target_address) == 0 &&
           strcmp(a->target_port, b->target_port) == 0 && a->weight == b->weight &&
           a->state == b->state && a->backup == b->backup;
}

/* Finds WANTED among the backends of LB from the index FIRST on, or adds it with a free name.
 * Returns its index. */
static size_t place_backend(struct conversion *c, struct network_load_balancer *lb,
                            struct network_load_balancer_backend wanted, size_t first,
                            uint16_t listen_port)
{
    const char *name = wanted.name;

    for (size_t i = first; i < lb->n_backends; i++) {
        if (is_same_backend(&lb->backends[i], &wanted)) {
            return i;
        }
    }
    if (conversion_get(c, lb->backends, name) != NULL) {
        wanted.name = conversion_printf(c, "%s-%u", name, listen_port);
    }
    for (size_t i = lb->n_backends; conversion_get(c, lb->backends, wanted.name) != NULL; i++) {
        wanted.name = conversion_printf(c, "%s-%u-%zu", name, listen_port, i);
    }
    conversion_put(c, lb->backends, wanted.name, &lb->backends[lb->n_backends]);
    lb->backends[lb->n_backends] = wanted;
    return lb->n_backends++;
}

static struct network_load_balancer_backend
make_backend(struct conversion *c, const struct real_server *server, const struct ip *ip,
             struct port_range ports, const char *suffix)
{
    const bool keeps_port =
        server->port == 0 || (server->port == ports.first && server->port == ports.last);
    const bool has_name = server->name != NULL && server->name[0] != '\0';
    char *address = conversion_alloc(c, IP_TEXT_SIZE);

    ip_format(ip, address);
    return (struct network_load_balancer_backend){
        .name = plain_name(c, conversion_printf(c, "%.*s%s", NAME_SIZE_MAX - (int)strlen(suffix),
                                                has_name ? server->name : address, suffix)),
        .description = "",
        .target_address = address,
        .target_port = keeps_port ? "" : conversion_printf(c, "%u", server->port),
        .weight = server->weight == 0 ? 1 : server->weight,
        .state = server->is_disabled   ? BACKEND_OFF
                 : server->weight == 0 ? BACKEND_DRAIN
                                       : BACKEND_ACTIVE,
        .backup = server->is_backup,
    };
}

static size_t count_addresses(const struct server_pool *pool)
{
    size_t n = 0;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        for (const char *rest = s->addresses; *rest != '\0'; name_list_next(&rest)) {
            n++;
        }
    }
    return n;
}

/* TEXT is one of SERVER's addresses. --host ADDRESS=VIP moves the ports of a machine to a VIP, but a
 * server on that machine keeps its address. */
static bool parse_target(const struct conversion *c, const struct real_server *server,
                         const char *text, struct ip *ret_ip)
{
    struct ip written;

    if (!ip_parse(text, ret_ip)) {
        return false;
    }
    if (vip_table_find(c, ret_ip) != NULL && ip_parse(server->host, &written)) {
        *ret_ip = written;
    }
    return true;
}

/* --host replaces all addresses of SERVER. Returns those that VIPs of the other family than that of
 * VIP may need, each with a comma. */
static const char *list_other_family(struct conversion *c, const struct real_server *server,
                                     const struct vip_entry *vip)
{
    const char *rest = server->addresses;
    struct buffer list = {0};
    struct ip ip;

    for (const char *text; (text = conversion_next_item(c, &rest)) != NULL;) {
        if (ip_parse(text, &ip) && ip.family != vip->ip.family && ip_host_fault(&ip) == NULL) {
            buffer_printf(&list, "%s,", text);
        }
    }
    return conversion_take(c, &list);
}

/* Ports share equal backends, as far as each port keeps its order, which `single` follows. */
static void add_port(struct conversion *c, struct network_load_balancer *lb,
                     const struct vip_entry *vip, const struct vip_listener *l)
{
    struct network_load_balancer_port *port = &lb->ports[lb->n_ports++];
    const struct directive *origin = l->pool->origin;
    const char *suffix = single_target_ports_keep_apart(c, vip, l->pool);
    /* Backends with a suffix share no earlier one, which would have another name. */
    size_t next = suffix[0] != '\0' ? lb->n_backends : 0;

    port->description =
        origin->dialect == DIALECT_HAPROXY ? plain_name(c, directive_arg(origin, 0)) : "";
    port->protocol = l->pool->protocol;
    port->listen_port = l->ports.first == l->ports.last
                            ? conversion_printf(c, "%u", l->ports.first)
                            : conversion_printf(c, "%u-%u", l->ports.first, l->ports.last);
    port->target_backend = conversion_alloc(c, (count_addresses(l->pool) + 1) * sizeof(char *));
    for (const struct real_server *s = l->pool->servers; s != NULL; s = s->next) {
        const size_t n_before = port->n_target_backend;
        const char *rest = s->addresses;
        struct ip ip;

        for (const char *text; (text = conversion_next_item(c, &rest)) != NULL;) {
            if (parse_target(c, s, text, &ip) && ip.family == vip->ip.family &&
                frontend_may_target(&ip, &vip->ip, NULL)) {
                next = place_backend(c, lb, make_backend(c, s, &ip, l->ports, suffix), next,
                                     l->ports.first);
                port->target_backend[port->n_target_backend++] = lb->backends[next++].name;
            }
        }
        if (port->n_target_backend == n_before) {
            verdict_give(c, s->origin, CONVERT_ERROR,
                         "A backend of %s needs the IPv%d address of another host. Give --host "
                         "%s=%sADDRESS%s.",
                         vip->text, vip->ip.family, s->host, list_other_family(c, s, vip),
                         origin->dialect == DIALECT_HAPROXY ? ", or --keep-haproxy" : "");
        }
    }
}

static void add_ports(struct conversion *c, struct network_load_balancer *lb,
                      const struct vip_entry *vip)
{
    size_t n_backends = 1;
    size_t n_ports = 0;

    for (const struct vip_listener *l = vip->listeners; l != NULL; l = l->next) {
        n_backends += count_addresses(l->pool);
        n_ports++;
    }
    lb->backends = conversion_alloc(c, n_backends * sizeof *lb->backends);
    lb->ports = conversion_alloc(c, n_ports * sizeof *lb->ports);
    for (const struct vip_listener *l = vip->listeners;
         l != NULL && lb->n_backends <= LB_BACKENDS_MAX; l = l->next) {
        add_port(c, lb, vip, l);
    }
}

/* These two take ownership of VALUE, and return it. */
static json_t *set(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        xalloc_die();
    }
    return value;
}

static json_t *append(json_t *array, json_t *value)
{
    if (json_array_append_new(array, value) != 0) {
        xalloc_die();
    }
    return value;
}

static void set_text(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0') {
        set(object, key, json_string(text));
    }
}

static void write_config(json_t *record, const struct string_map *config)
{
    json_t *object = set(record, "config", json_object());

    for (size_t i = 0; i < config->n_pairs; i++) {
        set_text(object, config->pairs[i].key, config->pairs[i].value);
    }
}

static void write_backend(json_t *object, const struct network_load_balancer_backend *backend)
{
    set_text(object, "name", backend->name);
    set_text(object, "target_address", backend->target_address);
    set_text(object, "target_port", backend->target_port);
    if (backend->weight != 1) {
        set(object, "weight", json_integer(backend->weight));
    }
    if (backend->state != BACKEND_ACTIVE) {
        set_text(object, "state", backend->state == BACKEND_OFF ? "off" : "drain");
    }
    if (backend->backup) {
        set(object, "backup", json_true());
    }
}

static void write_ports(json_t *record, const struct network_load_balancer *lb)
{
    json_t *backends = set(record, "backends", json_array());
    json_t *ports = set(record, "ports", json_array());

    for (size_t i = 0; i < lb->n_backends; i++) {
        write_backend(append(backends, json_object()), &lb->backends[i]);
    }
    for (size_t i = 0; i < lb->n_ports; i++) {
        json_t *port = append(ports, json_object());
        json_t *names;

        set_text(port, "description", lb->ports[i].description);
        set_text(port, "protocol", lb->ports[i].protocol);
        set_text(port, "listen_port", lb->ports[i].listen_port);
        names = set(port, "target_backend", json_array());
        for (size_t k = 0; k < lb->ports[i].n_target_backend; k++) {
            append(names, json_string(lb->ports[i].target_backend[k]));
        }
    }
}

static int write_vip(struct conversion *c, json_t *record, const struct vip_entry *vip,
                     const struct network *network, struct error *error)
{
    const struct network_frontend frontend = {
        .listen_address = vip->text, .description = "", .config = vip->config, .location = ""};
    const struct network_address address = {.frontend = frontend};
    struct network_load_balancer lb = {.frontend = frontend};

    set_text(record, "kind", vip->listeners == NULL ? "address" : "load-balancer");
    set_text(record, "network", network->name);
    set_text(record, "listen_address", vip->text);
    write_config(record, &vip->config);
    if (vip->listeners == NULL) {
        return floating_validate(NULL, &address, &vip->ip, error);
    }
    add_ports(c, &lb, vip);
    write_ports(record, &lb);
    return load_balancer_validate(NULL, &lb, &vip->ip, network, error);
}

/* The pool has only the VIPs, because other addresses of their subnets belong to other machines. */
static void set_routes(struct conversion *c, struct network *network, int family, const char *key)
{
    struct buffer routes = {0};

    for (size_t i = 0; i < c->n_vips; i++) {
        char route[IP_TEXT_SIZE];

        if (c->vips[i]->ip.family == family) {
            ip_format_host(&c->vips[i]->ip, route);
            buffer_printf(&routes, "%s%s", routes.size > 0 ? "," : "", route);
        }
    }
    if (routes.size > 0) {
        conversion_set(c, &network->config, key, conversion_take(c, &routes));
    }
}

static int write_network(struct conversion *c, json_t *record, struct network *network,
                         struct error *error)
{
    set_routes(c, network, 4, "ipv4.routes");
    set_routes(c, network, 6, "ipv6.routes");
    if (c->parent != NULL) {
        conversion_set(c, &network->config, "parent", c->parent);
    }
    if (c->failover_ms != 0) {
        conversion_set(c, &network->config, "traffic.failover_ms",
                       conversion_printf(c, "%u", c->failover_ms));
    }
    set_text(record, "kind", "network");
    set_text(record, "name", network->name);
    set_text(record, "type", network_type_name(network->type));
    write_config(record, &network->config);
    return network_validate(network, error);
}

json_t *convert_make_records(struct conversion *c)
{
    struct network network = {.name = c->options->network != NULL ? c->options->network : "lan",
                              .description = "",
                              .type = NETWORK_LAN};
    json_t *records = xalloc_check(json_array());
    struct error error = ERROR_INIT;
    size_t n_floating = 0;

    if (write_network(c, append(records, json_object()), &network, &error) != ERROR_NONE) {
        verdict_give(c, c->vips[0]->origin, CONVERT_ERROR, "The network would be invalid: %s.",
                     error.message);
    }
    for (size_t i = 0; i < c->n_vips; i++) {
        const struct vip_entry *vip = c->vips[i];

        if (write_vip(c, append(records, json_object()), vip, &network, &error) != ERROR_NONE) {
            verdict_give(c, vip->origin, CONVERT_ERROR, "The record of %s would be invalid: %s.",
                         vip->text, error.message);
        }
        if (vip->listeners == NULL && n_floating++ == FLOATING_ADDRESSES_MAX) {
            verdict_give(c, vip->origin, CONVERT_ERROR,
                         "There are more than %d floating addresses.", FLOATING_ADDRESSES_MAX);
        }
    }
    return records;
}
