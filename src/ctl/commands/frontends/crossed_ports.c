#include "ctl/commands/frontends/crossed_ports.h"

#include "ctl/advice.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <string.h>

/* A port and a backend were meant for each other if they have the same member "group". */
struct options {
    json_t *ports;
    json_t *backends;
};

static bool read_options(const struct arguments *arguments, const struct options *options)
{
    struct lbstate_error error;
    json_t *part;

    for (size_t i = 0; i < arguments->ports.n_values; i++) {
        if (endpoint_new_port(arguments->ports.values[i], &part, &error) != LBSTATE_OK) {
            return false;
        }
        xjson_append(options->ports, part);
    }
    for (size_t i = 0; i < arguments->backends.n_values; i++) {
        if (endpoint_new_backend(arguments->backends.values[i], &part, &error) != LBSTATE_OK) {
            return false;
        }
        xjson_append(options->backends, part);
    }
    return true;
}

static void set_group(json_t *parts, size_t i, size_t group)
{
    xjson_set(json_array_get(parts, i), "group", json_integer((json_int_t)group));
}

static bool is_meant_for(const json_t *backend, const json_t *port)
{
    return member_integer(backend, "group") == member_integer(port, "group");
}

/* True: the two options take turns, so that there are at least two groups with both. */
static bool group_by_order(const struct arguments *arguments, const struct options *options)
{
    const size_t n_runs = arguments->n_runs;

    for (size_t i = 0; i < json_array_size(options->ports); i++) {
        set_group(options->ports, i, arguments->ports.runs[i] / 2);
    }
    for (size_t i = 0; i < json_array_size(options->backends); i++) {
        set_group(options->backends, i, arguments->backends.runs[i] / 2);
    }
    return n_runs >= 4 && n_runs % 2 == 0;
}

/* Returns the index of the first of PARTS that has the same member KEY as that at I. */
static size_t find_first(const json_t *parts, size_t i, const char *key)
{
    size_t first = 0;

    while (
        !member_is(json_array_get(parts, first), key, member_text(json_array_get(parts, i), key))) {
        first++;
    }
    return first;
}

/* Makes a group for each value of the member KEY, and returns their number. */
static size_t group_by_member(json_t *parts, const char *key)
{
    size_t n_groups = 0;

    for (size_t i = 0; i < json_array_size(parts); i++) {
        const size_t first = find_first(parts, i, key);

        set_group(parts, i,
                  first == i ? n_groups++
                             : (size_t)member_integer(json_array_get(parts, first), "group"));
    }
    return n_groups;
}

/* True: a host has several backends, with as many target ports in all as there are listen ports. */
static bool group_by_ports(const struct options *options)
{
    const size_t n_hosts = group_by_member(options->backends, "target_address");
    const size_t n_groups = group_by_member(options->ports, "listen_port");

    return n_hosts < json_array_size(options->backends) && n_groups > 1 &&
           group_by_member(options->backends, "target_port") == n_groups;
}

static bool is_one_port(const char *list)
{
    return strpbrk(list, ",-") == NULL;
}

/* Appends the target port of HOST for PORT. False: it hasn't exactly one. */
static bool append_target_port(struct buffer *out, const json_t *backends, const char *host,
                               const json_t *port)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);
        const char *list = member_text(backend, "target_port");

        if (is_meant_for(backend, port) && member_is(backend, "target_address", host)) {
            buffer_append_string(out, list[0] != '\0' ? list : member_text(port, "listen_port"));
            n += is_one_port(list) ? 1 : 2;
        }
    }
    return n == 1;
}

/* Appends "--port tcp:80,443 --backend H:8080,8443". False: that form can't say what was meant. */
static bool append_lists(struct buffer *out, const struct options *options)
{
    const char *protocol = member_text(json_array_get(options->ports, 0), "protocol");
    bool fits = true;

    buffer_printf(out, "--port %s:", protocol);
    for (size_t i = 0; i < json_array_size(options->ports); i++) {
        const json_t *port = json_array_get(options->ports, i);

        buffer_printf(out, "%s%s", i > 0 ? "," : "", member_text(port, "listen_port"));
        fits &=
            member_is(port, "protocol", protocol) && is_one_port(member_text(port, "listen_port"));
    }
    for (size_t i = 0; fits && i < json_array_size(options->backends); i++) {
        const char *host = member_text(json_array_get(options->backends, i), "target_address");
        const bool is_ipv6 = strchr(host, ':') != NULL;

        if (find_first(options->backends, i, "target_address") != i) {
            continue;
        }
        buffer_printf(out, is_ipv6 ? " --backend '[%s]:" : " --backend %s:", host);
        for (size_t j = 0; fits && j < json_array_size(options->ports); j++) {
            buffer_append_string(out, j > 0 ? "," : "");
            fits =
                append_target_port(out, options->backends, host, json_array_get(options->ports, j));
        }
        buffer_append_string(out, is_ipv6 ? "'" : "");
    }
    return fits;
}

static void append_port_command(struct buffer *out, const struct arguments *arguments,
                                const json_t *port)
{
    const char *project = arguments->values[OPTION_PROJECT];

    buffer_append_string(out, "  lbctl lb port set ");
    if (project != NULL) {
        buffer_append_string(out, "--project ");
        text_escape_string(out, project);
        buffer_append_char(out, ' ');
    }
    for (size_t i = 0; i < 2; i++) {
        text_escape_string(out, arguments->words[i]);
        buffer_append_char(out, ' ');
    }
    buffer_printf(out, "%s:%s", member_text(port, "protocol"), member_text(port, "listen_port"));
}

static void append_repair(struct buffer *out, const struct arguments *arguments,
                          const struct options *options)
{
    for (size_t i = 0; i < json_array_size(options->ports); i++) {
        const json_t *port = json_array_get(options->ports, i);
        const char *before = " target_backend='";

        append_port_command(out, arguments, port);
        for (size_t j = 0; j < json_array_size(options->backends); j++) {
            const json_t *backend = json_array_get(options->backends, j);

            if (is_meant_for(backend, port)) {
                buffer_printf(out, "%s%s", before, member_text(backend, "name"));
                before = ",";
            }
        }
        buffer_append_string(out, "'\n");
    }
}

static void print(const struct ctl *ctl, const struct options *options)
{
    struct buffer lists = {0};
    struct buffer text = {0};

    buffer_append_string(&text, "Warning: Each --port sends to every --backend, whatever their "
                                "order. ");
    if (append_lists(&lists, options)) {
        buffer_printf(&text,
                      "To give each port its own target port, delete the load balancer, and create "
                      "it with:\n  %s\n",
                      xalloc_string(&lists));
    } else {
        buffer_append_string(&text, "To give each port its own backends, run:\n");
        append_repair(&text, ctl->arguments, options);
    }
    fputs(xalloc_string(&text), ctl->err);
    buffer_close(&lists);
    buffer_close(&text);
}

void crossed_ports_warn(const struct ctl *ctl)
{
    const struct options options = {xalloc_check(json_array()), xalloc_check(json_array())};

    if (advice_is_wanted(ctl) && read_options(ctl->arguments, &options) &&
        (group_by_order(ctl->arguments, &options) || group_by_ports(&options))) {
        print(ctl, &options);
    }
    json_decref(options.ports);
    json_decref(options.backends);
}
