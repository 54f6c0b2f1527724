#include "store/export.h"

#include "entity/network.mapper.h"
#include "entity/network_frontend.mapper.h"
#include "entity/project.mapper.h"
#include "rules/network.h"
#include "rules/project.h"
#include "store/server.h"
#include "store/schema_views.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

static void write_config(struct json_writer *w, const struct string_map *config)
{
    json_write_key(w, "config");
    json_write_map(w, config);
}

/* Begins the record of a project or network with the members that both have. */
static void begin_record(struct json_writer *w, const char *name, const char *description,
                         const struct string_map *config)
{
    json_write_object_begin(w);
    json_write_member(w, "name", name);
    json_write_member(w, "description", description);
    write_config(w, config);
    json_write_key(w, "exact");
    json_write_bool(w, true);
}

/* Each record has its own line, so that files can be compared by line. */
static int end_line(struct json_writer *w, struct error *error)
{
    buffer_append_char(w->buffer, '\n');
    if (buffer_failed(w->buffer)) {
        return error_no_memory(error);
    }
    if (w->buffer->size > STORE_EXPORT_SIZE_MAX) {
        return error_set(error, ERROR_TOO_LARGE, "All records together take more than %zu bytes",
                         STORE_EXPORT_SIZE_MAX);
    }
    return ERROR_NONE;
}

/* The row of the newest change's request id has its time. That row is never pruned. */
static int write_changed_at(struct json_writer *w, struct store_tx *tx, struct error *error)
{
    static const char sql[] = "SELECT coalesce(max(committed_at), 0) FROM store_requests";
    char text[sizeof "2000-01-01T00:00:00Z"] = "";
    struct db_rows rows;
    struct tm date;
    time_t time;
    int rv = db_conn_query_sql(tx->db->conn, tx->db->context, sql, 1, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    time = (time_t)rows.values[0].integer;
    if (time != 0 && gmtime_r(&time, &date) != NULL) {
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &date);
    }
    json_write_member(w, "changed_at", text);
    return ERROR_NONE;
}

static int write_server(struct json_writer *w, struct store_tx *tx, struct error *error)
{
    struct string_map config;
    int rv = store_server_load(tx, &config, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    json_write_key(w, "server");
    json_write_object_begin(w);
    write_config(w, &config);
    rv = write_changed_at(w, tx, error);
    json_write_object_end(w);
    return rv;
}

static int write_projects(struct json_writer *w, struct store_tx *tx, struct error *error)
{
    struct project_list list;
    int rv = project_get_many(tx->db, NULL, 0, tx->arena, &list, error);

    json_write_key(w, "projects");
    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < list.n_objects; i++) {
        const struct project *project = &list.objects[i];

        begin_record(w, project->name, project->description, &project->config);
        if (strcmp(project->name, PROJECT_DEFAULT) == 0) {
            rv = write_server(w, tx, error);
        }
        json_write_object_end(w);
        if (rv == ERROR_NONE) {
            rv = end_line(w, error);
        }
    }
    json_write_array_end(w);
    return rv;
}

static int write_networks(struct json_writer *w, const struct network_list *list,
                          struct error *error)
{
    int rv = ERROR_NONE;

    json_write_key(w, "networks");
    json_write_array_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < list->n_objects; i++) {
        const struct network *network = &list->objects[i];

        begin_record(w, network->name, network->description, &network->config);
        json_write_member(w, "project", network->project_name);
        json_write_member(w, "type", network_type_name(network->type));
        json_write_object_end(w);
        rv = end_line(w, error);
    }
    json_write_array_end(w);
    return rv;
}

/* Writes the frontends of one network, without the brackets of the array. The caller clears ARENA
 * after each network. */
typedef int (*write_frontends)(struct json_writer *w, struct store_tx *tx, int64_t network_id,
                               struct arena *arena, struct error *error);

static int write_load_balancers(struct json_writer *w, struct store_tx *tx, int64_t network_id,
                                struct arena *arena, struct error *error)
{
    struct network_load_balancer_selector selector =
        network_load_balancer_by_network_id(network_id);
    struct network_load_balancer_list list;
    int rv = network_load_balancer_get_many(tx->db, &selector, 1, arena, &list, error);

    for (size_t i = 0; rv == ERROR_NONE && i < list.n_objects; i++) {
        network_load_balancer_to_json(w, &list.objects[i]);
        rv = end_line(w, error);
    }
    return rv;
}

static int write_forwards(struct json_writer *w, struct store_tx *tx, int64_t network_id,
                          struct arena *arena, struct error *error)
{
    struct network_forward_selector selector = network_forward_by_network_id(network_id);
    struct network_forward_list list;
    int rv = network_forward_get_many(tx->db, &selector, 1, arena, &list, error);

    for (size_t i = 0; rv == ERROR_NONE && i < list.n_objects; i++) {
        network_forward_to_json(w, &list.objects[i]);
        rv = end_line(w, error);
    }
    return rv;
}

/* Holds the frontends of only one network in memory at a time. */
static int write_frontend_map(struct json_writer *w, struct store_tx *tx, const char *member,
                              const struct network_list *networks, write_frontends write,
                              struct error *error)
{
    struct arena arena = {0};
    int rv = ERROR_NONE;

    json_write_key(w, member);
    json_write_object_begin(w);
    for (size_t i = 0; rv == ERROR_NONE && i < networks->n_objects; i++) {
        const struct network *network = &networks->objects[i];
        const char *key;

        if (!network_type_has_frontends(network->type)) {
            continue;
        }
        key = arena_printf(&arena, "%s/%s", network->project_name, network->name);
        if (key == NULL) {
            rv = error_no_memory(error);
            break;
        }
        json_write_key(w, key);
        json_write_array_begin(w);
        rv = write(w, tx, network->id, &arena, error);
        json_write_array_end(w);
        arena_close(&arena);
    }
    json_write_object_end(w);
    arena_close(&arena);
    return rv;
}

/* Orders by name, not by id, because a restore changes the ids of projects. */
static int compare_networks(const void *a, const void *b)
{
    const struct network *x = a;
    const struct network *y = b;
    int order = strcmp(x->project_name, y->project_name);

    return order != 0 ? order : strcmp(x->name, y->name);
}

int store_export(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct json_writer *w = ((struct store_export_request *)request)->json;
    struct network_list networks;
    int rv = schema_views_create(tx, error);

    if (rv == ERROR_NONE) {
        rv = network_get_many(tx->db, NULL, 0, tx->arena, &networks, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (networks.n_objects > 1) {
        qsort(networks.objects, networks.n_objects, sizeof *networks.objects, compare_networks);
    }
    json_write_object_begin(w);
    rv = write_projects(w, tx, error);
    if (rv == ERROR_NONE) {
        rv = write_networks(w, &networks, error);
    }
    if (rv == ERROR_NONE) {
        rv = write_frontend_map(w, tx, "load_balancers", &networks, write_load_balancers, error);
    }
    if (rv == ERROR_NONE) {
        rv = write_frontend_map(w, tx, "forwards", &networks, write_forwards, error);
    }
    json_write_object_end(w);
    return rv;
}
