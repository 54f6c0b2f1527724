/* lbctl revert: takes the changes of one revision back, in the opposite order.
 *
 * The steps are deletes and applies, so they have the checks of ordinary writes. An apply keeps or
 * fills in some values. A step becomes a restore if its result wouldn't be the former record. */
#include "ctl/files/revert.h"

#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/commands/server/history_read.h"
#include "ctl/files/revert_leases.h"
#include "ctl/io/format.h"
#include "lbstate/transaction.h"

#include <stdlib.h>
#include <string.h>

/* A restored project can change the plan of a network, and that the plan of a load balancer.
 * The present states of its backends take one more round. */
#define ROUNDS_MAX 5

/* About what an operation has besides its record. */
#define OPERATION_SIZE 256

struct revert {
    struct apply apply;
    const char *revision;
    bool is_forced;
    bool is_large;    /* It may need several transactions, so an earlier run may have made some. */
    bool is_outdated; /* A record has changed since. */
    json_t *items;    /* See revert_read(). The last one is that of the first step. */
    bool *is_changed; /* For each step, after its check: see struct revert_finding. */
};

static json_t *item_of(const struct revert *revert, size_t step_index)
{
    return json_array_get(revert->items, json_array_size(revert->items) - 1 - step_index);
}

static void init_step(struct step *step, const json_t *item)
{
    json_t *former = json_object_get(item, "before");
    const enum file_kind_id kind = revert_kind_of(item);

    *step = (struct step){.op = former != NULL ? STEP_APPLY : STEP_DELETE,
                          .kind = kind,
                          .input = {.json = json_incref(former)}};
    if (json_object_get(item, "after") == NULL) {
        step->owner = json_string_value(json_object_get(former, "owner"));
    }
    step_copy_names(step, item);
}

static void make_steps(struct revert *revert)
{
    struct apply *apply = &revert->apply;

    apply->capacity = json_array_size(revert->items) + 1;
    apply->steps = xcalloc(apply->capacity, sizeof *apply->steps);
    revert->is_changed = xcalloc(apply->capacity, sizeof *revert->is_changed);
    for (; apply->n_steps < json_array_size(revert->items); apply->n_steps++) {
        revert_leases_prepare(item_of(revert, apply->n_steps));
        init_step(&apply->steps[apply->n_steps], item_of(revert, apply->n_steps));
    }
}

static bool is_large(const json_t *items)
{
    size_t size = 0;

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const json_t *former = json_object_get(item, "before");

        size +=
            OPERATION_SIZE + json_dumpb(former != NULL ? former : json_object_get(item, "after"),
                                        NULL, 0, JSON_COMPACT);
    }
    return json_array_size(items) > LBSTATE_OPERATIONS_MAX || size > (size_t)LBSTATE_BODY_SIZE_MAX;
}

static int check(struct apply *apply, struct lbstate_error *error)
{
    struct plan *plan = plan_new(apply->ctl, NULL);
    int rv;

    for (size_t i = 0; i < apply->n_steps; i++) {
        apply->steps[i].revision = STEP_ANY_REVISION;
    }
    rv = plan_check(plan, apply->steps, apply->n_steps, error);
    if (rv == LBSTATE_OK && !plan_is_exact(plan)) {
        rv = apply_accept_emptied(apply, error);
    }
    plan_free(plan);
    return rv;
}

/* False: the checked apply STEP gives the former record. */
static bool would_miss(const struct revert *revert, const struct step *step, const json_t *item,
                       bool is_changed)
{
    json_t *result;
    bool misses;

    /* Without --force the step ends as a fault. A restore might give a tenant a misleading one. */
    if (step->action == STEP_REFUSED || (!revert->is_forced && is_changed)) {
        return revert->is_forced;
    }
    /* If the step changes nothing, the stored record is the one that the revision left. */
    result = revert_leases_new_without_others(
        item, step->action == STEP_KEEPS ? json_object_get(item, "after") : step->after);
    misses = revert_differ(result, step->input.json);
    json_decref(result);
    return misses;
}

/* Unlike an apply, a restore would drop the backends that have registered themselves. True: the record
 * of the checked restore STEP has changed for them, and needs another check. */
static bool keep_leases(struct step *step, const json_t *item)
{
    json_t *former = revert_leases_new_former(item, step->before);
    const bool is_new = revert_differ(former, step->input.json);

    json_decref(step->input.json);
    step->input.json = former;
    return is_new;
}

/* Corrects the checked step I if MAY_CORRECT. Sets *RET_REPEATS if it then needs another check. */
static int review_step(struct revert *revert, size_t i, bool may_correct, bool *ret_repeats,
                       struct lbstate_error *error)
{
    struct step *step = &revert->apply.steps[i];
    json_t *item = item_of(revert, i);
    /* The repetition of a large revert would read each record that it has taken back. */
    const bool may_fetch = !revert->is_forced && !(revert->is_large && step->action == STEP_KEEPS);
    struct revert_finding finding;
    bool misses = false;
    int rv = revert_compare_stored(revert->apply.ctl, step, item, may_fetch, &finding, error);

    revert->is_changed[i] = finding.is_changed;
    if (rv == LBSTATE_OK && may_correct && step->op == STEP_APPLY && !finding.is_new_former) {
        misses = would_miss(revert, step, item, finding.is_changed);
    }
    step->op = misses ? STEP_RESTORE : step->op;
    if (step->op == STEP_RESTORE && step->kind == FILE_KIND_LOAD_BALANCER && step->before != NULL) {
        *ret_repeats |= keep_leases(step, item);
    }
    *ret_repeats |= misses || finding.is_new_former;
    return rv;
}

static int check_until_exact(struct revert *revert, struct lbstate_error *error)
{
    struct apply *apply = &revert->apply;
    bool repeats = true;
    int rv = LBSTATE_OK;

    for (int round = 1; rv == LBSTATE_OK && repeats; round++) {
        if (round > ROUNDS_MAX) {
            return client_fail(error, LBSTATE_REFUSED,
                               "Another client keeps changing the backends. Nothing was "
                               "changed. Repeat the command");
        }
        rv = check(apply, error);
        repeats = false;
        for (size_t i = 0; rv == LBSTATE_OK && i < apply->n_steps; i++) {
            rv = review_step(revert, i, round < ROUNDS_MAX, &repeats, error);
        }
    }
    return rv;
}

static bool is_missing(const struct step *step)
{
    return step->action == STEP_CREATES ||
           (step->action == STEP_REFUSED && step->revision <= 0 && step->is_not_found);
}

static bool is_taken_back(const struct step *step)
{
    return step->op == STEP_DELETE ? is_missing(step) : step->action == STEP_KEEPS;
}

/* Reports a fault unless the record of the checked STEP is as ITEM has left it. */
static void check_unchanged(struct revert *revert, const struct step *step, const json_t *item,
                            const char *name)
{
    struct apply *apply = &revert->apply;
    json_t *left = json_object_get(item, "after");
    const bool differs = revert->is_changed[step - apply->steps];

    /* The daemon may not have looked for the record. Its own reason is reported. */
    if (step->action == STEP_REFUSED && step->revision <= 0 && !step->is_not_found) {
        return;
    }
    if (left == NULL) {
        if (!is_missing(step)) {
            apply_fault(apply, "%s was created again since", name);
        }
    } else if (is_missing(step)) {
        apply_fault(apply, "%s was deleted since", name);
    } else if (differs && step->revision != member_integer(left, "revision")) {
        apply_fault(apply, "%s was changed since, in revision %lld", name,
                    (long long)step->revision);
    } else if (step->action == STEP_KEEPS ? revert_differ(step->input.json, left) : differs) {
        /* SQL changes a record without its revision. */
        apply_fault(apply, "%s was changed since, by SQL", name);
    }
}

static void judge_step(struct revert *revert, struct step *step, const json_t *item,
                       const char *name)
{
    struct apply *apply = &revert->apply;
    const size_t n_faults = json_array_size(apply->faults);

    if (step->is_in_default) {
        apply_fault(apply, "%s: the project no longer has networks of its own", name);
        return;
    }
    if ((revert->is_forced || revert->is_large) && is_taken_back(step)) {
        step->action = STEP_KEEPS;
    } else if (!revert->is_forced) {
        check_unchanged(revert, step, item, name);
        revert->is_outdated |= json_array_size(apply->faults) > n_faults;
    }
    if (step->action == STEP_REFUSED && json_array_size(apply->faults) == n_faults) {
        apply_fault(apply, "%s", step->problem);
    }
}

/* Reports each step that can't be made. Leaves only those that change something. */
static void judge(struct revert *revert)
{
    struct apply *apply = &revert->apply;
    struct buffer name = {0};
    size_t n = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        buffer_reset(&name);
        history_describe(item_of(revert, i), &name);
        judge_step(revert, &apply->steps[i], item_of(revert, i), xalloc_string(&name));
    }
    buffer_close(&name);
    for (size_t i = 0; i < apply->n_steps; i++) {
        if (apply->steps[i].action == STEP_KEEPS) {
            apply->n_unchanged++;
            step_close(&apply->steps[i]);
        } else {
            apply->steps[n++] = apply->steps[i];
        }
    }
    apply->n_steps = n;
    apply->is_split = n > LBSTATE_OPERATIONS_MAX;
    if (n == 0 && revert->is_large && !revert->is_forced && json_array_size(apply->faults) == 0) {
        apply_fault(apply, "Revision %s was reverted already", revert->revision);
    }
}

/* The delete of a project has removed it from the certificates, and a revert gives no rights. */
static int warn_of_tenants(struct apply *apply, struct lbstate_error *error)
{
    json_t *certificates = NULL;
    bool creates_project = false;
    bool has_tenants = false;
    int rv;

    for (size_t i = 0; i < apply->n_steps; i++) {
        creates_project |=
            apply->steps[i].kind == FILE_KIND_PROJECT && apply->steps[i].action == STEP_CREATES;
    }
    if (!creates_project) {
        return LBSTATE_OK;
    }
    rv = record_list(apply->ctl, "/1.0/certificates?recursion=1", &certificates, error);
    for (size_t i = 0; i < json_array_size(certificates); i++) {
        has_tenants |= member_flag(json_array_get(certificates, i), "restricted");
    }
    json_decref(certificates);
    if (has_tenants) {
        apply_warning(apply, "Restricted clients don't get a project back. Give it to them with "
                             "`lbctl trust set`");
    }
    return rv;
}

static int make_plan(struct revert *revert, struct lbstate_error *error)
{
    struct apply *apply = &revert->apply;
    int rv = revert_read(apply->ctl, revert->revision, revert->is_forced, &revert->items, error);

    if (rv == LBSTATE_OK) {
        revert->is_large = is_large(revert->items);
        make_steps(revert);
        rv = check_until_exact(revert, error);
    }
    if (rv == LBSTATE_OK) {
        judge(revert);
    }
    rv = apply_check_faults(apply, rv, error);
    if (revert->is_outdated) {
        const struct lbstate_error cause = *error;

        return client_fail(error, cause.code, "%.800s. To overwrite the later changes, add --force",
                           cause.message);
    }
    rv = rv != LBSTATE_OK ? rv : apply_warn(apply, error);
    return rv != LBSTATE_OK ? rv : warn_of_tenants(apply, error);
}

/* The text has the plan before the commit. The report for programs follows it. */
static int run(struct revert *revert, struct lbstate_error *error)
{
    struct apply *apply = &revert->apply;
    struct ctl *ctl = apply->ctl;
    const bool is_text = ctl->arguments->format == FORMAT_DEFAULT;
    int rv = make_plan(revert, error);

    if (rv == LBSTATE_OK && is_text) {
        rv = apply_report(apply, error);
    }
    if (rv == LBSTATE_OK) {
        rv = ctl_check_output(ctl, error);
    }
    apply->is_dry_run = ctl->arguments->values[OPTION_DRY_RUN] != NULL;
    if (rv == LBSTATE_OK && apply->n_steps > 0) {
        rv = apply_commit(apply, error);
    }
    if (rv != LBSTATE_OK) {
        apply_report_failure(apply, error);
        return rv;
    }
    if (!is_text) {
        return apply_report(apply, error);
    }
    return apply->is_dry_run ? LBSTATE_OK
                             : format_done(ctl, "Revision ", revert->revision, " reverted", error);
}

int verb_revert_revision(struct ctl *ctl, struct lbstate_error *error)
{
    struct revert revert = {
        .apply = {.ctl = ctl,
                  .is_dry_run = true,
                  .reports_fields = true,
                  .hint_if_changed = ". `lbctl history` shows that change",
                  .hint_to_repeat = ". Repeating the command is safe"},
        .revision = arguments_word(ctl->arguments, 0),
        .is_forced = ctl->arguments->values[OPTION_FORCE_REVERT] != NULL,
    };
    int rv = history_check_revision("The revision", revert.revision, error);

    if (rv == LBSTATE_OK) {
        rv = apply_open(&revert.apply, error);
    }
    if (rv == LBSTATE_OK) {
        rv = run(&revert, error);
    }
    apply_close(&revert.apply);
    json_decref(revert.items);
    free(revert.is_changed);
    return rv;
}
