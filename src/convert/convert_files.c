#include "convert/convert_files.h"

#include "convert/haproxy.h"
#include "convert/keepalived.h"
#include "convert/local_files.h"
#include "convert/options.h"
#include "convert/records.h"
#include "convert/verdict.h"
#include "convert/name_list.h"

#include <stdio.h>
#include <string.h>

/* nginx shares `listen` and `include` with the two programs, but ends its statements with a semicolon. */
static bool is_of_nginx(const char *word, const char *line)
{
    size_t size = strcspn(line, "#\n");

    while (size > 0 && line[size - 1] == ' ') {
        size--;
    }
    return size > 0 && line[size - 1] == ';' &&
           name_in_list(word, "listen, include, server, user, worker_*, load_module, proxy_pass");
}

/* The first keyword that only one of the two programs has tells the format. */
static int read_file(struct conversion *c, struct input_file *file, struct error *error)
{
    bool is_empty = true;

    for (const char *line = file->rest; *line != '\0'; line += strcspn(line, "\n")) {
        char word[32];

        line += strspn(line, " \n");
        snprintf(word, sizeof word, "%.*s", (int)strcspn(line, " \n{#!"), line);
        if (is_of_nginx(word, line)) {
            return error_set(error, ERROR_INVALID,
                             "%s: This is a file of nginx, which can't be converted. Leave it out, "
                             "and keep nginx behind a floating address",
                             file->place.file);
        }
        if (name_in_list(word, HAPROXY_SECTIONS)) {
            return haproxy_read(c, file, error);
        }
        if (name_in_list(word, KEEPALIVED_BLOCKS ", include*, @*")) {
            return keepalived_read(c, file, error);
        }
        is_empty &= strchr("#!", *line) != NULL;
    }
    return is_empty ? ERROR_NONE
                    : error_set(error, ERROR_INVALID,
                                "%s: The file has no block of keepalived, such as vrrp_instance, "
                                "and no section of HAProxy, such as frontend",
                                file->place.file);
}

static const char *node_of_file(const struct convert_options *options, size_t i)
{
    return i < options->nodes.n_items ? options->nodes.items[i] : NULL;
}

/* Returns the first name of a node that sorts after PREVIOUS, which may be NULL. */
static const char *find_next_node(const struct convert_options *options, const char *previous)
{
    const char *next = NULL;

    for (size_t i = 0; i < options->files.n_items; i++) {
        const char *node = node_of_file(options, i);

        if (node != NULL && (previous == NULL || strcmp(node, previous) > 0) &&
            (next == NULL || strcmp(node, next) < 0)) {
            next = node;
        }
    }
    return next;
}

static int read_files_of_node(struct conversion *c, struct error *error)
{
    const char *name = c->nodes[c->node];
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < c->options->files.n_items; i++) {
        const char *node = node_of_file(c->options, i);
        struct input_file file;

        if (node == NULL || name == NULL ? node != name : strcmp(node, name) != 0) {
            continue;
        }
        rv = input_file_load(c, c->options->files.items[i], &file, error);
        if (rv == ERROR_NONE && !file.is_repeated) {
            rv = read_file(c, &file, error);
        }
    }
    return rv;
}

/* The nodes are read in the order of their names, so their order in the command doesn't matter. */
static int read_files(struct conversion *c, struct error *error)
{
    const char *next;
    int rv;

    c->keepalived = conversion_alloc(c, sizeof *c->keepalived);
    c->haproxy = conversion_alloc(c, sizeof *c->haproxy);
    c->keepalived->keyword = c->haproxy->keyword = "";
    c->keepalived->is_used = c->haproxy->is_used = true;
    rv = read_files_of_node(c, error);
    while (rv == ERROR_NONE && (next = find_next_node(c->options, c->nodes[c->node])) != NULL) {
        if (c->n_nodes == CONVERT_NODES_MAX) {
            return error_set(error, ERROR_INVALID, "There are more than %d nodes",
                             CONVERT_NODES_MAX);
        }
        c->node = ++c->n_nodes;
        c->nodes[c->node] = next;
        rv = read_files_of_node(c, error);
    }
    return rv;
}

static void fill_vip_table(struct conversion *c)
{
    for (size_t i = 0; i < c->options->vips.n_items; i++) {
        struct ip ip;

        if (ip_parse(c->options->vips.items[i], &ip)) {
            vip_table_add(c, NULL, &ip);
        }
    }
    keepalived_add_vips(c);
    keepalived_add_listeners(c); /* IPVS takes a packet before a socket of HAProxy can. */
    haproxy_add_listeners(c);
    keepalived_add_failover(c);
    for (size_t i = 0; i < c->n_vips; i++) {
        if (c->vips[i]->origin != NULL) {
            convert_make_config(c, c->vips[i]);
        }
    }
}

static int check_named_vips(const struct conversion *c, const char *flag,
                            const struct convert_list *list, struct error *error)
{
    for (size_t i = 0; i < list->n_items; i++) {
        struct ip ip;

        convert_option_split(list->items[i], &ip);
        if (ip.family != 0 && vip_table_find(c, &ip) == NULL) {
            return error_set(error, ERROR_INVALID, "%s %s names no VIP of the files", flag,
                             list->items[i]);
        }
    }
    return ERROR_NONE;
}

static int check_flags_apply(const struct conversion *c, struct error *error)
{
    int rv;

    for (size_t i = 0; i < c->n_vips; i++) {
        const char *vip = c->vips[i]->text;

        if (c->vips[i]->origin == NULL) {
            return error_set(error, ERROR_INVALID,
                             "Nothing in the files listens on --vip %s. To move frontends there "
                             "from another address, give --host ADDRESS=%s",
                             vip, vip);
        }
    }
    rv = check_named_vips(c, "--check-port", &c->options->check_ports, error);
    return rv != ERROR_NONE ? rv : check_named_vips(c, "--prefer", &c->options->preferred, error);
}

static int translate(struct conversion *c, struct convert_result *result, struct error *error)
{
    keepalived_judge_includes(c);
    fill_vip_table(c);
    if (!c->has_failed && c->n_vips > 0) {
        int rv = check_flags_apply(c, error);

        if (rv != ERROR_NONE) {
            return rv;
        }
        result->records = convert_make_records(c);
    }
    verdict_finish(c, result);
    if (result->n_statements[CONVERT_UNSAFE] + result->n_statements[CONVERT_ERROR] > 0) {
        json_decref(result->records);
        result->records = NULL;
    } else if (c->n_vips == 0) {
        return error_set(
            error, ERROR_INVALID,
            "The files have no VIP: no virtual_ipaddress, no virtual_server with an address, and "
            "no frontend for other machines. Name all files of the configuration");
    } else {
        result->local_files = local_files_list(c);
        result->loses_proxy_features = c->loses_proxy_features;
        result->assumes_root = c->assumes_root;
        result->runs_check_scripts = c->runs_check_scripts;
    }
    return ERROR_NONE;
}

int convert_files(const struct convert_options *options, const struct convert_io *io,
                  struct convert_result *ret_result, struct error *error)
{
    struct conversion c = {.options = options, .io = io};
    struct convert_result result = {0};
    int rv = read_files(&c, error);

    rv = rv != ERROR_NONE ? rv : translate(&c, &result, error);
    hash_table_close(&c.index);
    arena_take(&result.arena, &c.arena);
    if (rv == ERROR_NONE) {
        *ret_result = result;
    } else {
        convert_result_close(&result);
    }
    return rv;
}

void convert_result_close(struct convert_result *result)
{
    json_decref(result->records);
    arena_close(&result->arena);
}
