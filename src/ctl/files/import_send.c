/* For each batch: the daemon checks it, lbctl decides which records may be replaced, and the daemon
 * commits those that change. Each record is written whole by one operation, so an interruption
 * leaves none half-made. */
#include "ctl/files/import_send.h"

#include "ctl/args.h"
#include "ctl/commands/record.h"
#include "ctl/files/import_digest.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>
#include <string.h>

/* A batch ends with so many records, or with about so many bytes of JSON. */
#define BATCH_RECORDS_MAX 1000
#define BATCH_SIZE_MAX    ((size_t)1024 * 1024)

/* How often the commit of a single record is tried while other clients change it. */
#define ATTEMPTS_MAX 5

struct sender {
    struct ctl *ctl;
    const struct import_survey *survey;
    struct import_report *report;
    struct plan *plan;
    size_t ordinal; /* Of the next record in its stage. */
    /* By project and name: networks that are served here, but not in the file. */
    json_t *served;

    /* The batch. */
    struct step steps[BATCH_RECORDS_MAX];
    struct import_label labels[BATCH_RECORDS_MAX];
    size_t n_steps;
    size_t n_reported;
    size_t size;

    struct ctl_exit_hook outer_hook;
};

/* -- Networks that are served here ------------------------------------------
 * The file may be from a live Incus, whose addresses their load balancers would take. */

static bool is_served(const json_t *network)
{
    return member_is(network, "type", "lan") ||
           member_is_true(json_object_get(network, "config"), "traffic.serve");
}

static void add_served(json_t *served, const char *project, const char *name)
{
    if (json_object_get(served, project) == NULL) {
        xjson_set_nocheck(served, project, json_object());
    }
    xjson_set(json_object_get(served, project), name, json_true());
}

/* *RET_NETWORK is for json_decref(). */
static int get_network(struct ctl *ctl, const struct step *step, json_t **ret_network,
                       struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    char *path = NULL;
    int rv = lbstate_path(&path, error, "1.0", "networks", step->name, NULL);

    if (rv == LBSTATE_OK) {
        const struct lbstate_request request = {
            .method = "GET", .path = path, .project = step->project};

        rv = lbstate_call(ctl->client, &request, &response, error);
    }
    if (rv == LBSTATE_OK) {
        rv = record_decode(&response, JSON_OBJECT, ret_network, error);
    }
    lbstate_response_close(&response);
    free(path);
    return rv;
}

/* The network of STEP has failed, so the stored one stays, if there is one. */
static int note_if_served(struct sender *sender, const struct step *step,
                          struct lbstate_error *error)
{
    json_t *stored = NULL;
    int rv = get_network(sender->ctl, step, &stored, error);

    if (rv == LBSTATE_OK && is_served(stored)) {
        add_served(sender->served, step->project, step->name);
        add_served(sender->served, member_text(stored, "project"), step->name);
    }
    json_decref(stored);
    /* There is no such network. */
    return rv == LBSTATE_INVALID || (rv == LBSTATE_REFUSED && error->http_status < 500) ? LBSTATE_OK
                                                                                        : rv;
}

/* -- Results ---------------------------------------------------------------- */

/* Each new member is in the group "default", so one that is missing was taken out. */
static bool gains_members(const struct step *step)
{
    const json_t *members = json_object_get(step->after, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        if (!list_has(json_object_get(step->before, "members"), json_array_get(members, i))) {
            return true;
        }
    }
    return false;
}

/* True: the daemon has made the stored record by itself, and nobody has changed it. */
static bool is_untouched(const struct step *step)
{
    const json_t *config = json_object_get(step->before, "config");
    const char *description = member_text(step->before, "description");
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)config, key, value)
    {
        if (strncmp(key, "features.", strlen("features.")) != 0) {
            return false;
        }
    }
    if (step->kind == FILE_KIND_SERVER) {
        return true;
    }
    return strcmp(step->name, "default") == 0 &&
           !fields_use_added(step->before, file_kinds[step->kind].fields) &&
           ((step->kind == FILE_KIND_PROJECT &&
             strcmp(description, "Default Incus project") == 0) ||
            (step->kind == FILE_KIND_CLUSTER_GROUP &&
             strcmp(description, "Default cluster group") == 0 && !gains_members(step)));
}

static void decide(const struct sender *sender, struct step *step)
{
    step->is_skipped = step->action == STEP_UPDATES &&
                       sender->ctl->arguments->values[OPTION_UPDATE] == NULL && !is_untouched(step);
}

static int fail(struct sender *sender, size_t i, const char *message, struct lbstate_error *error)
{
    const struct step *step = &sender->steps[i];

    import_report_record(sender->report, NOTE_FAILURE, step, &sender->labels[i], message);
    return step->kind == FILE_KIND_NETWORK && !is_served(step->input.json)
               ? note_if_served(sender, step, error)
               : LBSTATE_OK;
}

static int report_result(struct sender *sender, size_t i, struct lbstate_error *error)
{
    const struct step *step = &sender->steps[i];
    const struct import_label *label = &sender->labels[i];

    if (step->action == STEP_REFUSED) {
        return fail(sender, i, step->problem, error);
    }
    if (step->is_skipped) {
        return fail(sender, i,
                    "The record exists and differs. It wasn't changed; to replace it, use --update",
                    error);
    }
    for (size_t j = 0; j < json_array_size(step->warnings); j++) {
        const char *warning = json_string_value(json_array_get(step->warnings, j));

        import_report_record(sender->report, NOTE_WARNING, step, label,
                             warning != NULL ? warning : "");
    }
    import_report_success(sender->report, step, label);
    return LBSTATE_OK;
}

/* -- Batches ---------------------------------------------------------------- */

/* True: a new plan may succeed where a commit has failed with ERROR. */
static bool is_worth_a_new_plan(const struct lbstate_error *error)
{
    return error->code == LBSTATE_UNKNOWN_OUTCOME ||
           (error->code == LBSTATE_REFUSED && error->http_status >= 400 &&
            error->http_status < 500);
}

/* Makes the plan forget the N steps from FIRST on, so that later checks don't count on them. */
static int forget(struct sender *sender, size_t first, size_t n, struct lbstate_error *error)
{
    for (size_t i = first; i < first + n; i++) {
        sender->steps[i].is_skipped = true;
    }
    return plan_commit(sender->plan, sender->steps + first, n, error);
}

static int rehearse(struct sender *sender, struct lbstate_error *error)
{
    int rv = plan_check(sender->plan, sender->steps, sender->n_steps, error);

    for (size_t i = 0; rv == LBSTATE_OK && i < sender->n_steps; i++) {
        struct step *step = &sender->steps[i];

        decide(sender, step);
        rv = report_result(sender, i, error);
        /* The survey has compared the listen addresses, so the plan needn't remember them. */
        if (rv == LBSTATE_OK && (step->is_skipped || step->network != NULL)) {
            rv = forget(sender, i, 1, error);
        }
    }
    return rv;
}

/* Returns the end of the steps from FIRST to END that a failed commit has dealt with. */
static size_t find_end_of_done(const struct sender *sender, size_t first, size_t end)
{
    while (end > first && !sender->steps[end - 1].is_done) {
        end--;
    }
    return end;
}

/* Checks and commits the steps from *FIRST to END. Reports those that were dealt with, and moves
 * *FIRST past them. If steps remain that are worth a new plan, RET_SETBACK has the reason. */
static int attempt(struct sender *sender, size_t *first, size_t end,
                   struct lbstate_error *ret_setback, struct lbstate_error *error)
{
    size_t end_of_done = end;
    int rv = plan_check(sender->plan, sender->steps + *first, end - *first, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    for (size_t i = *first; i < end; i++) {
        decide(sender, &sender->steps[i]);
    }
    if (plan_commit(sender->plan, sender->steps + *first, end - *first, ret_setback) !=
        LBSTATE_OK) {
        end_of_done = find_end_of_done(sender, *first, end);
    }
    while (rv == LBSTATE_OK && *first < end_of_done) {
        sender->n_reported = *first + 1;
        rv = report_result(sender, (*first)++, error);
    }
    if (rv != LBSTATE_OK || *first == end) {
        return rv;
    }
    if (!is_worth_a_new_plan(ret_setback)) {
        *error = *ret_setback;
        return (int)error->code;
    }
    return forget(sender, *first, end - *first, error);
}

/* Sends the steps from FIRST to END. A commit fails if another client was faster. Then the rest is
 * planned again in two halves, so that a record that keeps changing holds up no other. */
static int send_range(struct sender *sender, size_t first, size_t end, struct lbstate_error *error)
{
    struct lbstate_error setback;

    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        int rv = attempt(sender, &first, end, &setback, error);

        if (rv != LBSTATE_OK || first == end) {
            return rv;
        }
        if (end - first > 1) {
            const size_t middle = first + (end - first) / 2;

            rv = send_range(sender, first, middle, error);
            return rv == LBSTATE_OK ? send_range(sender, middle, end, error) : rv;
        }
    }
    return fail(sender, first, setback.message, error);
}

static void clear_batch(struct sender *sender)
{
    for (size_t i = 0; i < sender->n_steps; i++) {
        step_close(&sender->steps[i]);
        free(sender->labels[i].place);
    }
    sender->n_steps = sender->n_reported = 0;
    sender->size = 0;
}

static int send_batch(struct sender *sender, struct lbstate_error *error)
{
    int rv;

    if (sender->n_steps == 0) {
        return LBSTATE_OK;
    }
    import_report_progress(sender->report);
    rv = sender->report->dry_run ? rehearse(sender, error)
                                 : send_range(sender, 0, sender->n_steps, error);
    import_report_progress(sender->report);
    clear_batch(sender);
    return rv;
}

/* -- Records ---------------------------------------------------------------- */

static int count_bytes(const char *text, size_t size, void *total)
{
    (void)text;
    *(size_t *)total += size;
    return 0;
}

/* Returns why STEP must not be sent; NULL if it may. */
static const char *find_objection(const struct sender *sender, const struct step *step)
{
    uint64_t address;

    if (step->network == NULL) {
        return NULL;
    }
    if (json_object_get(json_object_get(sender->served, step->project), step->network) != NULL) {
        return "Not imported, because its network is served here, but not served in the file";
    }
    /* /2.0 would choose an address, and another one in each repetition of the import. */
    address = digest_address(0, step->name);
    return address == digest_address(0, "0.0.0.0") || address == digest_address(0, "::")
               ? "The listen address is an unspecified address"
               : NULL;
}

static int add_to_batch(void *data, struct import_record *record, struct lbstate_error *error)
{
    struct sender *sender = data;
    const enum import_fate fate = import_fate(sender->survey, record->stage, sender->ordinal++);
    const char *objection = find_objection(sender, &record->step);

    if (fate != FATE_SENT) {
        sender->report->counts[record->label.row].n_unchanged += fate == FATE_REPEATED;
        return LBSTATE_OK;
    }
    if (objection != NULL) {
        import_report_record(sender->report, NOTE_FAILURE, &record->step, &record->label,
                             objection);
        return LBSTATE_OK;
    }
    if (json_dump_callback(record->step.input.json, count_bytes, &sender->size, JSON_COMPACT) !=
        0) {
        xalloc_die();
    }
    sender->steps[sender->n_steps] = record->step;
    sender->labels[sender->n_steps++] = record->label;
    *record = (struct import_record){0};
    return sender->n_steps == BATCH_RECORDS_MAX || sender->size >= BATCH_SIZE_MAX
               ? send_batch(sender, error)
               : LBSTATE_OK;
}

/* A batch may take several requests. Counts the records that the earlier ones have stored. */
static void report_stored(void *data)
{
    struct sender *sender = data;

    for (size_t i = sender->n_reported; i < sender->n_steps; i++) {
        const struct step *step = &sender->steps[i];

        if (step->is_done && !step->is_skipped && step->action != STEP_REFUSED) {
            import_report_success(sender->report, step, &sender->labels[i]);
        }
    }
    sender->outer_hook.run(sender->outer_hook.data);
}

int import_send(const struct import_survey *survey, struct import_walk walk,
                struct import_file *files, size_t n_files, struct lbstate_error *error)
{
    struct sender *sender = xcalloc(1, sizeof *sender);
    int rv = LBSTATE_OK;

    sender->ctl = walk.ctl;
    sender->survey = survey;
    sender->report = walk.report;
    sender->served = xalloc_check(json_object());
    sender->plan = plan_new(walk.ctl, NULL);
    sender->outer_hook = walk.ctl->exit_hook;
    walk.ctl->exit_hook = (struct ctl_exit_hook){report_stored, sender};
    walk.report = NULL;
    walk.visit = add_to_batch;
    walk.data = sender;
    for (walk.stage = 0; rv == LBSTATE_OK && walk.stage < N_STAGES; walk.stage++) {
        sender->ordinal = 0;
        rv = import_walk(&walk, files, n_files, error);
        if (rv == LBSTATE_OK) {
            rv = send_batch(sender, error);
        }
    }
    walk.ctl->exit_hook = sender->outer_hook;
    clear_batch(sender);
    plan_free(sender->plan);
    json_decref(sender->served);
    free(sender);
    return rv;
}
