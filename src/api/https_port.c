#include "api/https_port.h"

#include "api/endpoint.h"
#include "tunnel/resolver.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

/* A link has its TCP socket and a pair of sockets. */
#define DESCRIPTORS_PER_LINK 3

/* Remote clients get at most a third of the process's descriptors. */
static unsigned count_links(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return HTTPS_LINKS_MAX;
    }
    return (unsigned)MAX(2, MIN(HTTPS_LINKS_MAX, limit.rlim_cur / 3 / DESCRIPTORS_PER_LINK));
}

static int open_server(struct https_port *port, struct error *error)
{
    struct http_server_options options = {
        .loop = port->api->loop,
        .limits = api_http_limits(),
        .handler = port->handler,
        .error_body = api_error_body,
        .data = port->api,
    };

    /* Fewer than links, so that an idle connection is closed for a new one before links run out. */
    options.limits.connections = MIN(HTTPS_CONNECTIONS_MAX, count_links() / 2);
    options.limits.memory_size = HTTPS_MEMORY_MAX;
    return http_server_open(&options, &port->server, error);
}

int https_port_set_certificate(struct https_port *port, struct certificate *certificate,
                               struct error *error)
{
    struct tunnel_options options = {
        .certificate = certificate, .on_accept = endpoint_accept, .links_max = count_links()};
    int rv = ERROR_NONE;

    if (port->tunnel != NULL) {
        tunnel_set_certificate(port->tunnel, certificate);
        return ERROR_NONE;
    }
    if (port->server == NULL) {
        rv = open_server(port, error);
    }
    if (rv == ERROR_NONE && port->endpoint == NULL) {
        rv = endpoint_open(port->api->loop, NULL, NULL, &port->endpoint, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    endpoint_set_server(port->endpoint, port->server);
    options.data = port->endpoint;
    return tunnel_start(&options, &port->tunnel, error);
}

/* The caller of https_port_listen() polls. */
static void on_answer(void *data)
{
    (void)data;
}

static int look_up(struct https_port *port, const char *name, struct address_list *ret_list,
                   struct error *error)
{
    struct resolution resolution;
    int rv = ERROR_NONE;

    if (port->resolver == NULL) {
        rv = resolver_open(NULL, NULL, on_answer, NULL, &port->resolver, error);
    }
    if (rv == ERROR_NONE && strcmp(port->name, name) != 0) {
        rv = resolver_ask(port->resolver, name, &port->look_up, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    resolver_get(port->resolver, name, port->look_up, 0, &resolution);
    snprintf(port->name, sizeof port->name, "%s", resolution.has_ended ? "" : name);
    if (!resolution.has_ended) {
        return error_set(error, ERROR_BUSY, "%s is being looked up", name);
    }
    if (resolution.answer.n_items == 0) {
        return resolution_explain(&resolution, name, ERROR_INVALID, error);
    }
    *ret_list = resolution.answer;
    return ERROR_NONE;
}

/* Lists the numeric addresses to try in turn. */
static int resolve(struct https_port *port, const char *address, struct address_list *list,
                   struct error *error)
{
    static const char any[] = "[::]:";
    char ipv4[ADDRESS_NUMERIC_SIZE];

    if (address_has_name(address)) {
        return look_up(port, address, list, error);
    }
    address_list_add(list, address);
    if (strncmp(address, any, strlen(any)) == 0) {
        /* For a kernel without IPv6. */
        snprintf(ipv4, sizeof ipv4, "0.0.0.0:%.5s", address + strlen(any));
        address_list_add(list, ipv4);
    }
    return ERROR_NONE;
}

int https_port_listen(struct https_port *port, const char *address, struct error *error)
{
    struct address_list list = {.n_items = 0};
    int rv = resolve(port, address, &list, error);

    for (size_t i = 0; i < list.n_items && rv != ERROR_CONFLICT; i++) {
        rv = tunnel_listen(port->tunnel, list.items[i], NULL, error);
        if (rv == ERROR_NONE) {
            snprintf(port->address, sizeof port->address, "%s", address);
            return ERROR_NONE;
        }
    }
    https_port_unlisten(port);
    return rv;
}

void https_port_unlisten(struct https_port *port)
{
    if (port->address[0] != '\0') {
        tunnel_unlisten(port->tunnel);
        port->address[0] = '\0';
    }
}

struct http_usage https_port_usage(const struct https_port *port, const char *fingerprint)
{
    return port->server != NULL ? http_server_usage(port->server, fingerprint)
                                : (struct http_usage){0};
}

void https_port_close_client(struct https_port *port, const char *fingerprint, unsigned grace_ms)
{
    if (port->tunnel != NULL) {
        const bool awaits_answer = https_port_usage(port, fingerprint).requests > 0;

        tunnel_close_clients(port->tunnel, fingerprint, awaits_answer ? grace_ms : 0);
    }
}

void https_port_get_metrics(const struct https_port *port, struct tunnel_metrics *ret_metrics)
{
    *ret_metrics = (struct tunnel_metrics){0};
    if (port->tunnel != NULL) {
        tunnel_get_metrics(port->tunnel, ret_metrics);
    }
}

void https_port_stop(struct https_port *port, unsigned drain_ms, void (*stopped)(void *data),
                     void *data)
{
    struct http_server *server = port->server;

    https_port_unlisten(port);
    port->server = NULL;
    if (port->endpoint != NULL) {
        endpoint_set_server(port->endpoint, NULL);
    }
    if (server != NULL) {
        http_server_stop(server, drain_ms, stopped, data);
    } else {
        stopped(data);
    }
}

void https_port_close(struct https_port *port)
{
    tunnel_stop(port->tunnel);
    if (port->endpoint != NULL) {
        endpoint_close(port->endpoint);
    }
    resolver_close(port->resolver);
}
