/* lbctl apply and lbctl diff: read the files, plan, commit, report. */
#include "ctl/files/apply.h"

#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/projects/project_current.h"

#include <stdlib.h>
#include <string.h>

static size_t count_done(const struct apply *apply)
{
    size_t n_done = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        n_done += apply->steps[i].is_done;
    }
    return n_done;
}

static void tell_progress(void *data)
{
    struct apply *apply = data;

    if (count_done(apply) > 0) {
        fprintf(apply->ctl->err, "Note: %zu of %zu changes were made%s\n", count_done(apply),
                apply->n_steps, apply->hint_to_repeat);
        if (apply->ctl->arguments->format != FORMAT_DEFAULT) {
            apply_report_failure(apply, &(struct lbstate_error){.message = "Out of memory"});
        }
    }
}

int apply_open(struct apply *apply, struct lbstate_error *error)
{
    const enum format format = apply->ctl->arguments->format;

    if (format != FORMAT_DEFAULT && format != FORMAT_JSON && format != FORMAT_YAML) {
        return client_fail(error, LBSTATE_INVALID, "--format must be json or yaml");
    }
    apply->files = xalloc_check(json_array());
    apply->places = xalloc_check(json_object());
    apply->faults = xalloc_check(json_array());
    apply->warnings = xalloc_check(json_array());
    apply->ctl->exit_hook = (struct ctl_exit_hook){tell_progress, apply};
    return LBSTATE_OK;
}

void apply_close(struct apply *apply)
{
    apply->ctl->exit_hook.run = NULL;
    for (size_t i = 0; i < apply->n_steps; i++) {
        step_close(&apply->steps[i]);
    }
    free(apply->steps);
    spool_close(&apply->spool);
    buffer_close(&apply->outsiders);
    json_decref(apply->files);
    json_decref(apply->places);
    json_decref(apply->faults);
    json_decref(apply->warnings);
}

static int check_options(const struct apply *apply, struct lbstate_error *error)
{
    if (apply->set != NULL && apply->set[0] == '\0') {
        return client_fail(error, LBSTATE_INVALID, "The name after --set is empty");
    }
    if (apply->prunes && apply->set == NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "--prune needs --set NAME: it deletes only records of that set");
    }
    if (apply->adopts && apply->set == NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "--adopt needs --set NAME: it adds existing records to that set");
    }
    return LBSTATE_OK;
}

static int read_files(struct apply *apply, struct lbstate_error *error)
{
    const struct arguments *arguments = apply->ctl->arguments;
    int rv = LBSTATE_OK;

    for (size_t i = 0; rv == LBSTATE_OK && i < arguments->n_words; i++) {
        rv = apply_find_files(apply, arguments->words[i], error);
    }
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(apply->files); i++) {
        rv = apply_read(apply, json_string_value(json_array_get(apply->files, i)), error);
    }
    if (rv == LBSTATE_OK && apply->n_steps == 0 && json_array_size(apply->faults) == 0) {
        apply_fault(apply, "The input has no records");
    }
    return rv;
}

int apply_check_faults(struct apply *apply, int rv, struct lbstate_error *error)
{
    const size_t n_faults = json_array_size(apply->faults);

    if (n_faults == 0) {
        return rv;
    }
    if (rv != LBSTATE_OK) {
        ctl_print_error(apply->ctl, NULL, error);
    }
    return client_fail(error, LBSTATE_REFUSED, "%zu %s found. Nothing was changed", n_faults,
                       n_faults == 1 ? "error was" : "errors were");
}

static int make_plan(struct apply *apply, struct lbstate_error *error)
{
    int rv = read_files(apply, error);

    /* The daemon checks the valid records beside invalid ones, too, so that all faults show. */
    if (rv == LBSTATE_OK && apply->n_steps > 0 && !apply->may_lack_parents) {
        rv = apply->set != NULL ? apply_check_set(apply, error) : LBSTATE_OK;
        if (rv == LBSTATE_OK) {
            rv = apply_plan(apply, error);
        }
    }
    rv = apply_check_faults(apply, rv, error);
    return rv != LBSTATE_OK ? rv : apply_warn(apply, error);
}

static void announce_split(const struct apply *apply)
{
    fprintf(apply->ctl->err,
            "Note: %zu changes exceed the limits of one transaction, so they need several. If one "
            "fails, the earlier ones stay\n",
            apply->n_steps);
    fflush(apply->ctl->err);
}

/* Appends to the message of a failed commit what was done. */
static void explain_failure(const struct apply *apply, struct lbstate_error *error)
{
    const struct lbstate_error cause = *error;
    const char *repeat = cause.http_status == 412 ? apply->hint_if_changed : apply->hint_to_repeat;
    const size_t n_done = count_done(apply);

    if (n_done > 0) {
        client_fail(error, cause.code, "%.800s. %zu of %zu changes were made%s", cause.message,
                    n_done, apply->n_steps, repeat);
    } else if (cause.code == LBSTATE_UNKNOWN_OUTCOME) {
        client_fail(error, cause.code, "%.800s%s", cause.message, repeat);
    } else if (cause.http_status != 503) { /* Its hint says the same. */
        client_fail(error, cause.code, "%.800s. Nothing was changed%s", cause.message,
                    cause.http_status == 412 ? repeat : "");
    }
}

static int commit(struct apply *apply, struct lbstate_error *error)
{
    struct plan *plan = plan_new(apply->ctl, apply->set);
    int rv = apply->is_split ? LBSTATE_TOO_LARGE
                             : plan_commit_at_once(plan, apply->steps, apply->n_steps, error);

    if (rv == LBSTATE_TOO_LARGE) {
        announce_split(apply);
        rv = plan_commit(plan, apply->steps, apply->n_steps, error);
    }
    plan_free(plan);
    if (rv != LBSTATE_OK) {
        explain_failure(apply, error);
    }
    return rv;
}

int apply_commit(struct apply *apply, struct lbstate_error *error)
{
    if (apply->is_dry_run && apply->is_split) {
        announce_split(apply);
    }
    return apply->is_dry_run ? LBSTATE_OK : commit(apply, error);
}

void apply_report_failure(struct apply *apply, const struct lbstate_error *error)
{
    struct lbstate_error unreported;

    /* ERROR matters more than a failure to report it. */
    if (json_array_size(apply->faults) == 0) {
        (void)json_array_append_new(apply->faults, json_string(error->message));
    }
    (void)apply_report(apply, &unreported);
}

static int run(struct apply *apply, struct lbstate_error *error)
{
    int rv = make_plan(apply, error);

    if (rv == LBSTATE_OK) {
        rv = apply_commit(apply, error);
    }
    if (rv == LBSTATE_OK) {
        return apply_report(apply, error);
    }
    apply_report_failure(apply, error);
    return rv;
}

/* *RET_DIFFERS: the records differed from the files. */
static int run_verb(struct ctl *ctl, bool is_dry_run, bool *ret_differs,
                    struct lbstate_error *error)
{
    const char *const *options = ctl->arguments->values;
    struct apply apply = {
        .ctl = ctl,
        .project = options[OPTION_PROJECT],
        .is_one_project = options[OPTION_PROJECT] != NULL,
        .set = options[OPTION_SET],
        .prunes = options[OPTION_PRUNE] != NULL,
        .adopts = options[OPTION_ADOPT] != NULL,
        .is_dry_run = is_dry_run,
        .reports_fields = is_dry_run || ctl->arguments->format != FORMAT_DEFAULT,
        .hint_if_changed = ". To see what differs now, run `lbctl diff`",
        .hint_to_repeat = ". Repeating the command is safe",
    };
    char *current = NULL;
    int rv = apply_open(&apply, error);

    if (rv == LBSTATE_OK) {
        rv = check_options(&apply, error);
    }
    if (rv == LBSTATE_OK && apply.project == NULL) {
        rv = project_current(ctl, &current, error);
        apply.project = current != NULL ? current : "default";
    }
    if (rv == LBSTATE_OK) {
        rv = run(&apply, error);
    }
    *ret_differs = apply.n_steps > 0;
    apply_close(&apply);
    free(current);
    return rv;
}

int verb_apply_files(struct ctl *ctl, struct lbstate_error *error)
{
    bool differs;

    return run_verb(ctl, ctl->arguments->values[OPTION_DRY_RUN] != NULL, &differs, error);
}

int verb_diff_files(struct ctl *ctl, struct lbstate_error *error)
{
    return run_verb(ctl, true, &ctl->differs, error);
}
