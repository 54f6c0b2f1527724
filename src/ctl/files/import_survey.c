#include "ctl/files/import_survey.h"

#include "ctl/files/import_digest.h"
#include "ctl/files/import_report.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct fingerprint {
    /* A hash of the record's identity or listen address. Only one record with a key can be
     * stored. */
    uint64_t key;
    uint64_t content; /* A hash of the whole record. */
    /* Index in scope_names: a network, or that of a load balancer or forward. */
    unsigned scope : 24;
    unsigned row : 8;
    unsigned ordinal : 24;
    unsigned stage : 6;
    unsigned fate : 2;
};

static_assert(IMPORT_RECORDS_MAX < 1U << 24 && N_STAGES <= 64, "The bit fields are too small");

/* Returns "PROJECT/NETWORK", valid until the next call. */
static const char *join(struct import_survey *survey, const char *project, const char *network)
{
    buffer_reset(&survey->name);
    buffer_printf(&survey->name, "%s/%s", project, network);
    return xalloc_string(&survey->name);
}

/* Returns the name of the uplink in which the listen addresses of a network are unique; "": only in
 * the network. JSON's null: it can have none, and the daemon says so. JSON's false: it is skipped. */
static json_t *describe_network(const struct import_record *record)
{
    const json_t *network = record->step.input.json;
    const char *uplink = member_text(json_object_get(network, "config"), "network");

    if (record->is_left_out) {
        return json_false();
    }
    if (member_is(network, "type", "ovn")) {
        return json_string(strcmp(uplink, "none") != 0 ? uplink : "");
    }
    return member_is(network, "type", "lan") ? json_string("") : json_null();
}

/* Notes what the load balancers and forwards need to know of RECORD. */
static void note_parent(struct import_survey *survey, const struct import_record *record)
{
    const struct step *step = &record->step;
    const json_t *config = json_object_get(step->input.json, "config");

    if (step->kind == FILE_KIND_NETWORK) {
        xjson_set(survey->networks, join(survey, step->project, step->name),
                  describe_network(record));
    } else if (step->kind == FILE_KIND_PROJECT && !member_is_true(config, "features.networks")) {
        xjson_set(survey->sharers, step->name, json_true());
    }
}

static uint32_t find_scope(struct import_survey *survey, const struct step *step)
{
    const char *name =
        join(survey, step->project, step->network != NULL ? step->network : step->name);

    if (json_object_get(survey->scopes, name) == NULL) {
        xjson_set(survey->scopes, name,
                  json_integer((json_int_t)json_array_size(survey->scope_names)));
        xjson_append(survey->scope_names, json_string(name));
    }
    return (uint32_t)member_integer(survey->scopes, name);
}

static int take_print(void *data, struct import_record *record, struct lbstate_error *error)
{
    struct import_survey *survey = data;
    const struct step *step = &record->step;
    const struct file_kind *kind = &file_kinds[step->kind];
    struct fingerprint print = {.stage = record->stage & 63U, .row = record->label.row & 255U};

    note_parent(survey, record);
    if (record->is_left_out) {
        return LBSTATE_OK;
    }
    if (survey->n_prints == survey->records_max) {
        return client_fail(error, LBSTATE_TOO_LARGE,
                           "The files have more than %zu records; import them in parts",
                           survey->records_max);
    }
    if (survey->n_prints == survey->capacity) {
        survey->capacity = survey->capacity == 0 ? 256 : 2 * survey->capacity;
        survey->prints = xalloc_check(reallocarray(survey->prints, survey->capacity, sizeof print));
    }
    print.key = kind->is_in_network
                    ? digest_address(0, step->name)
                    : digest_text(digest_text(0, kind->name), step->name != NULL ? step->name : "");
    print.content = digest_text(digest_value("", step->input.json), kind->name);
    print.scope = (kind->is_in_project ? find_scope(survey, step) : 0) & 0xffffffU;
    print.ordinal = survey->n_in_stage[record->stage]++ & 0xffffffU;
    survey->prints[survey->n_prints++] = print;
    return LBSTATE_OK;
}

static bool is_frontend(const struct fingerprint *print)
{
    return print->row != IMPORT_UPLINKS && file_kinds[print->row].is_in_network;
}

/* Adds the scope to the hashes of PRINT. This needs all projects and networks, which may follow the
 * record in the files. */
static void complete(struct import_survey *survey, struct fingerprint *print)
{
    const char *name = json_string_value(json_array_get(survey->scope_names, print->scope));
    const char *slash = strchr(name, '/');
    const json_t *network = json_object_get(survey->networks, name);

    if (json_object_getn(survey->sharers, name, (size_t)(slash - name)) != NULL) {
        name = join(survey, "default", slash + 1);
        network = network != NULL ? network : json_object_get(survey->networks, name);
    }
    print->content = digest_text(print->content, name);
    if (is_frontend(print) && json_string_length(network) > 0) {
        name = json_string_value(network);
    } else if (is_frontend(print) && json_is_false(network)) {
        print->fate = FATE_LEFT_OUT;
    }
    print->key = digest_text(print->key, name);
    if (is_frontend(print) && network != NULL && !json_is_string(network)) {
        print->key += print->content; /* It won't be stored, so it competes with no other. */
    }
}

static int compare_positions(const void *a, const void *b)
{
    const struct fingerprint *x = a;
    const struct fingerprint *y = b;

    return x->stage != y->stage ? x->stage - y->stage : x->ordinal - y->ordinal;
}

static int compare_keys(const void *a, const void *b)
{
    const struct fingerprint *x = a;
    const struct fingerprint *y = b;

    return x->key != y->key ? (x->key > y->key) - (x->key < y->key) : compare_positions(a, b);
}

/* A walk that describes one record. */
struct search {
    size_t n_before;
    char place[400];
    char name[100];
};

static int describe(void *data, struct import_record *record, struct lbstate_error *error)
{
    struct search *search = data;
    const struct step *step = &record->step;

    (void)error;
    if (search->n_before-- == 0) {
        snprintf(search->place, sizeof search->place, step->input.line > 0 ? "%s (line %zu)" : "%s",
                 record->label.place, step->input.line);
        snprintf(search->name, sizeof search->name, "%s",
                 step->name != NULL ? step->name : "the server");
    }
    return LBSTATE_OK;
}

/* Finds the places of both records of PAIR by further walks. */
static int refuse_rivals(const struct fingerprint pair[2], struct import_walk walk,
                         struct import_file *files, size_t n_files, struct lbstate_error *error)
{
    struct search found[2] = {{.n_before = pair[0].ordinal}, {.n_before = pair[1].ordinal}};

    walk.report = NULL;
    walk.visit = describe;
    for (size_t i = 0; i < 2; i++) {
        walk.stage = (enum import_stage)pair[i].stage;
        walk.data = &found[i];
        if (import_walk(&walk, files, n_files, error) != LBSTATE_OK) {
            return (int)error->code;
        }
    }
    return client_fail(error, LBSTATE_REFUSED, "%s and %s are different records for %s",
                       found[0].place, found[1].place, found[0].name);
}

/* Counts the records, and keeps the prints of those that aren't sent. */
static void conclude(struct import_survey *survey, struct import_report *report)
{
    size_t n_kept = 0;

    for (size_t i = 0; i < survey->n_prints; i++) {
        const struct fingerprint print = survey->prints[i];

        report->counts[print.row].n_total += print.fate != FATE_LEFT_OUT;
        if (print.fate != FATE_SENT) {
            survey->prints[n_kept++] = print;
        }
    }
    survey->n_prints = n_kept;
    qsort(survey->prints, n_kept, sizeof *survey->prints, compare_positions);
}

int import_survey(struct import_survey *survey, struct import_walk walk, struct import_file *files,
                  size_t n_files, struct lbstate_error *error)
{
    int rv;

    assert(walk.report != NULL && survey->records_max <= IMPORT_RECORDS_MAX);
    survey->networks = xalloc_check(json_object());
    survey->sharers = xalloc_check(json_object());
    survey->scopes = xalloc_check(json_object());
    survey->scope_names = xalloc_check(json_array());
    walk.visit = take_print;
    walk.data = survey;
    rv = import_walk(&walk, files, n_files, error);
    if (rv != LBSTATE_OK || survey->n_prints == 0) {
        return rv;
    }
    for (size_t i = 0; i < survey->n_prints; i++) {
        struct fingerprint *print = &survey->prints[i];

        if (print->row == IMPORT_UPLINKS || file_kinds[print->row].is_in_project) {
            complete(survey, print);
        }
    }
    qsort(survey->prints, survey->n_prints, sizeof *survey->prints, compare_keys);
    for (size_t i = 1; i < survey->n_prints; i++) {
        struct fingerprint *pair = &survey->prints[i - 1];

        if (pair[0].key != pair[1].key || pair[1].fate == FATE_LEFT_OUT) {
            continue;
        }
        if (pair[0].content != pair[1].content) {
            return refuse_rivals(pair, walk, files, n_files, error);
        }
        pair[1].fate = FATE_REPEATED;
    }
    conclude(survey, walk.report);
    return LBSTATE_OK;
}

void import_survey_close(struct import_survey *survey)
{
    free(survey->prints);
    json_decref(survey->networks);
    json_decref(survey->sharers);
    json_decref(survey->scopes);
    json_decref(survey->scope_names);
    buffer_close(&survey->name);
}

enum import_fate import_fate(const struct import_survey *survey, enum import_stage stage,
                             size_t ordinal)
{
    const struct fingerprint wanted = {.stage = stage & 63U, .ordinal = ordinal & 0xffffffU};
    const struct fingerprint *found =
        survey->n_prints == 0
            ? NULL
            : bsearch(&wanted, survey->prints, survey->n_prints, sizeof wanted, compare_positions);

    return found != NULL ? (enum import_fate)found->fate : FATE_SENT;
}
