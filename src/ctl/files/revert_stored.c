/* Compares a stored record with what a revision has left of it. */
#include "ctl/files/revert.h"

#include "base/record_diff.h"
#include "client/call.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <stdlib.h>

#define COLLECTION(NAME, word, entity, name, path) [FILE_KIND_##NAME] = path,
static const char *const collections[N_FILE_KINDS] = {
    [FILE_KIND_PROJECT] = "projects", [FILE_KIND_NETWORK] = "networks", FRONTEND_KINDS(COLLECTION)};

/* *RET_RECORD is NULL unless the record is still the one that the check of STEP saw. */
static int fetch(struct ctl *ctl, const struct step *step, json_t **ret_record,
                 struct lbstate_error *error)
{
    const char *collection = collections[step->kind];
    struct lbstate_request request = {.method = "GET", .project = step->project};
    struct lbstate_response response = {0};
    struct lbstate_problem problem;
    char *path;
    int rv = step->network != NULL
                 ? lbstate_path(&path, error, "2.0", "networks", step->network, collection,
                                step->name, NULL)
                 : lbstate_path(&path, error, "2.0", collection, step->name, NULL);

    *ret_record = NULL;
    if (rv != LBSTATE_OK) {
        return rv;
    }
    request.path = path;
    rv = client_call(ctl->client, &request, false, &response, &problem);
    free(path);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        return rv == LBSTATE_REFUSED && error->http_status == 404 ? LBSTATE_OK : rv;
    }
    rv = client_parse(response.metadata, response.metadata_size, ret_record, error);
    lbstate_response_close(&response);
    if (rv == LBSTATE_OK && member_integer(*ret_record, "revision") != step->revision) {
        json_decref(*ret_record);
        *ret_record = NULL;
    }
    return rv;
}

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

    /* A plan lacks the record of a step that changes nothing, or that is refused. */
    if (stored == NULL && left != NULL && step->revision > 0 && finding.is_changed && may_fetch) {
        rv = fetch(ctl, step, &stored, error);
    }
    if (rv == LBSTATE_OK && stored != NULL && left != NULL) {
        take_states(item, stored, &finding.is_new_former);
        finding.is_changed = revert_differ(stored, left);
    }
    json_decref(stored);
    *ret_finding = finding;
    return rv;
}
