/* Sends the records of an import in several passes, with concurrent requests within a pass:
 *
 *     POST -- created
 *       | 409
 *     GET --- the same: unchanged
 *       | different
 *     PUT --- updated (with --update; else it fails)
 *
 * For many records, the daemon's records are fetched first (import_index.c), which saves the first
 * two requests for existing ones.
 *
 * Requests go to /1.0, which every daemon serves, also during an upgrade. A load balancer is written
 * through /2.0 if it has weights or states in the file or in the daemon. To learn the latter, the
 * GET of a load balancer tries /2.0 first.
 *
 * Each lane works on one record at a time: the callback of a request starts the next one. There are
 * as many lanes as connections. */
#include "ctl/files/import.h"

#include "ctl/io/format.h"
#include "ctl/commands/record.h"

#include <stdlib.h>
#include <string.h>

/* Records need those of earlier passes. Restrictions of a project are set late, because they may
 * name uplinks, and may allow less than the project has. */
static const struct pass {
    enum import_kind kind;
    enum import_due due;
} passes[] = {
    {IMPORT_PROJECT, IMPORT_DUE_ALL},       {IMPORT_UPLINK, IMPORT_DUE_ALL},
    {IMPORT_PROJECT, IMPORT_DUE_REPLACE},   {IMPORT_NETWORK, IMPORT_DUE_ALL},
    {IMPORT_LOAD_BALANCER, IMPORT_DUE_ALL}, {IMPORT_FORWARD, IMPORT_DUE_ALL},
    {IMPORT_PROJECT, IMPORT_DUE_SETTINGS},  {IMPORT_SERVER, IMPORT_DUE_ALL},
};

struct sender {
    struct ctl *ctl;
    struct import_data *data;
    const struct import_index *index;
    struct import_report *report;
    struct pass pass;
    const struct import_record *served; /* The list of networks that have had is_served_here. */
    size_t next;                        /* The first record that no lane has checked. */
    bool stopped;                       /* No more records are sent; FATAL has the reason. */
    struct lbstate_error fatal;         /* The daemon is unreachable, or there is no memory. */
};

struct lane {
    struct sender *sender;
    struct import_record *record;              /* NULL: idle. */
    char *path;                                /* The record's path, for GET, PUT and PATCH. */
    bool is_v2;                                /* PATH is that of /2.0. */
    char conflict[LBSTATE_ERROR_MESSAGE_SIZE]; /* The daemon's message when the record exists. */
};

static struct import_counts *counts_of(const struct lane *lane)
{
    return &lane->sender->report->counts[lane->record->kind];
}

static void stop(struct sender *sender, const struct lbstate_error *error)
{
    if (!sender->stopped) {
        sender->stopped = true;
        sender->fatal = *error;
    }
}

/* The lane's record failed. If the daemon is unreachable, or there is no memory, this also stops
 * the import. */
static void fail(struct lane *lane, const struct lbstate_error *error)
{
    struct lbstate_error no_memory;

    counts_of(lane)->n_failed++;
    if (!import_report_failure(lane->sender->report, lane->record, error->message)) {
        ctl_no_memory(&no_memory);
        stop(lane->sender, &no_memory);
    }
    if (error->code == LBSTATE_UNREACHABLE || error->code == LBSTATE_TIMEOUT ||
        error->code == LBSTATE_NO_MEMORY) {
        stop(lane->sender, error);
    }
}

/* Starts a request for the lane's record. On failure returns false; the record has failed, too. */
static bool start(struct lane *lane, const char *method, const char *path, const json_t *body,
                  const char *if_match, lbstate_done done)
{
    struct lbstate_request request = {.method = method, .path = path, .if_match = if_match};
    struct lbstate_error error;
    char *text = NULL;
    int rv;

    request.project = lane->record->project;
    if (body != NULL) {
        text = record_text(body);
    }
    request.body = text;
    rv = body != NULL && text == NULL
             ? ctl_no_memory(&error)
             : lbstate_start(lane->sender->ctl->client, &request, done, lane, &error);
    free(text);
    if (rv != LBSTATE_OK) {
        fail(lane, &error);
    }
    return rv == LBSTATE_OK;
}

/* There is no memory for the lane's request. */
static void fail_for_memory(struct lane *lane)
{
    struct lbstate_error error;

    ctl_no_memory(&error);
    fail(lane, &error);
}

/* The same, but takes ownership of BODY. NULL: there was no memory. */
static bool start_taking(struct lane *lane, const char *method, const char *path, json_t *body,
                         const char *if_match, lbstate_done done)
{
    bool started = false;

    if (body == NULL) {
        fail_for_memory(lane);
    } else {
        started = start(lane, method, path, body, if_match, done);
    }
    json_decref(body);
    return started;
}

/* Makes the path of the record's collection, or, unless NAME is NULL, of a record in it. */
static int make_path(const struct lane *lane, const char *name, char **ret_path,
                     struct lbstate_error *error)
{
    const struct import_record *record = lane->record;

    switch (record->kind) {
    case IMPORT_SERVER:
        return lbstate_path(ret_path, error, "1.0", NULL);
    case IMPORT_PROJECT:
        return lbstate_path(ret_path, error, "1.0", "projects", name, NULL);
    case IMPORT_LOAD_BALANCER:
        return lbstate_path(ret_path, error, lane->is_v2 ? "2.0" : "1.0", "networks",
                            record->network, "load-balancers", name, NULL);
    case IMPORT_FORWARD:
        return lbstate_path(ret_path, error, "1.0", "networks", record->network, "forwards", name,
                            NULL);
    default:
        return lbstate_path(ret_path, error, "1.0", "networks", name, NULL);
    }
}

/* Sets the lane's path. On failure returns false; the record has failed, too. */
static bool choose_version(struct lane *lane, bool is_v2)
{
    struct lbstate_error error;

    free(lane->path);
    lane->path = NULL;
    lane->is_v2 = is_v2;
    if (make_path(lane, lane->record->name, &lane->path, &error) != LBSTATE_OK) {
        fail(lane, &error);
        return false;
    }
    return true;
}

static bool file_needs_v2(const struct lane *lane)
{
    return import_needs_v2(lane->record->kind, lane->record->record);
}

static void take_next(struct lane *lane);

static void on_updated(void *data, const struct lbstate_response *response,
                       const struct lbstate_error *error)
{
    struct lane *lane = data;

    if (response == NULL) {
        fail(lane, error);
    } else if (lane->record->due == IMPORT_DUE_SETTINGS && !lane->record->existed) {
        counts_of(lane)->n_created++;
    } else {
        lane->record->is_served_here = false;
        counts_of(lane)->n_updated++;
    }
    take_next(lane);
}

/* Adds the remaining settings of a new project, or those of a new server. */
static bool complete(struct lane *lane)
{
    return start_taking(lane, "PATCH", lane->path, import_body(lane->record), NULL, on_updated);
}

static void on_existing(void *data, const struct lbstate_response *response,
                        const struct lbstate_error *error);

static bool get_existing(struct lane *lane, bool is_v2)
{
    return choose_version(lane, is_v2) && start(lane, "GET", lane->path, NULL, NULL, on_existing);
}

/* Replaces EXISTING, which differs. ETAG is NULL if the record was found in the index. */
static bool replace(struct lane *lane, const json_t *existing, const char *etag)
{
    const bool needs_v2 = file_needs_v2(lane) || import_needs_v2(lane->record->kind, existing);
    struct lbstate_error error;

    if (lane->sender->ctl->arguments->values[OPTION_UPDATE] == NULL) {
        ctl_fail(&error, LBSTATE_REFUSED, IMPORT_DIFFERS);
        fail(lane, &error);
        return false;
    }
    if (lane->record->kind == IMPORT_PROJECT && lane->sender->pass.due == IMPORT_DUE_ALL) {
        lane->record->due = IMPORT_DUE_REPLACE;
        return false;
    }
    /* Each version has its own ETags. */
    if (etag == NULL || needs_v2 != lane->is_v2) {
        return get_existing(lane, needs_v2);
    }
    return start_taking(lane, "PUT", lane->path, import_body(lane->record), etag, on_updated);
}

/* Compares the lane's record with EXISTING, the daemon's. Returns whether a request was started. */
static bool compare(struct lane *lane, const json_t *existing, const char *etag)
{
    enum import_verdict verdict;

    if (!import_judge(lane->record, existing, &verdict)) {
        fail_for_memory(lane);
        return false;
    }
    switch (verdict) {
    case IMPORT_SAME:
        counts_of(lane)->n_unchanged++;
        return false;
    case IMPORT_UNTOUCHED:
        lane->record->existed = true;
        lane->record->due = IMPORT_DUE_SETTINGS;
        return lane->record->kind == IMPORT_SERVER && complete(lane);
    case IMPORT_DIFFERENT:
        break;
    }
    if (lane->record->kind == IMPORT_NETWORK && import_is_served(existing) &&
        !import_is_served(lane->record->record) && !lane->record->is_served_here) {
        lane->record->is_served_here = true;
        lane->record->next_served = lane->sender->served;
        lane->sender->served = lane->record;
    }
    return replace(lane, existing, etag);
}

/* True: ERROR may mean that the daemon or its cluster doesn't have /2.0 yet. No record has weights
 * then. */
static bool may_lack_v2(const struct lbstate_error *error)
{
    return error->http_status == 404 ||
           (error->http_status == 503 && strstr(error->message, "needs a newer schema") != NULL);
}

static void on_existing(void *data, const struct lbstate_response *response,
                        const struct lbstate_error *error)
{
    struct lane *lane = data;
    struct lbstate_error own_error;
    json_t *existing;
    bool started = false;

    if (response == NULL && lane->is_v2 && !file_needs_v2(lane) && may_lack_v2(error)) {
        started = get_existing(lane, false);
    } else if (response == NULL) {
        if (error->code == LBSTATE_REFUSED && error->http_status == 404 &&
            lane->conflict[0] != '\0') {
            /* The POST conflicted with another record, and its message says more. */
            ctl_fail(&own_error, LBSTATE_REFUSED, "%s", lane->conflict);
            error = &own_error;
        }
        fail(lane, error);
    } else if (record_decode(response, JSON_OBJECT, &existing, &own_error) != LBSTATE_OK) {
        fail(lane, &own_error);
    } else {
        started = compare(lane, existing, response->etag);
        json_decref(existing);
    }
    if (!started) {
        take_next(lane);
    }
}

/* The record was created, maybe without the restrictions of a project. */
static void finish_create(struct lane *lane)
{
    if (import_is_restricted(lane->record)) {
        lane->record->due = IMPORT_DUE_SETTINGS;
    } else {
        counts_of(lane)->n_created++;
    }
    take_next(lane);
}

static void on_corrected(void *data, const struct lbstate_response *response,
                         const struct lbstate_error *error)
{
    struct lane *lane = data;

    if (response == NULL) {
        fail(lane, error);
        take_next(lane);
    } else {
        finish_create(lane);
    }
}

/* Removes settings that the daemon added to a new record that must be exact. */
static void on_settings(void *data, const struct lbstate_response *response,
                        const struct lbstate_error *error)
{
    struct lane *lane = data;
    struct lbstate_error own_error;
    bool started = false;
    json_t *existing;

    if (response == NULL) {
        fail(lane, error);
    } else if (record_decode(response, JSON_OBJECT, &existing, &own_error) != LBSTATE_OK) {
        fail(lane, &own_error);
    } else {
        json_t *body = import_first_body(lane->record);
        bool same =
            json_equal(json_object_get(body, "config"), json_object_get(existing, "config"));

        json_decref(existing);
        if (same) {
            json_decref(body);
            finish_create(lane);
            return;
        }
        started = start_taking(lane, "PUT", lane->path, body, response->etag, on_corrected);
    }
    if (!started) {
        take_next(lane);
    }
}

static void on_created(void *data, const struct lbstate_response *response,
                       const struct lbstate_error *error)
{
    struct lane *lane = data;
    bool started = false;

    if (response != NULL && !lane->record->exact) {
        finish_create(lane);
        return;
    }
    if (response != NULL) {
        started = start(lane, "GET", lane->path, NULL, NULL, on_settings);
    } else if (error->code == LBSTATE_REFUSED && error->http_status == 409) {
        memcpy(lane->conflict, error->message, sizeof lane->conflict);
        started = get_existing(lane, lane->record->kind == IMPORT_LOAD_BALANCER);
    } else {
        fail(lane, error);
    }
    if (!started) {
        take_next(lane);
    }
}

/* True: ADDRESS is 0.0.0.0 or ::, in any spelling. */
static bool is_unspecified(const char *address)
{
    json_t *canonical = import_address(address);
    const char *text = json_string_value(canonical);
    bool result = text != NULL && (strcmp(text, "0.0.0.0") == 0 || strcmp(text, "::") == 0);

    json_decref(canonical);
    return result;
}

/* Returns whether a request was started. */
static bool create(struct lane *lane)
{
    const struct import_record *record = lane->record;
    struct lbstate_error error;
    char *collection = NULL;
    json_t *body;
    bool started = false;

    /* /2.0 would choose an address, and another one in each repetition of the import. */
    if (lane->is_v2 && is_unspecified(record->name)) {
        ctl_fail(&error, LBSTATE_REFUSED, "Address \"%s\" is an unspecified address", record->name);
        fail(lane, &error);
        return false;
    }
    if (make_path(lane, NULL, &collection, &error) != LBSTATE_OK) {
        fail(lane, &error);
        return false;
    }
    body = import_first_body(record);
    if (body != NULL && record->exact && record->kind != IMPORT_PROJECT &&
        !import_prevent_filling(record, body)) {
        json_decref(body);
        body = NULL;
    }
    started = start_taking(lane, "POST", collection, body, NULL, on_created);
    free(collection);
    return started;
}

/* True: FRONTEND would be served here although its network in the file isn't. It may be from a live
 * Incus, whose address it would take. */
static bool would_be_served(const struct sender *sender, const struct import_record *frontend)
{
    if (frontend->kind != IMPORT_LOAD_BALANCER && frontend->kind != IMPORT_FORWARD) {
        return false;
    }
    for (const struct import_record *network = sender->served; network != NULL;
         network = network->next_served) {
        if (network->is_served_here && strcmp(network->name, frontend->network) == 0 &&
            (network->project == NULL || frontend->project == NULL ||
             strcmp(network->project, frontend->project) == 0)) {
            return true;
        }
    }
    return false;
}

/* Starts the pass for the lane's record. Returns whether a request was started. */
static bool begin(struct lane *lane)
{
    struct import_record *record = lane->record;
    const json_t *existing;
    struct lbstate_error error;

    lane->conflict[0] = '\0';
    if (would_be_served(lane->sender, record)) {
        ctl_fail(&error, LBSTATE_REFUSED,
                 "Not imported, because its network is served here, but not served in the file");
        fail(lane, &error);
        return false;
    }
    if (!choose_version(lane, file_needs_v2(lane))) {
        return false;
    }
    if (record->due == IMPORT_DUE_SETTINGS) {
        return complete(lane);
    }
    if (record->due == IMPORT_DUE_REPLACE) {
        return start(lane, "GET", lane->path, NULL, NULL, on_existing);
    }
    if (!import_index_find(lane->sender->index, record, &existing)) {
        fail_for_memory(lane);
        return false;
    }
    if (existing != NULL) {
        return compare(lane, existing, NULL);
    }
    return record->kind == IMPORT_SERVER ? start(lane, "GET", lane->path, NULL, NULL, on_existing)
                                         : create(lane);
}

/* Gives the lane the next record of the pass. If there is none, the lane becomes idle. */
static void take_next(struct lane *lane)
{
    struct sender *sender = lane->sender;
    struct import_record *records = sender->data->records;
    bool started = false;

    import_report_progress(sender->report);
    while (!started) {
        free(lane->path);
        lane->path = NULL;
        lane->record = NULL;
        while (sender->next < sender->data->n_records &&
               (records[sender->next].kind != sender->pass.kind ||
                records[sender->next].due != sender->pass.due)) {
            sender->next++;
        }
        if (sender->stopped || sender->next == sender->data->n_records) {
            return;
        }
        lane->record = &records[sender->next++];
        started = begin(lane);
    }
}

static int send_pass(struct sender *sender, const struct pass *pass, struct lane *lanes,
                     size_t n_lanes, struct lbstate_error *error)
{
    sender->pass = *pass;
    sender->next = 0;
    for (size_t i = 0; i < n_lanes; i++) {
        take_next(&lanes[i]);
    }
    return lbstate_wait(sender->ctl->client, error);
}

static int send_all(struct sender *sender, struct lbstate_error *error)
{
    unsigned wanted = sender->ctl->arguments->connections;
    size_t n_lanes = wanted != 0 ? wanted : CTL_CONNECTIONS_DEFAULT;
    struct lane *lanes = calloc(n_lanes, sizeof *lanes);
    int rv = LBSTATE_OK;

    if (lanes == NULL) {
        return ctl_no_memory(error);
    }
    for (size_t i = 0; i < n_lanes; i++) {
        lanes[i].sender = sender;
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < sizeof passes / sizeof passes[0]; i++) {
        rv = send_pass(sender, &passes[i], lanes, n_lanes, error);
    }
    if (rv != LBSTATE_OK) {
        /* Lanes may still have requests, which must end before their memory is freed. */
        lbstate_close(sender->ctl->client);
        sender->ctl->client = NULL;
    }
    for (size_t i = 0; i < n_lanes; i++) {
        free(lanes[i].path);
    }
    free(lanes);
    return rv;
}

int import_send(struct ctl *ctl, struct import_data *data, const struct import_index *index,
                struct import_report *report, struct lbstate_error *error)
{
    struct sender sender = {.ctl = ctl, .data = data, .index = index, .report = report};
    int rv = send_all(&sender, error);

    if (rv == LBSTATE_OK && sender.stopped) {
        *error = sender.fatal;
        rv = (int)error->code;
    }
    return rv;
}
