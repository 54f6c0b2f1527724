/* Finds the changes of lbctl apply, and an order in which the daemon accepts them.
 *
 * The first order suits most cases: deletes free addresses, and a record comes before those in it.
 * But a route can only shrink after its users have left it, for example. So the steps that the
 * daemon refuses move to the end, and all are checked again while that helps. */
#include "ctl/files/apply.h"

#include "ctl/io/format.h"
#include "ctl/io/xjson.h"
#include "lbstate/transaction.h"

#include <stdlib.h>
#include <string.h>

#define ROUNDS_MAX 16

enum rank {
    RANK_DELETE_FRONTEND,
    RANK_DELETE_NETWORK,
    RANK_DELETE_PROJECT,
    RANK_SETTINGS,
    RANK_UPLINK, /* Of the default project. The restrictions of other projects name them. */
    RANK_PROJECT,
    RANK_NETWORK,
    RANK_OVN_WITH_ADDRESS, /* It names its address on the uplink, so none may get that first. */
    RANK_OVN,
    RANK_FRONTEND,
    N_RANKS
};

static enum rank rank_network(const struct step *step)
{
    const json_t *config = json_object_get(step->input.json, "config");

    if (json_object_get(config, "volatile.network.ipv4.address") != NULL ||
        json_object_get(config, "volatile.network.ipv6.address") != NULL) {
        return RANK_OVN_WITH_ADDRESS;
    }
    if (member_is(step->input.json, "type", "ovn") || json_object_get(config, "network") != NULL) {
        return RANK_OVN;
    }
    return strcmp(step->project, "default") == 0 ? RANK_UPLINK : RANK_NETWORK;
}

static size_t rank_by_kind(const struct step *step)
{
    const bool deletes = step->op == STEP_DELETE;

    if (file_kinds[step->kind].is_in_network) {
        return deletes ? RANK_DELETE_FRONTEND : RANK_FRONTEND;
    }
    if (step->kind == FILE_KIND_NETWORK) {
        return deletes ? RANK_DELETE_NETWORK : rank_network(step);
    }
    if (step->kind == FILE_KIND_CERTIFICATE) {
        return RANK_FRONTEND; /* After its projects. */
    }
    if (step->kind == FILE_KIND_PROJECT && (deletes || strcmp(step->name, "default") != 0)) {
        return deletes ? RANK_DELETE_PROJECT : RANK_PROJECT;
    }
    return RANK_SETTINGS;
}

static size_t rank_by_refusal(const struct step *step)
{
    return step->action == STEP_REFUSED;
}

/* Steps of equal RANK, which is below N_RANKS, keep their order. */
static void sort(struct apply *apply, size_t (*rank)(const struct step *))
{
    struct step *sorted = xcalloc(apply->n_steps + 1, sizeof *sorted);
    size_t next[N_RANKS + 1] = {0};

    for (size_t i = 0; i < apply->n_steps; i++) {
        next[rank(&apply->steps[i]) + 1]++;
    }
    for (size_t i = 1; i < N_RANKS; i++) {
        next[i] += next[i - 1];
    }
    for (size_t i = 0; i < apply->n_steps; i++) {
        sorted[next[rank(&apply->steps[i])]++] = apply->steps[i];
    }
    free(apply->steps);
    apply->steps = sorted;
    apply->capacity = apply->n_steps + 1;
}

/* Also reverses the refused steps, so that one more round solves a chain in which each waits for
 * the next. */
static void postpone_refused(struct apply *apply, size_t n_refused)
{
    sort(apply, rank_by_refusal);
    for (size_t i = 0; i < n_refused / 2; i++) {
        struct step *a = &apply->steps[apply->n_steps - n_refused + i];
        struct step *b = &apply->steps[apply->n_steps - 1 - i];
        struct step swap = *a;

        *a = *b;
        *b = swap;
    }
}

/* Only the daemon knows which records belong to the default project, although they name another. */
static void claim_in_default(struct apply *apply, struct step *step)
{
    struct buffer key = {0};

    if (json_object_del(apply->places, apply_key(&key, step->kind, step->project, step->network,
                                                 step->name)) == 0) {
        step->is_skipped |= !apply_claim(apply, step);
    }
    buffer_close(&key);
}

/* *RET_IS_EXACT: see plan_is_exact(). */
static int check(struct apply *apply, bool *ret_is_exact, struct lbstate_error *error)
{
    struct plan *plan = plan_new(apply->ctl, apply->set);
    int rv;

    if (!apply->reports_fields) {
        plan_omit_after(plan);
    }
    rv = plan_check(plan, apply->steps, apply->n_steps, error);
    *ret_is_exact = plan_is_exact(plan);
    plan_free(plan);
    for (size_t i = 0; rv == LBSTATE_OK && i < apply->n_steps; i++) {
        if (apply->steps[i].is_in_default) {
            claim_in_default(apply, &apply->steps[i]);
        }
    }
    return rv == LBSTATE_OK && !*ret_is_exact ? apply_accept_emptied(apply, error) : rv;
}

/* Removes the steps that change nothing, and the repeated ones. Returns how many were refused. */
static size_t drop_idle(struct apply *apply)
{
    size_t n_refused = 0;
    size_t n = 0;

    for (size_t i = 0; i < apply->n_steps; i++) {
        struct step *step = &apply->steps[i];

        if (step->action == STEP_KEEPS || step->is_skipped) {
            apply->n_unchanged++;
            step_close(step);
        } else {
            n_refused += step->action == STEP_REFUSED;
            apply->steps[n++] = *step;
        }
    }
    apply->n_steps = n;
    return n_refused;
}

/* Checks all steps once, and adds the deletes. *RET_IS_FINAL: another check would see no more. */
static int find_changes(struct apply *apply, bool *ret_is_exact, bool *ret_is_final,
                        struct lbstate_error *error)
{
    const size_t n_records = apply->n_steps;
    bool has_deletes;
    int rv;

    sort(apply, rank_by_kind);
    rv = check(apply, ret_is_exact, error);
    if (rv == LBSTATE_OK && apply->set != NULL) {
        rv = apply_compare_set(apply, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    apply_warn_of_unchanged(apply);
    has_deletes = apply->n_steps > n_records;
    drop_idle(apply);
    *ret_is_final = !has_deletes && (*ret_is_exact || apply->n_unchanged == 0 ||
                                     apply->n_steps > LBSTATE_OPERATIONS_MAX);
    if (has_deletes) {
        sort(apply, rank_by_kind);
    }
    return LBSTATE_OK;
}

static int compare_places(const void *a, const void *b)
{
    const struct input *x = &((const struct step *)a)->input;
    const struct input *y = &((const struct step *)b)->input;
    int order = strcmp(x->file != NULL ? x->file : "", y->file != NULL ? y->file : "");

    return order != 0 ? order : (x->line > y->line) - (x->line < y->line);
}

/* True: STEP is in a project or network that is in MISSING. */
static bool lacks_parent(const struct step *step, const json_t *missing, struct buffer *key)
{
    const char *uplink = member_text(json_object_get(step->input.json, "config"), "network");
    const char *network = step->kind == FILE_KIND_NETWORK ? uplink : step->network;
    const char *project = step->kind == FILE_KIND_NETWORK ? "default" : step_project(step);

    return step->blames_parent && step->project != NULL &&
           (json_object_get(missing,
                            apply_key(key, FILE_KIND_PROJECT, NULL, NULL, step->project)) != NULL ||
            json_object_get(missing, apply_key(key, FILE_KIND_NETWORK, project, NULL, network)) !=
                NULL);
}

/* Reports the refused steps in the order of the files. Omits those that only lack a project or
 * network that was refused. */
static void report_refused(struct apply *apply)
{
    const size_t n_faults = json_array_size(apply->faults);
    json_t *missing = xalloc_check(json_object());
    struct buffer key = {0};

    qsort(apply->steps, apply->n_steps, sizeof *apply->steps, compare_places);
    for (size_t i = 0; i < apply->n_steps; i++) {
        const struct step *step = &apply->steps[i];

        if (step->action == STEP_REFUSED && step->revision == 0 && step->network == NULL) {
            xjson_set_nocheck(missing,
                              apply_key(&key, step->kind, step_project(step), NULL, step->name),
                              json_null());
        }
    }
    /* If networks name each other as uplinks, the first pass omits all of them. */
    for (int pass = 0; pass < 2 && json_array_size(apply->faults) == n_faults; pass++) {
        for (size_t i = 0; i < apply->n_steps; i++) {
            const struct step *step = &apply->steps[i];

            if (step->action == STEP_REFUSED && (pass == 1 || !lacks_parent(step, missing, &key))) {
                apply_fault(apply, "%s", step->problem);
            }
        }
    }
    json_decref(missing);
    buffer_close(&key);
}

int apply_plan(struct apply *apply, struct lbstate_error *error)
{
    size_t n_refused_before = SIZE_MAX;
    size_t n_refused;
    bool is_exact = false;
    bool is_final = false;
    int rv = find_changes(apply, &is_exact, &is_final, error);

    if (rv == LBSTATE_OK && !is_final) {
        rv = check(apply, &is_exact, error);
    }
    if (rv != LBSTATE_OK) {
        return rv;
    }
    n_refused = drop_idle(apply);
    for (int round = 0; round < ROUNDS_MAX && n_refused > 0 && n_refused < n_refused_before &&
                        n_refused < apply->n_steps;
         round++) {
        n_refused_before = n_refused;
        postpone_refused(apply, n_refused);
        rv = check(apply, &is_exact, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        n_refused = drop_idle(apply);
    }
    apply->is_split = apply->n_steps > LBSTATE_OPERATIONS_MAX;
    if (n_refused > 0) {
        report_refused(apply);
    }
    return LBSTATE_OK;
}
