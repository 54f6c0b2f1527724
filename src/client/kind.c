#include "client/kind.h"

#include "client/call.h"
#include "client/fail.h"
#include "client/path.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *lbstate_kind_name(enum lbstate_kind kind)
{
    return shape_enum_word(kind_words, (int)kind);
}

const struct kind *kind_find(enum lbstate_kind id)
{
    return lbstate_kind_name(id) != NULL ? kind_table[id - 1] : NULL;
}

bool kind_is_watched(enum lbstate_kind id)
{
    const struct kind *kind = kind_find(id);

    return kind != NULL && kind->parent != KIND_IN_LOAD_BALANCER;
}

const char *kind_record_name(const struct kind *kind, const void *record)
{
    const char *name;

    memcpy(&name, (const char *)record + kind->name_offset, sizeof name);
    return name;
}

int64_t kind_record_revision(const struct kind *kind, const void *record)
{
    int64_t revision;

    memcpy(&revision, (const char *)record + kind->revision_offset, sizeof revision);
    return revision;
}

/* NULL would end the parts of a path, and so address the collection. "" is refused. */
static const char *required(const char *name)
{
    return name != NULL ? name : "";
}

/* Makes the path of the collection or, unless NAME is NULL, of a record in it. */
static int make_path(const struct place *place, const char *name, char **ret_path,
                     struct lbstate_error *error)
{
    if (place->kind->parent == KIND_IN_LOAD_BALANCER) {
        return lbstate_path(ret_path, error, "2.0", "networks", required(place->network),
                            "load-balancers", required(place->load_balancer),
                            place->kind->collection, name, NULL);
    }
    if (place->kind->parent == KIND_IN_NETWORK) {
        return lbstate_path(ret_path, error, "2.0", "networks", required(place->network),
                            place->kind->collection, name, NULL);
    }
    return lbstate_path(ret_path, error, "2.0", place->kind->collection, name, NULL);
}

static const char *project_of(const struct lbstate_client *client, const struct place *place)
{
    if (place->kind->parent == KIND_IN_NOTHING) {
        return NULL;
    }
    return place->project != NULL ? place->project : client_settings(client)->project;
}

static int encode(const struct kind *kind, const void *record, struct buffer *body,
                  struct lbstate_problem *problem)
{
    struct json_writer w;
    int rv;

    json_writer_init(&w, body, false);
    rv = shape_encode(&w, kind->shape, record, problem);
    if (rv == LBSTATE_OK && buffer_string(body) == NULL) {
        return client_no_memory(&problem->error);
    }
    return rv;
}

/* Sends one request. NAME, OWNER, RECORD and RET_RECORD may be NULL. */
static int call(struct lbstate_client *client, const struct place *place, const char *method,
                const char *name, const char *owner, const void *record, int64_t if_revision,
                void *ret_record, struct lbstate_problem *problem)
{
    struct lbstate_request request = {.method = method, .project = project_of(client, place)};
    struct buffer target = {0};
    struct buffer body = {0};
    char etag[sizeof "\"-9223372036854775808\""];
    char *path = NULL;
    int rv;

    problem_clear(problem);
    if (if_revision != LBSTATE_ANY_REVISION) {
        snprintf(etag, sizeof etag, "\"%" PRId64 "\"", if_revision);
        request.if_match = etag;
    }
    rv = make_path(place, name, &path, &problem->error);
    if (rv == LBSTATE_OK) {
        buffer_append_string(&target, path);
        path_add_query(&target, "owner", owner);
        request.path = buffer_string(&target);
        rv = request.path != NULL ? LBSTATE_OK : client_no_memory(&problem->error);
    }
    if (rv == LBSTATE_OK && record != NULL) {
        rv = encode(place->kind, record, &body, problem);
    }
    if (rv == LBSTATE_OK) {
        request.body = body.data;
        rv = client_call_for(client, &request, strcmp(method, "GET") != 0, place->kind->shape,
                             ret_record, problem);
    }
    buffer_close(&body);
    buffer_close(&target);
    free(path);
    return rv;
}

int kind_get(struct lbstate_client *client, const struct place *place, const char *name,
             void *ret_record, struct lbstate_problem *problem)
{
    return call(client, place, "GET", required(name), NULL, NULL, LBSTATE_ANY_REVISION, ret_record,
                problem);
}

int kind_create(struct lbstate_client *client, const struct place *place, const char *owner,
                const void *record, void *ret_record, struct lbstate_problem *problem)
{
    return call(client, place, "POST", NULL, owner, record, LBSTATE_ANY_REVISION, ret_record,
                problem);
}

int kind_update(struct lbstate_client *client, const struct place *place, const void *record,
                void *ret_record, struct lbstate_problem *problem)
{
    return kind_put(client, place, record, kind_record_revision(place->kind, record), ret_record,
                    problem);
}

int kind_put(struct lbstate_client *client, const struct place *place, const void *record,
             int64_t if_revision, void *ret_record, struct lbstate_problem *problem)
{
    return call(client, place, "PUT", required(kind_record_name(place->kind, record)), NULL, record,
                if_revision, ret_record, problem);
}

int kind_patch(struct lbstate_client *client, const struct place *place, const void *record,
               int64_t if_revision, void *ret_record, struct lbstate_problem *problem)
{
    return call(client, place, "PATCH", required(kind_record_name(place->kind, record)), NULL,
                record, if_revision, ret_record, problem);
}

int kind_delete(struct lbstate_client *client, const struct place *place, const char *name,
                int64_t if_revision, struct lbstate_problem *problem)
{
    return call(client, place, "DELETE", required(name), NULL, NULL, if_revision, NULL, problem);
}

void kind_list_free(void *records, size_t n_records)
{
    for (size_t i = 0; i < n_records; i++) {
        void *record;

        memcpy(&record, (char *)records + i * sizeof record, sizeof record);
        free(record);
    }
    free(records);
}

/* Appends a pointer to RECORDS for each record of PAGE. */
static int take_page(const struct kind *kind, json_t *page, struct buffer *records,
                     struct lbstate_error *error)
{
    json_t *items = json_object_get(page, "items");

    if (!json_is_array(items)) {
        return client_fail(error, LBSTATE_PROTOCOL, "The daemon's list has no items");
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        void *record;
        int rv = shape_decode(kind->shape, json_array_get(items, i), &record, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
        buffer_append(records, &record, sizeof record);
        if (buffer_failed(records)) {
            free(record);
            return client_no_memory(error);
        }
    }
    return LBSTATE_OK;
}

/* Gets the page at CURSOR, which is NULL for the first one. Adds its bytes to *SIZE. */
static int get_page(struct lbstate_client *client, const struct place *place, const char *path,
                    const char *cursor, size_t *size, json_t **ret_page,
                    struct lbstate_problem *problem)
{
    struct lbstate_request request = {.method = "GET", .project = project_of(client, place)};
    size_t size_max = client_settings(client)->answer_size;
    struct lbstate_response response = {0};
    struct buffer target = {0};
    int rv;

    buffer_append_string(&target, path);
    path_add_query(&target, "cursor", cursor);
    request.path = buffer_string(&target);
    rv = request.path != NULL ? client_call(client, &request, false, &response, problem)
                              : client_no_memory(&problem->error);
    buffer_close(&target);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    *size += response.metadata_size;
    if (*size > size_max) {
        rv = client_fail(&problem->error, LBSTATE_TOO_LARGE, "The list is larger than %zu bytes",
                         size_max);
    } else {
        rv = client_parse(response.metadata, response.metadata_size, ret_page, &problem->error);
    }
    lbstate_response_close(&response);
    return rv;
}

int kind_list(struct lbstate_client *client, const struct place *place, void *ret_records,
              size_t *ret_n_records, struct lbstate_problem *problem)
{
    struct buffer records = {0};
    const char *cursor = NULL; /* In PAGE. */
    json_t *page = NULL;
    char *path = NULL;
    size_t size = 0;
    int rv;

    problem_clear(problem);
    rv = make_path(place, NULL, &path, &problem->error);
    while (rv == LBSTATE_OK && (page == NULL || (cursor != NULL && cursor[0] != '\0'))) {
        json_t *next = NULL;

        rv = get_page(client, place, path, cursor, &size, &next, problem);
        json_decref(page);
        page = next;
        if (rv == LBSTATE_OK) {
            rv = take_page(place->kind, page, &records, &problem->error);
            cursor = json_string_value(json_object_get(page, "next"));
        }
    }
    json_decref(page);
    free(path);
    if (rv != LBSTATE_OK) {
        kind_list_free(records.data, records.size / sizeof(void *));
        return rv;
    }
    memcpy(ret_records, &records.data, sizeof records.data);
    *ret_n_records = records.size / sizeof(void *);
    return LBSTATE_OK;
}
