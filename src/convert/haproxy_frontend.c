/* Frontends: which VIPs they bind, and whether a load balancer can replace them. */
#include "convert/haproxy.h"

#include "convert/argument.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "convert/name_list.h"
#include "rules/keys/client_ports.h"

#include <stdio.h>
#include <string.h>

#define CLUSTER_PORT 8443 /* The default of `lbctl cluster enable`. */

struct frontend {
    struct directive *section;
    struct directive *backend;     /* The section with its servers. */
    struct directive *proxy_cause; /* A statement that needs HAProxy, or NULL. */
    struct server_pool *pool;      /* NULL until a listener needs it. */
    bool is_bound;                 /* It has a binding. */
};

/* A frontend listens on ports of a VIP. */
struct binding {
    struct frontend *frontend;
    struct directive *bind;
    struct vip_entry *vip;
    struct port_range ports;
    bool is_wildcard;
    const char *open_wildcard; /* The wildcard, unless --host names the VIP for it; or NULL. */
};

struct bindings {
    struct binding items[CONVERT_LISTENERS_MAX];
    size_t n_items;
    size_t n_known_vips; /* Those from keepalived and --vip, which wildcards stand for. */
    bool haproxy_stays;
};

static bool is_disabled(const struct conversion *c, const struct directive *section)
{
    return directive_is(directive_find(c, section, "disabled, enabled"), "disabled");
}

/* Returns a setting of BLOCK that the table leaves to HAProxy, or NULL. */
static struct directive *find_proxy_setting(const struct conversion *c,
                                            const struct directive *block, enum dialect dialect)
{
    struct directive *found = NULL;

    for (const struct convert_setting *row = convert_settings;
         found == NULL && row->verdict != CONVERT_UNJUDGED; row++) {
        for (const char *rest = row->keywords[dialect];
             found == NULL && row->verdict == CONVERT_STAYS && *rest != '\0';) {
            const char *start = rest;
            char keyword[32];

            /* One by one, because a negated setting would hide the others. */
            snprintf(keyword, sizeof keyword, "%.*s", (int)name_list_next(&rest), start);
            found = directive_find(c, block, keyword);
        }
    }
    return found;
}

static bool is_statistics_page(const struct conversion *c, const struct frontend *f)
{
    bool has_page = directive_find(c, f->section, "stats") != NULL ||
                    directive_find(c, f->backend, "stats") != NULL;

    FOR_DIRECTIVES(rule, f->section, "http-request, redirect") {
        if (directive_is(rule, "redirect") ||
            name_in_list(directive_arg(rule, 0), "redirect, return")) {
            return false;
        }
        has_page |= directive_arg_after(rule, "prometheus-exporter") != NULL;
    }
    return has_page && find_proxy_setting(c, f->section, DIALECT_HAPROXY) == NULL &&
           find_proxy_setting(c, f->backend, DIALECT_HAPROXY) == NULL &&
           directive_find(c, f->backend, HAPROXY_SERVERS) == NULL;
}

/* True: the address of SERVER is no fixed host, or its port is an offset. */
static bool has_special_address(struct conversion *c, const struct directive *server)
{
    const char *word = directive_arg(server, directive_is(server, "server") ? 1 : 2);
    struct host_and_port endpoint = argument_endpoint(c, word);

    return word[0] != '\0' &&
           (endpoint.host == NULL || name_in_list(endpoint.host, "0.0.0.0, ::") ||
            name_in_list(endpoint.port, "+*, -*"));
}

static struct directive *search_proxy_cause(struct conversion *c, const struct directive *section)
{
    struct directive *mode = directive_find(c, section, "mode");

    if (mode != NULL && !name_in_list(directive_arg(mode, 0), "tcp")) {
        if (!name_in_list(directive_arg(mode, 0), "http, health, log, spop")) {
            argument_refuse(c, mode, directive_arg(mode, 0), "tcp or http");
        }
        return mode;
    }
    FOR_DIRECTIVES(line, section, "bind, " HAPROXY_SERVERS) {
        struct directive *option = find_proxy_setting(c, line, DIALECT_OPTION);

        if (option != NULL) {
            return option;
        }
        if (!directive_is(line, "bind") && has_special_address(c, line)) {
            return line;
        }
    }
    return find_proxy_setting(c, section, DIALECT_HAPROXY);
}

/* Searches each section once, as many frontends may share a backend. In the index, the section
 * itself means that there is no cause. */
static struct directive *find_proxy_cause(struct conversion *c, struct directive *section)
{
    struct directive *cause = conversion_get(c, &section->children, "cause");

    if (cause == NULL) {
        cause = search_proxy_cause(c, section);
        conversion_put(c, &section->children, "cause", cause != NULL ? cause : section);
    }
    return cause != section ? cause : NULL;
}

static void add_binding(struct conversion *c, struct bindings *all, struct binding binding,
                        const struct ip *ip)
{
    binding.frontend->is_bound = true;
    if (all->n_items == CONVERT_LISTENERS_MAX) {
        verdict_give(c, binding.bind, CONVERT_ERROR, "The VIPs have more than %d ports.",
                     CONVERT_LISTENERS_MAX);
        return;
    }
    binding.vip = vip_table_add(c, binding.bind, ip);
    if (binding.vip == NULL) {
        return;
    }
    if (binding.vip->proxy_cause == NULL) {
        binding.vip->proxy_cause = binding.frontend->proxy_cause;
    }
    if (binding.vip->proxy_port == 0 || binding.ports.first < binding.vip->proxy_port) {
        binding.vip->proxy_port = binding.ports.first;
    }
    all->items[all->n_items++] = binding;
}

static void bind_wildcard(struct conversion *c, struct bindings *all, struct binding binding,
                          bool is_ipv6)
{
    const bool has_ipv4 = !is_ipv6 || directive_find(c, binding.bind, "v6only") == NULL;

    binding.is_wildcard = true;
    binding.open_wildcard = is_ipv6 ? "::" : "0.0.0.0";
    for (size_t i = 0; i < all->n_known_vips && binding.bind->verdict != CONVERT_ERROR; i++) {
        if (c->vips[i]->ip.family == 6 ? is_ipv6 : has_ipv4) {
            add_binding(c, all, binding, &c->vips[i]->ip);
        }
    }
}

static void bind_host(struct conversion *c, struct bindings *all, struct binding binding,
                      const char *host)
{
    const bool are_vips_known =
        all->n_known_vips > 0 || directive_find(c, c->keepalived, "vrrp_instance") != NULL;
    const char *addresses = argument_addresses(c, binding.bind, host);
    struct ip ip;

    for (const char *text;
         (text = conversion_next_item(c, &addresses)) != NULL && ip_parse(text, &ip);) {
        if (ip_host_fault(&ip) != NULL) {
            verdict_give(c, binding.bind, CONVERT_STAYS,
                         "%s can't be a VIP. Keep HAProxy for its clients.", text);
            all->haproxy_stays = true;
        } else if (are_vips_known && vip_table_find(c, &ip) == NULL) {
            verdict_give(c, binding.bind, CONVERT_STAYS,
                         "The address isn't known as a VIP. Keep HAProxy for it, or give --vip %s.",
                         text);
            all->haproxy_stays = true;
        } else {
            if (vip_table_find(c, &ip) == NULL &&
                convert_option_named(&c->options->hosts, host) == NULL) {
                verdict_assume_vip(c, binding.bind, host);
            }
            add_binding(c, all, binding, &ip);
        }
    }
}

/* Returns a wildcard that BIND has, or NULL. */
static const char *add_bind(struct conversion *c, struct bindings *all, struct frontend *f,
                            struct directive *bind)
{
    const char *list = directive_arg(bind, 0);
    const char *wildcard = NULL;

    if (list[0] == '\0') {
        argument_refuse(c, bind, list, "ADDRESS:PORT");
    }
    for (const char *word; (word = conversion_next_item(c, &list)) != NULL;) {
        struct host_and_port endpoint = argument_endpoint(c, word);
        struct binding binding = {.frontend = f, .bind = bind};
        struct error error = ERROR_INIT;

        if (endpoint.host == NULL) {
            verdict_give(c, bind, CONVERT_STAYS,
                         "It is no TCP port. Keep HAProxy for its clients.");
            all->haproxy_stays = true;
        } else if (port_range_parse(endpoint.port, &binding.ports, &error) != ERROR_NONE) {
            argument_refuse(c, bind, word, "ADDRESS:PORT with a port from 1 to 65535");
        } else if (name_in_list(endpoint.host, "0.0.0.0, ::") &&
                   convert_option_named(&c->options->hosts, endpoint.host) != NULL) {
            binding.is_wildcard = true;
            bind_host(c, all, binding, endpoint.host);
        } else if (name_in_list(endpoint.host, "0.0.0.0, ::")) {
            wildcard = endpoint.host;
            bind_wildcard(c, all, binding, wildcard[0] == ':');
        } else {
            bind_host(c, all, binding, endpoint.host);
        }
    }
    return wildcard;
}

/* Returns SECTION itself if it names no other backend. */
static struct directive *find_backend(struct conversion *c, struct directive *section)
{
    struct directive *d = directive_find(c, section, "default_backend");
    const char *name = directive_arg(d, 0);
    struct directive *backend;

    if (d == NULL) {
        return section;
    }
    backend = directive_named(c, d, "backend", name);
    backend = backend != NULL ? backend : directive_named(c, d, "listen", name);
    if (backend == NULL) {
        verdict_give(c, d, CONVERT_ERROR, "No file has the backend %s. Name its file, too.", name);
    }
    return backend != NULL ? backend : section;
}

static void add_frontend(struct conversion *c, struct bindings *all, struct directive *section)
{
    struct frontend *f = conversion_alloc(c, sizeof *f);
    struct directive *wildcard_bind = NULL;
    const char *family = NULL;

    f->section = section;
    f->backend = find_backend(c, section);
    if (is_statistics_page(c, f)) {
        conversion_put(c, &section->children, "page", section);
        return;
    }
    f->proxy_cause = c->options->keeps_haproxy ? section : find_proxy_cause(c, section);
    f->proxy_cause = f->proxy_cause != NULL ? f->proxy_cause : find_proxy_cause(c, f->backend);
    FOR_DIRECTIVES(bind, section, "bind") {
        const char *wildcard = add_bind(c, all, f, bind);

        if (wildcard != NULL && wildcard_bind == NULL) {
            wildcard_bind = bind;
            family = wildcard[0] != ':'                          ? "IPv4 "
                     : directive_find(c, bind, "v6only") != NULL ? "IPv6 "
                                                                 : "";
        }
    }
    if (wildcard_bind != NULL && (!f->is_bound || all->n_known_vips == 0)) {
        verdict_give(c, wildcard_bind, CONVERT_ERROR,
                     "It binds all %saddresses, and none is known as a VIP. Give --vip ADDRESS, or "
                     "name keepalived's file, too. A machine's own address can't be a VIP.",
                     family);
    } else if (directive_find(c, section, "bind") == NULL) {
        verdict_give(c, section, CONVERT_LOST,
                     "It has no `bind`, so it gives no port. Add one if it has clients.");
    }
}

/* Adds the port to traffic.ports, so that the nodes test it. */
static void name_client_port(struct conversion *c, const struct binding *b)
{
    const char *ports = string_map_get_or_empty(&b->vip->config, "traffic.ports");
    const char *port = conversion_printf(c, "%u", b->ports.first);
    size_t n_ports = 0;

    for (const char *rest = ports; *rest != '\0'; name_list_next(&rest)) {
        n_ports++;
    }
    if (name_in_list(port, ports)) {
        return;
    }
    if (n_ports == CLIENT_PORTS_MAX) {
        verdict_give(c, b->bind, CONVERT_STAYS,
                     "The port works, but the nodes test only the %d of traffic.ports.",
                     CLIENT_PORTS_MAX);
    } else {
        conversion_set(c, &b->vip->config, "traffic.ports",
                       conversion_printf(c, "%s%s%s", ports, n_ports > 0 ? "," : "", port));
    }
}

/* True: VIP can be a load balancer that leaves its other ports to HAProxy. */
static bool can_share(const struct conversion *c, const struct vip_entry *vip)
{
    return vip_entry_may_reach_node(vip) && !vip->needs_check_port &&
           convert_option_of_vip(&c->options->check_ports, &vip->ip) == NULL;
}

/* True: a frontend that stays has one of the ports of B, which a load balancer would take from it. */
static bool overlaps_proxy(const struct bindings *all, const struct binding *b)
{
    for (size_t i = 0; i < all->n_items; i++) {
        const struct binding *other = &all->items[i];

        if (other->vip == b->vip && other->frontend->proxy_cause != NULL &&
            other->ports.first <= b->ports.last && other->ports.last >= b->ports.first) {
            return true;
        }
    }
    return false;
}

static void leave_to_haproxy(struct conversion *c, const struct binding *b)
{
    const struct directive *cause =
        b->frontend->proxy_cause != NULL ? b->frontend->proxy_cause : b->vip->proxy_cause;
    const char *reason = c->options->keeps_haproxy
                             ? "--keep-haproxy"
                             : conversion_printf(c, "`%s` at %s:%u", cause->keyword,
                                                 cause->place.file, cause->place.line);

    verdict_give(c, b->frontend->section, CONVERT_STAYS,
                 "HAProxy keeps serving it at %s, because of %s.%s", b->vip->text, reason,
                 b->frontend->proxy_cause == NULL && b->vip->needs_check_port
                     ? " With --local-files, a load balancer can serve it."
                     : "");
    if (!b->is_wildcard) {
        verdict_give(c, b->bind, CONVERT_STAYS,
                     "HAProxy must run on nodes without the VIP, too. Bind all addresses, or keep "
                     "ip_nonlocal_bind on.");
    }
    name_client_port(c, b);
    if (can_share(c, b->vip)) {
        return;
    }
    for (const struct vip_listener *l = b->vip->listeners; l != NULL; l = l->next) {
        verdict_unsafe(c, l->origin, LOSS_SERVICE,
                       "It is left out, because HAProxy needs %s as a floating address. Move it to "
                       "HAProxy, or to another VIP.",
                       b->vip->text);
    }
    b->vip->listeners = NULL;
}

/* The listener may come from the same frontend in another node's file. */
static void mark_as_logged(const struct binding *b)
{
    for (struct vip_listener *l = b->vip->listeners; l != NULL; l = l->next) {
        l->is_logged |= l->origin->dialect == DIALECT_HAPROXY && l->ports.first <= b->ports.last &&
                        l->ports.last >= b->ports.first;
    }
}

static void serve(struct conversion *c, struct bindings *all, const struct binding *b)
{
    struct frontend *f = b->frontend;

    if (b->vip->proxy_cause != NULL && (!can_share(c, b->vip) || overlaps_proxy(all, b))) {
        all->haproxy_stays = true;
        leave_to_haproxy(c, b);
    } else if (!vip_table_is_full(c)) {
        f->pool = f->pool != NULL ? f->pool : haproxy_make_pool(c, f->section, f->backend);
        vip_entry_add_listener(c, b->vip, b->bind, b->ports, f->pool);
        if (f->pool->is_logged) {
            mark_as_logged(b);
        }
        c->serves_wildcard |= b->is_wildcard;
        if (b->open_wildcard != NULL && b->vip->n_instances > 0) {
            /* A client of one node has had no failover, so the clients are taken to use the VIP. */
            verdict_give(c, b->bind, CONVERT_CARRIED,
                         "keepalived's VIPs get this port. Without HAProxy, it is closed at "
                         "localhost and at the nodes' own addresses.");
        } else if (b->open_wildcard != NULL) {
            verdict_give(c, b->bind, CONVERT_LOST,
                         "Only VIPs get this port. Point clients of localhost or of a node's "
                         "address to a VIP. If they all use one, give --host %s=VIP.",
                         b->open_wildcard);
        }
    }
}

/* True: BIND takes the cluster's default port at an address that may be a node's own. */
static bool takes_cluster_port(struct conversion *c, const struct directive *bind)
{
    const char *list = directive_arg(bind, 0);

    for (const char *word; (word = conversion_next_item(c, &list)) != NULL;) {
        const struct host_and_port endpoint = argument_endpoint(c, word);
        struct error error = ERROR_INIT;
        struct port_range ports;
        struct ip ip;

        if (endpoint.host != NULL && !name_in_list(endpoint.host, "127.*, ::1, localhost") &&
            !(ip_parse(endpoint.host, &ip) && vip_table_find(c, &ip) != NULL) &&
            port_range_parse(endpoint.port, &ports, &error) == ERROR_NONE &&
            ports.first <= CLUSTER_PORT && CLUSTER_PORT <= ports.last) {
            return true;
        }
    }
    return false;
}

/* A frontend that is converted has the port, too, until HAProxy is stopped after the take-over. */
static void name_cluster_port(struct conversion *c, const struct directive *section)
{
    FOR_DIRECTIVES(bind, section, "bind") {
        if (takes_cluster_port(c, bind)) {
            verdict_give(
                c, bind, section->verdict == CONVERT_STAYS ? CONVERT_STAYS : CONVERT_CARRIED,
                "While HAProxy has port %d of the nodes, the cluster can't use it. Give "
                "each member another port, as in `lbctl cluster enable NAME ADDRESS:8444`, "
                "or let HAProxy bind only the VIP.",
                CLUSTER_PORT);
        }
    }
}

/* What a load balancer doesn't need, a proxy that stays may inherit. */
static void keep_defaults(struct conversion *c, struct directive *section)
{
    verdict_give(c, section, CONVERT_STAYS, "Keep it in HAProxy's file.");
    FOR_DIRECTIVES(d, section, "*") {
        if (d->verdict == CONVERT_NEEDLESS ||
            (d->verdict == CONVERT_UNJUDGED && d->setting != NULL &&
             (d->is_negated || d->setting->verdict < CONVERT_LOST))) {
            d->verdict = CONVERT_STAYS;
        }
    }
}

/* Judges the sections that no frontend has used. */
static void judge_other_sections(struct conversion *c, bool haproxy_stays)
{
    FOR_DIRECTIVES(section, c->haproxy, "*") {
        if (haproxy_stays && directive_is(section, "defaults")) {
            keep_defaults(c, section);
        }
        if (section->verdict != CONVERT_UNJUDGED) {
            continue;
        }
        if (conversion_get(c, &section->children, "page") != NULL) {
            verdict_give(c, section, haproxy_stays ? CONVERT_STAYS : CONVERT_LOST,
                         "This statistics page %s. Use `lbctl ui`, or the metrics.",
                         haproxy_stays ? "shows no load balancers" : "ends with HAProxy");
            c->loses_proxy_features |= !haproxy_stays;
        } else if (haproxy_stays) {
            verdict_give(c, section, CONVERT_STAYS, "Keep it in HAProxy's file.");
        } else if (directive_is(section, "log-forward, program")) {
            verdict_unsafe(c, section, LOSS_SERVICE,
                           "It ends with HAProxy. Let another service do its work.");
        } else if (directive_is(section, "global")) {
            haproxy_judge_global_limits(c, section);
        }
    }
}

void haproxy_add_listeners(struct conversion *c)
{
    struct bindings *all = conversion_alloc(c, sizeof *all);

    all->n_known_vips = c->n_vips;
    FOR_DIRECTIVES(section, c->haproxy, "*") {
        struct directive *bind = directive_next(section->children, "bind");

        if (is_disabled(c, section)) {
            verdict_give(c, section, CONVERT_NEEDLESS, "It is disabled.");
        } else if (directive_is(section, "listen, frontend")) {
            add_frontend(c, all, section);
        } else if (bind != NULL && directive_is(section, "global, defaults, backend")) {
            verdict_give(c, bind, CONVERT_ERROR,
                         "It is outside of a frontend. Check the line that begins its section.");
        }
    }
    /* The socket of one address goes before a wildcard with the same port. */
    for (int wildcards = 0; wildcards <= 1; wildcards++) {
        for (size_t i = 0; i < all->n_items; i++) {
            if (all->items[i].is_wildcard == wildcards) {
                serve(c, all, &all->items[i]);
            }
        }
    }
    judge_other_sections(c, all->haproxy_stays);
    haproxy_add_log_files(c);
    c->replaces_haproxy = all->n_items > 0 && !all->haproxy_stays;
    FOR_DIRECTIVES(section, c->haproxy, "listen, frontend") {
        if (!is_disabled(c, section)) {
            name_cluster_port(c, section);
        }
    }
}
