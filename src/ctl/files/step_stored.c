#include "ctl/files/step_stored.h"

#include "base/record_diff.h"
#include "base/xalloc.h"
#include "client/call.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/io/format.h"

#include <stdlib.h>

#define COLLECTION(NAME, word, entity, name, path) [FILE_KIND_##NAME] = path,
static const char *const collections[N_FILE_KINDS] = {
    [FILE_KIND_PROJECT] = "projects", [FILE_KIND_NETWORK] = "networks", FRONTEND_KINDS(COLLECTION)};

int step_stored_fetch(struct ctl *ctl, const struct step *step, json_t **ret_record,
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
    return rv;
}

static bool differ_only_in_leases(const json_t *a, const json_t *b)
{
    json_t *x = leased_new_without(a, NULL);
    json_t *y = leased_new_without(b, NULL);
    json_t *fields = xalloc_check(record_diff(x, y, NULL));
    const bool is_same =
        json_array_size(fields) == 0 && member_is(a, "owner", member_text(b, "owner"));

    json_decref(fields);
    json_decref(y);
    json_decref(x);
    return is_same;
}

bool step_stored_catch_up(struct ctl *ctl, struct step *step)
{
    struct lbstate_error ignored; /* The failed precondition is the error then. */
    json_t *stored = NULL;
    bool has_caught_up;

    if (step->op != STEP_DELETE || step->kind != FILE_KIND_LOAD_BALANCER ||
        step_load(step, &ignored) != LBSTATE_OK) {
        return false;
    }
    has_caught_up = step_stored_fetch(ctl, step, &stored, &ignored) == LBSTATE_OK &&
                    stored != NULL && member_integer(stored, "revision") != step->revision &&
                    differ_only_in_leases(step->before, stored);
    if (has_caught_up) {
        step->revision = member_integer(stored, "revision");
    }
    step_unload(step);
    json_decref(stored);
    return has_caught_up;
}
