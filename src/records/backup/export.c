#include "records/backup/export.h"

#include "entity/cluster_group.mapper.h"
#include "entity/network.mapper.h"
#include "entity/project.mapper.h"
#include "entity/store_journal.queries.h"
#include "records/cluster/certificates.h"
#include "records/cluster/groups.h"
#include "records/cluster/server.h"
#include "records/lookup.h"
#include "records/owners.h"
#include "records/pages.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "store/schema_views.h"

#include <assert.h>
#include <string.h>
#include <time.h>

#define PIECE_SIZE ((size_t)64 * 1024)

struct exporter {
    const struct store_export_request *request;
    struct store_tx *tx;
    struct buffer piece; /* The text that hasn't been passed on yet. */
    struct json_writer w;
    enum record_kind kind; /* Of the records that are being written. */
    bool is_in_section;    /* For write_new_section(). */
};

static int flush(struct exporter *e, struct error *error)
{
    const struct store_document *document = &e->request->document;
    int rv = buffer_failed(&e->piece) ? error_no_memory(error)
                                      : document->take(document->data, e->tx->db->context,
                                                       e->piece.data, e->piece.size, error);

    buffer_reset(&e->piece);
    return rv;
}

static int flush_if_full(struct exporter *e, struct error *error)
{
    return e->piece.size >= PIECE_SIZE || buffer_failed(&e->piece) ? flush(e, error) : ERROR_NONE;
}

/* Ends the record with ID. Each record has its own line, so that files can be compared by line. */
static int end_record(struct exporter *e, enum record_kind kind, int64_t id, struct error *error)
{
    const char *owner = "";
    int rv = record_entity(kind)->owner_offset == 0
                 ? ERROR_NONE
                 : owner_get(e->tx, kind, id, e->tx->arena, &owner, error);

    if (rv == ERROR_NONE && owner[0] != '\0') {
        json_write_member(&e->w, "owner", owner);
    }
    json_write_object_end(&e->w);
    buffer_append_char(&e->piece, '\n');
    return rv;
}

/* -- Going through a table ------------------------------------------------- */

#define PAGE_ROWS 256

/* What an export goes through. Each is in the order of its names, which a restore keeps, unlike ids. */
enum table { GROUPS, DEFAULT_GROUP, PROJECTS, UPLINKS, OTHER_NETWORKS, RECORDS_OF_KIND };

typedef int (*write_row)(struct exporter *e, const struct page_key *row, struct error *error);

/* Reads the page after LAST. NETWORK_ID is for the records of a kind in networks. */
static int read_page(const struct exporter *e, enum table table, int64_t network_id,
                     const struct page_key *last, struct arena *arena,
                     struct page_key_list *ret_page, struct error *error)
{
    const char *project = e->request->project[0] == '\0' ? NULL : e->request->project;
    const struct kind_page page = {network_id, last->name, PAGE_ROWS, .is_export = true};
    struct db_tx *db = e->tx->db;

    switch (table) {
    case GROUPS:
    case DEFAULT_GROUP:
        return query_cluster_group_export(db, table == DEFAULT_GROUP, last->name, PAGE_ROWS, arena,
                                          ret_page, error);
    case PROJECTS:
        return query_project_export(db, project, last->name, PAGE_ROWS, arena, ret_page, error);
    case UPLINKS:
        return query_network_export_uplinks(db, project, last->project, last->name, PAGE_ROWS,
                                            arena, ret_page, error);
    case OTHER_NETWORKS:
        return query_network_export(db, project, last->project, last->name, PAGE_ROWS, arena,
                                    ret_page, error);
    case RECORDS_OF_KIND:
        break;
    }
    return store_page_of_kind(db, e->kind, &page, arena, ret_page, error);
}

/* What WRITE reads is freed after each row. */
static int write_page(struct exporter *e, const struct page_key_list *page, write_row write,
                      struct error *error)
{
    struct arena *arena = e->tx->arena;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < page->n_objects; i++) {
        struct arena scratch = {0};

        e->tx->arena = &scratch;
        rv = write(e, &page->objects[i], error);
        e->tx->arena = arena;
        arena_close(&scratch);
        if (rv == ERROR_NONE) {
            rv = flush_if_full(e, error);
        }
    }
    return rv;
}

static int write_rows(struct exporter *e, enum table table, int64_t network_id, write_row write,
                      struct error *error)
{
    struct page_key last = {.project = "", .name = ""};
    struct arena arena = {0}; /* Of the page that LAST points into. */
    int rv;

    for (;;) {
        struct page_key_list page = {0};
        struct arena next = {0};

        rv = read_page(e, table, network_id, &last, &next, &page, error);
        arena_close(&arena);
        arena_take(&arena, &next);
        if (rv == ERROR_NONE) {
            rv = write_page(e, &page, write, error);
        }
        if (rv != ERROR_NONE || page.n_objects < PAGE_ROWS) {
            break;
        }
        last = page.objects[PAGE_ROWS - 1];
    }
    arena_close(&arena);
    return rv;
}

/* -- The server ------------------------------------------------------------ */

static int write_settings(struct exporter *e, struct error *error)
{
    struct string_map config;
    int rv = store_server_load(e->tx, &config, error);

    if (rv == ERROR_NONE) {
        json_write_map(&e->w, &config);
    }
    return rv;
}

static int write_group(struct exporter *e, const struct page_key *row, struct error *error)
{
    struct store_group_request get = {.name = row->name};
    int rv = store_group_get(&get.base, e->tx, error);

    if (rv == ERROR_NONE) {
        record_v2_write(&e->w, RECORD_CLUSTER_GROUP, &get.groups->record);
    }
    return rv;
}

/* The default group is the last one: a member can leave it only when it has another group. */
static int write_groups(struct exporter *e, struct error *error)
{
    int rv;

    json_write_array_begin(&e->w);
    rv = write_rows(e, GROUPS, 0, write_group, error);
    if (rv == ERROR_NONE) {
        rv = write_rows(e, DEFAULT_GROUP, 0, write_group, error);
    }
    json_write_array_end(&e->w);
    return rv;
}

/* Without certificates the member is omitted, so that released programs can import the document. */
static int write_certificates(struct exporter *e, struct error *error)
{
    struct store_certificate_request all = {.now_s = 0};
    int rv = store_certificate_list(&all.base, e->tx, error);

    if (rv != ERROR_NONE || all.n_found == 0) {
        return rv;
    }
    json_write_key(&e->w, "certificates");
    json_write_array_begin(&e->w);
    for (size_t i = 0; rv == ERROR_NONE && i < all.n_found; i++) {
        record_v2_write(&e->w, RECORD_CERTIFICATE, &all.found[i].record);
        buffer_append_char(&e->piece, '\n');
        rv = flush_if_full(e, error);
    }
    json_write_array_end(&e->w);
    return rv;
}

/* The row of the newest change's request id has its time. That row is never pruned. */
static int write_changed_at(struct exporter *e, struct error *error)
{
    char text[sizeof "2000-01-01T00:00:00Z"] = "";
    int64_t time_s;
    struct tm date;
    time_t time;
    int rv = query_store_requests_get_newest_time(e->tx->db, &time_s, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    time = (time_t)time_s;
    if (time != 0 && gmtime_r(&time, &date) != NULL) {
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &date);
    }
    json_write_member(&e->w, "changed_at", text);
    return ERROR_NONE;
}

static int write_server(struct exporter *e, struct error *error)
{
    int rv;

    json_write_key(&e->w, "server");
    json_write_object_begin(&e->w);
    json_write_key(&e->w, "config");
    rv = write_settings(e, error);
    if (rv == ERROR_NONE) {
        json_write_key(&e->w, "cluster_groups");
        rv = write_groups(e, error);
    }
    if (rv == ERROR_NONE) {
        rv = write_certificates(e, error);
    }
    if (rv == ERROR_NONE) {
        rv = write_changed_at(e, error);
    }
    json_write_object_end(&e->w);
    return rv;
}

/* -- Projects and networks ------------------------------------------------- */

/* Begins the record of a project or network with the members that both have. */
static void begin_record(struct json_writer *w, const char *name, const char *description,
                         const struct string_map *config)
{
    json_write_object_begin(w);
    json_write_member(w, "name", name);
    json_write_member(w, "description", description);
    json_write_key(w, "config");
    json_write_map(w, config);
    json_write_bool_member(w, "exact", true);
}

static int write_project(struct exporter *e, const struct page_key *row, struct error *error)
{
    struct project project;
    int rv = project_get_one(e->tx->db, row->name, e->tx->arena, &project, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    begin_record(&e->w, project.name, project.description, &project.config);
    json_type_write_added(&e->w, &project_json, &project);
    if (strcmp(project.name, PROJECT_DEFAULT) == 0 && e->request->project[0] == '\0') {
        rv = write_server(e, error);
    }
    return rv != ERROR_NONE ? rv : end_record(e, RECORD_PROJECT, project.id, error);
}

static int write_projects(struct exporter *e, struct error *error)
{
    int rv;

    json_write_array_begin(&e->w);
    rv = write_rows(e, PROJECTS, 0, write_project, error);
    json_write_array_end(&e->w);
    return rv;
}

static int write_network(struct exporter *e, const struct page_key *row, struct error *error)
{
    struct network_selector selector = network_by_id(row->id);
    const struct network *network;
    struct network_list list;
    int rv = network_get_many(e->tx->db, &selector, 1, e->tx->arena, &list, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    assert(list.n_objects == 1);
    network = list.objects;
    begin_record(&e->w, network->name, network->description, &network->config);
    json_write_member(&e->w, "project", network->project_name);
    json_write_member(&e->w, "type", network_type_name(network->type));
    json_type_write_added(&e->w, &network_json, network);
    return end_record(e, RECORD_NETWORK, network->id, error);
}

static int write_networks(struct exporter *e, struct error *error)
{
    int rv;

    json_write_array_begin(&e->w);
    rv = write_rows(e, UPLINKS, 0, write_network, error);
    if (rv == ERROR_NONE) {
        rv = write_rows(e, OTHER_NETWORKS, 0, write_network, error);
    }
    json_write_array_end(&e->w);
    return rv;
}

/* -- The other kinds ------------------------------------------------------- */

static int write_record(struct exporter *e, const struct page_key *row, struct error *error)
{
    const struct json_type *type = record_entity(e->kind)->stored;
    const int64_t id = row->id;
    void *record = arena_calloc(e->tx->arena, 1, type->size);
    int rv = record == NULL ? error_no_memory(error)
                            : record_load(e->tx, e->kind, id, e->tx->arena, record, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    json_write_object_begin(&e->w);
    json_type_write_members(&e->w, type, record);
    return end_record(e, e->kind, id, error);
}

/* NETWORK_ID is unused for a kind that isn't in networks. */
static int write_records(struct exporter *e, int64_t network_id, struct error *error)
{
    int rv;

    json_write_array_begin(&e->w);
    rv = write_rows(e, RECORDS_OF_KIND, network_id, write_record, error);
    json_write_array_end(&e->w);
    return rv;
}

static int write_records_of(struct exporter *e, const struct page_key *network, struct error *error)
{
    const char *key = arena_printf(e->tx->arena, "%s/%s", network->project, network->name);

    if (key == NULL) {
        return error_no_memory(error);
    }
    json_write_key(&e->w, key);
    return write_records(e, network->id, error);
}

/* Begins the section before its first network, and omits networks without records. */
static int write_any_records_of(struct exporter *e, const struct page_key *network,
                                struct error *error)
{
    const struct mapper_kind *entity = record_entity(e->kind);
    size_t count = 0;
    int rv = mapper_kind_count(e->tx->db, entity, network->id, 1, &count, error);

    if (rv != ERROR_NONE || count == 0) {
        return rv;
    }
    if (!e->is_in_section) {
        json_write_key(&e->w, entity->section);
        json_write_object_begin(&e->w);
        e->is_in_section = true;
    }
    return write_records_of(e, network, error);
}

/* For a kind that released programs don't know. They can import a document without its records. */
static int write_new_section(struct exporter *e, struct error *error)
{
    int rv = write_rows(e, OTHER_NETWORKS, 0, write_any_records_of, error);

    if (e->is_in_section) {
        json_write_object_end(&e->w);
        e->is_in_section = false;
    }
    return rv;
}

/* -- The document ---------------------------------------------------------- */

static bool has_section(const struct exporter *e)
{
    return record_kind_is_stored(e->tx, e->kind) && !record_entity(e->kind)->is_only_watched &&
           (e->kind == RECORD_PROJECT || record_entity(e->kind)->n_parents > 0 ||
            e->request->project[0] == '\0');
}

static int write_section(struct exporter *e, struct error *error)
{
    int rv;

    if (record_kind_is_frontend(e->kind) && record_describe(e->kind)->schema != 0) {
        return write_new_section(e, error);
    }
    json_write_key(&e->w, record_entity(e->kind)->section);
    if (e->kind == RECORD_PROJECT) {
        return write_projects(e, error);
    }
    if (e->kind == RECORD_NETWORK) {
        return write_networks(e, error);
    }
    if (record_entity(e->kind)->n_parents == 0) {
        return write_records(e, 0, error);
    }
    json_write_object_begin(&e->w);
    rv = write_rows(e, OTHER_NETWORKS, 0, write_records_of, error);
    json_write_object_end(&e->w);
    return rv;
}

int store_export(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct exporter e = {.request = (const struct store_export_request *)request, .tx = tx};
    struct store_projects projects;
    int rv = schema_views_create(tx, error);

    if (rv == ERROR_NONE && e.request->project[0] != '\0') {
        rv = store_find_projects(tx, e.request->project, &projects, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    json_writer_init(&e.w, &e.piece, false);
    json_write_object_begin(&e.w);
    for (e.kind = 0; rv == ERROR_NONE && e.kind < RECORD_N_KINDS; e.kind++) {
        rv = has_section(&e) ? write_section(&e, error) : ERROR_NONE;
    }
    json_write_object_end(&e.w);
    if (rv == ERROR_NONE) {
        rv = flush(&e, error);
    }
    buffer_close(&e.piece);
    return rv;
}
