#include "ctl/files/import_v1.h"

#include "ctl/commands/record.h"
#include "ctl/files/import_digest.h"
#include "ctl/io/format.h"

#include <stdlib.h>
#include <string.h>

/* Makes the path of the record of STEP, or of its collection if NAME is NULL. */
static int make_path(const struct step *step, const char *name, char **ret_path,
                     struct lbstate_error *error)
{
    if (step->kind == FILE_KIND_SERVER) {
        return lbstate_path(ret_path, error, "1.0", NULL);
    }
    if (step->network == NULL) {
        return lbstate_path(ret_path, error, "1.0", file_kinds[step->kind].member, name, NULL);
    }
    return lbstate_path(ret_path, error, "1.0", "networks", step->network,
                        step->kind == FILE_KIND_FORWARD ? "forwards" : "load-balancers", name,
                        NULL);
}

/* Each method but GET sends the record of STEP. ETAG may be NULL. */
static int call(struct ctl *ctl, const struct step *step, const char *method, const char *etag,
                struct lbstate_response *ret_response, struct lbstate_error *error)
{
    const bool has_body = strcmp(method, "GET") != 0;
    char *body = has_body ? record_text(step->input.json) : NULL;
    char *path = NULL;
    int rv = has_body && body == NULL
                 ? client_no_memory(error)
                 : make_path(step, strcmp(method, "POST") != 0 ? step->name : NULL, &path, error);

    if (rv == LBSTATE_OK) {
        const struct lbstate_request request = {.method = method,
                                                .path = path,
                                                .project = step->project,
                                                .body = body,
                                                .if_match = etag};

        rv = lbstate_call(ctl->client, &request, ret_response, error);
    }
    free(path);
    free(body);
    return rv;
}

int import_v1_get(struct ctl *ctl, const struct step *step, json_t **ret_record,
                  struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    json_t *record = NULL;
    int rv = call(ctl, step, "GET", NULL, &response, error);

    if (rv == LBSTATE_OK) {
        rv = record_decode(&response, JSON_OBJECT, &record, error);
    }
    if (rv == LBSTATE_OK && response.etag != NULL &&
        json_object_set_new(record, "etag", json_string(response.etag)) != 0) {
        json_decref(record);
        rv = client_no_memory(error);
    }
    if (rv == LBSTATE_OK) {
        *ret_record = record;
    }
    lbstate_response_close(&response);
    return rv;
}

/* True: the daemon adds KEY to the record of STEP if that lacks it. */
static bool is_filled_in(const struct step *step, const char *key)
{
    static const char *const prefixes[] = {"volatile.",    "bridge.mtu", "features.",
                                           "ipv4.address", "ipv4.nat",   "ipv4.dhcp",
                                           "ipv6.address", "ipv6.nat"};
    /* A restore removes all but the first two again. */
    const size_t n = step->op == STEP_RESTORE ? 2 : sizeof prefixes / sizeof prefixes[0];

    for (size_t i = 0; i < n; i++) {
        const size_t size = strlen(prefixes[i]);

        if (strncmp(key, prefixes[i], size) == 0 && (key[size] == '\0' || key[size - 1] == '.')) {
            return true;
        }
    }
    return false;
}

static bool is_same(const struct step *step, const json_t *stored)
{
    static const char *const members[] = {"description", "backends", "ports"};
    const json_t *record = step->input.json;
    const json_t *config = json_object_get(record, "config");
    const json_t *stored_config = json_object_get(stored, "config");
    const char *key;
    json_t *value;
    bool same = json_object_get(record, "type") == NULL ||
                json_equal(json_object_get(record, "type"), json_object_get(stored, "type"));

    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        same = same && digest_value(members[i], json_object_get(record, members[i])) ==
                           digest_value(members[i], json_object_get(stored, members[i]));
    }
    json_object_foreach((json_t *)config, key, value)
    {
        const json_t *theirs = json_object_get(stored_config, key);

        same = same && (digest_value(key, value) == digest_value(key, theirs) ||
                        (is_filled_in(step, key) && strcmp(member_text(config, key), "auto") == 0));
    }
    json_object_foreach((json_t *)stored_config, key, value)
    {
        same = same && (json_object_get(config, key) != NULL || is_filled_in(step, key));
    }
    return same;
}

/* /1.0 would ignore a weight or a state without an error. */
static bool needs_v2(const json_t *backends)
{
    for (size_t i = 0; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);

        if (digest_value("weight", json_object_get(backend, "weight")) != 0 ||
            digest_value("state", json_object_get(backend, "state")) != 0) {
            return true;
        }
    }
    return false;
}

int import_v1_check(struct ctl *ctl, struct step *step, struct lbstate_error *error)
{
    int rv;

    if (needs_v2(json_object_get(step->input.json, "backends"))) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Weights and states of backends need /2.0. Complete the upgrade first");
    }
    rv = import_v1_get(ctl, step, &step->before, error);
    if (rv == LBSTATE_REFUSED && error->http_status == 404) {
        step->action = STEP_CREATES;
        return LBSTATE_OK;
    }
    if (rv == LBSTATE_OK && step->kind == FILE_KIND_SERVER) {
        /* These belong to the member, and aren't in a backup. */
        json_object_del(json_object_get(step->before, "config"), "cluster.https_address");
        json_object_del(json_object_get(step->before, "config"), "core.https_address");
    }
    if (rv == LBSTATE_OK) {
        step->action = is_same(step, step->before) ? STEP_KEEPS : STEP_UPDATES;
    }
    return rv;
}

static int send_record(struct ctl *ctl, const struct step *step, const json_t *stored,
                       struct lbstate_error *error)
{
    /* A PUT would remove the features, which a user's project may omit. */
    const bool merges = step->op == STEP_APPLY && step->kind == FILE_KIND_PROJECT &&
                        strcmp(step->name, "default") == 0;
    const char *method = merges ? "PATCH" : "PUT";
    struct lbstate_response response = {0};
    int rv = call(ctl, step, stored != NULL ? method : "POST",
                  json_string_value(json_object_get(stored, "etag")), &response, error);

    lbstate_response_close(&response);
    return rv;
}

int import_v1_commit(struct ctl *ctl, const struct step *step, struct lbstate_error *error)
{
    json_t *created = NULL;
    int rv = send_record(ctl, step, step->before, error);

    if (rv != LBSTATE_OK || step->before != NULL || step->op != STEP_RESTORE ||
        step->network != NULL) {
        return rv;
    }
    /* Remove the config keys that the daemon has added. */
    rv = import_v1_get(ctl, step, &created, error);
    if (rv == LBSTATE_OK && !json_equal(json_object_get(created, "config"),
                                        json_object_get(step->input.json, "config"))) {
        rv = send_record(ctl, step, created, error);
    }
    json_decref(created);
    return rv;
}
