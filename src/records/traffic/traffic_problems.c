#include "records/traffic/traffic_problems.h"

#include "base/json_read.h"
#include "base/json_tree.h"
#include "entity/traffic.mapper.h"
#include "entity/traffic.queries.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_records.h"
#include "rules/traffic/health.h"
#include "store/schema.h"

#include <string.h>

int traffic_problems_read(struct store_tx *tx, struct problem_rows *ret_rows, struct error *error)
{
    struct stored_problem_list rows;
    struct problem_row *all;
    int rv = query_traffic_problem_objects(tx->db, 2 * (int64_t)PROBLEM_SUBJECTS_MAX, tx->arena,
                                           &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    all = arena_calloc(tx->arena, rows.n_objects + 1, sizeof *all);
    if (all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_objects; i++) {
        all[i] = (struct problem_row){rows.objects[i].subject, rows.objects[i].since_s};
    }
    *ret_rows = (struct problem_rows){all, rows.n_objects};
    return ERROR_NONE;
}

static int log_record(struct store_tx *tx, const char *record, struct error *error)
{
    return store_tx_log(tx, &(struct change){.type = CHANGE_UNWATCHED, .record = record}, error);
}

/* Gets the record of the end of WRITE. *RET_RECORD is NULL if its subject has no row. */
static int find_end(struct store_tx *tx, const struct problem_write *write, const char **ret_record,
                    struct error *error)
{
    *ret_record = NULL;
    return query_traffic_problem_end(tx->db, write->row.subject, write->until_s, write->n_times,
                                     tx->arena, ret_record, NULL, error);
}

static int store_begin(struct store_tx *tx, const struct problem_write *write, struct error *error)
{
    const struct open_problem problem = {write->row.subject, write->row.since_s, write->record};
    const char *stored = NULL;
    int rv = find_end(tx, write, &stored, error);

    if (rv != ERROR_NONE || stored != NULL) {
        return rv;
    }
    rv = log_record(tx, write->record, error);
    return rv != ERROR_NONE ? rv : open_problem_create(tx->db, &problem, error);
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

/* Finds a target of the backend that the problem in RECORD names. *RET_TARGET is NULL if none has failed
 * its check. */
static int find_offline(struct store_tx *tx, const json_t *record,
                        const struct traffic_target **ret_target, struct error *error)
{
    const char *backend = text_of(json_object_get(record, "problem"), "backend");
    struct traffic_health health = {0};
    int64_t network_id = 0;
    int rv = backend[0] == '\0'
                 ? ERROR_NOT_FOUND
                 : traffic_records_find_network(tx, text_of(record, "project"),
                                                text_of(record, "network"), &network_id, error);

    if (rv == ERROR_NONE) {
        rv = store_health_get(tx, network_id, text_of(record, "name"), &health, error);
    }
    *ret_target = NULL;
    for (size_t i = 0; rv == ERROR_NONE && *ret_target == NULL && i < health.n_targets; i++) {
        if (health_target_has_failed(&health.targets[i]) &&
            strcmp(health.targets[i].address, backend) == 0) {
            *ret_target = &health.targets[i];
        }
    }
    if (rv == ERROR_NOT_FOUND || rv == ERROR_CORRUPT) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

/* A problem of a backend also ends when the health check takes the backend out. That is no repair, so
 * the end says it. TEXT is a result of find_end(). */
static int log_end(struct store_tx *tx, const char *text, struct error *error)
{
    json_t *record = json_read(text, strlen(text), 0, NULL);
    const struct traffic_target *offline = NULL;
    struct buffer amended = {0};
    struct json_writer w;
    int rv = find_offline(tx, record, &offline, error);

    if (offline != NULL && json_object_set_new(json_object_get(record, "problem"), "offline_port",
                                               json_integer(offline->port)) != 0) {
        rv = error_no_memory(error);
    } else if (offline != NULL) {
        json_writer_init(&w, &amended, false);
        json_write_tree(&w, record);
        text = buffer_string(&amended);
        rv = text == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    rv = rv != ERROR_NONE ? rv : log_record(tx, text, error);
    buffer_close(&amended);
    json_decref(record);
    return rv;
}

static int store_end(struct store_tx *tx, const struct problem_write *write, struct error *error)
{
    const char *record = NULL;
    int rv = find_end(tx, write, &record, error);

    if (rv != ERROR_NONE || record == NULL) {
        return rv;
    }
    rv = log_end(tx, record, error);
    return rv != ERROR_NONE ? rv : query_traffic_problem_delete(tx->db, write->row.subject, error);
}

int store_traffic_problems(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_problems_request *r = (const struct store_problems_request *)request;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < r->n_writes; i++) {
        if (r->writes[i].record != NULL) {
            rv = store_begin(tx, &r->writes[i], error);
        }
        if (rv == ERROR_NONE && r->writes[i].until_s != 0) {
            rv = store_end(tx, &r->writes[i], error);
        }
    }
    return rv;
}
