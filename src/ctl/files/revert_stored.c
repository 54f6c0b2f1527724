/* Compares a stored record with what a revision has left of it. */
#include "ctl/files/revert.h"

#include "base/record_diff.h"
#include "ctl/files/revert_leases.h"
#include "ctl/files/step_stored.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

static json_t *find_backend(const json_t *record, const char *name)
{
    const json_t *backends = json_object_get(record, "backends");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        if (member_is(json_array_get(backends, i), "name", name)) {
            return json_array_get(backends, i);
        }
    }
    return NULL;
}

static void take_states(json_t *item, const json_t *stored, bool *ret_is_new_former)
{
    const json_t *backends = json_object_get(stored, "backends");

    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);
        const char *name = member_text(backend, "name");
        json_t *state = json_object_get(backend, "state");
        json_t *left = find_backend(json_object_get(item, "after"), name);
        json_t *former = find_backend(json_object_get(item, "before"), name);

        if (left == NULL || member_is(left, "state", member_text(backend, "state")) ||
            (former != NULL && !member_is(former, "state", member_text(left, "state")))) {
            continue;
        }
        xjson_set(left, "state", json_incref(state));
        if (former != NULL) {
            xjson_set(former, "state", json_incref(state));
            *ret_is_new_former = true;
        }
    }
}

bool revert_differ(json_t *a, json_t *b)
{
    json_t *fields = xalloc_check(record_diff(a, b, NULL));
    const bool differ = json_array_size(fields) > 0;

    json_decref(fields);
    return differ;
}

int revert_compare_stored(struct ctl *ctl, const struct step *step, json_t *item, bool may_fetch,
                          struct revert_finding *ret_finding, struct lbstate_error *error)
{
    json_t *left = json_object_get(item, "after");
    struct revert_finding finding = {.is_changed =
                                         step->revision != member_integer(left, "revision")};
    json_t *stored = json_incref(step->before);
    int rv = LBSTATE_OK;

    /* A plan lacks the record of a step that changes nothing, or that is refused. Such a step
     * commits nothing, so it does no harm if a registration has come since the check. */
    if (stored == NULL && left != NULL && step->revision > 0 && finding.is_changed && may_fetch) {
        rv = step_stored_fetch(ctl, step, &stored, error);
    }
    if (rv == LBSTATE_OK && stored != NULL && left != NULL) {
        json_t *compared = revert_leases_new_without_others(item, stored);

        finding.is_new_former = revert_leases_forget_ended(item, stored);
        take_states(item, compared, &finding.is_new_former);
        finding.is_changed = revert_differ(compared, left);
        json_decref(compared);
    }
    json_decref(stored);
    *ret_finding = finding;
    return rv;
}
