#include "ctl/commands/register/registration.h"

#include "ctl/commands/frontends/load_balancer.h"
#include "ctl/commands/traffic/offerers.h"
#include "ctl/io/xjson.h"
#include "ctl/remotes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void registration_close(struct registration *registration)
{
    json_decref(registration->wanted);
    json_decref(registration->stored);
}

static bool has_status(int code, const struct lbstate_error *error, int http_status)
{
    return code == LBSTATE_REFUSED && error->http_status == http_status;
}

static int call(const struct registration *registration, struct lbstate_request request,
                struct lbstate_response *ret_response, struct lbstate_error *error)
{
    int rv;

    request.timeout_ms = registration->timeout_ms;
    rv = lbstate_call(registration->ctl->client, &request, ret_response, error);
    /* The library needs more time than that to give up on a member that has lost its power. */
    if (rv == LBSTATE_TIMEOUT || rv == LBSTATE_UNKNOWN_OUTCOME || rv == LBSTATE_UNREACHABLE) {
        remotes_leave_member(registration->ctl);
    }
    return rv;
}

/* BODY and IF_MATCH may be NULL. */
static int call_backend(const struct registration *registration, const char *method,
                        const json_t *body, const char *if_match,
                        struct lbstate_response *ret_response, struct lbstate_error *error)
{
    char **words = registration->ctl->arguments->words;
    char *text;
    char *path;
    int rv = lbstate_path(&path, error, "2.0", "networks", words[0], "load-balancers", words[1],
                          "backends", member_text(registration->wanted, "name"), NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    text = body != NULL ? record_text(body) : NULL;
    rv = call(registration,
              (struct lbstate_request){
                  .method = method, .path = path, .body = text, .if_match = if_match},
              ret_response, error);
    free(text);
    free(path);
    return rv;
}

/* Takes the backend of the answer as the stored one. */
static int write_backend(struct registration *registration, const char *method, const json_t *body,
                         const char *if_match, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    json_t *stored = NULL;
    int rv = call_backend(registration, method, body, if_match, &response, error);

    registration->may_exist |= rv == LBSTATE_OK || rv == LBSTATE_UNKNOWN_OUTCOME;
    rv = rv != LBSTATE_OK ? rv : record_decode(&response, JSON_OBJECT, &stored, error);
    if (rv == LBSTATE_OK) {
        json_decref(registration->stored);
        registration->stored = stored;
        registration->is_new = response.http_status == 201;
        if (member_is(stored, "state", "active")) {
            registration->drain_revision = 0;
        }
    }
    lbstate_response_close(&response);
    return rv;
}

static void copy_member(json_t *to, const json_t *from, const char *key)
{
    json_t *value = json_object_get(from, key);

    if (value != NULL) {
        xjson_set(to, key, json_incref(value));
    } else {
        json_object_del(to, key);
    }
}

int registration_renew(struct registration *registration, struct lbstate_error *error)
{
    /* A renewal keeps these anyway. An expiry shouldn't undo a drain or a switch of a port either. */
    static const char *const kept[] = {"state", "weight", "backup", "ports"};
    json_t *body = xalloc_check(json_deep_copy(registration->wanted));
    int rv;

    for (size_t i = 0; registration->stored != NULL && i < sizeof kept / sizeof kept[0]; i++) {
        copy_member(body, registration->stored, kept[i]);
    }
    rv = write_backend(registration, "PUT", body, NULL, error);
    /* The load balancer may have other ports by now. */
    if (has_status(rv, error, 400) && registration->stored != NULL) {
        copy_member(body, registration->wanted, "ports");
        rv = write_backend(registration, "PUT", body, NULL, error);
    }
    json_decref(body);
    return rv;
}

bool registration_is_refused(const struct registration *registration,
                             const struct lbstate_error *error)
{
    const struct ctl *ctl = registration->ctl;

    if (error->code == LBSTATE_UNREACHABLE) {
        return ctl->remote == NULL && access(lbstate_socket(ctl->client), W_OK) != 0 &&
               errno == EACCES;
    }
    /* Only the message tells a cluster with older members from one that elects a leader, or that
     * is just updating its schema. */
    if (error->code == LBSTATE_REFUSED) {
        return error->http_status < 500 ||
               (strstr(error->message, "needs a newer schema") != NULL &&
                strstr(error->message, "isn't complete yet") == NULL);
    }
    return error->code == LBSTATE_INVALID || error->code == LBSTATE_TOO_LARGE;
}

int registration_check_successor(const struct registration *registration, bool *ret_has_successor,
                                 struct lbstate_error *error)
{
    const json_t *own = registration->stored;
    struct lbstate_response response = {0};
    json_t *found = NULL;
    int rv = call_backend(registration, "GET", NULL, NULL, &response, error);

    rv = rv != LBSTATE_OK ? rv : record_decode(&response, JSON_OBJECT, &found, error);
    *ret_has_successor = rv == LBSTATE_OK &&
                         !(member_is(found, "target_address", member_text(own, "target_address")) &&
                           member_is(found, "target_port", member_text(own, "target_port")));
    json_decref(found);
    lbstate_response_close(&response);
    return has_status(rv, error, 404) ? LBSTATE_OK : rv;
}

int registration_set_state(struct registration *registration, const char *state,
                           struct lbstate_error *error)
{
    json_t *body = xalloc_check(json_pack("{s:s}", "state", state));
    char etag[32];
    int rv;

    snprintf(etag, sizeof etag, "\"%" JSON_INTEGER_FORMAT "\"",
             member_integer(registration->stored, "revision"));
    rv = write_backend(registration, "PATCH", body, etag, error);
    json_decref(body);
    return rv;
}

static int traffic_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error)
{
    return lbstate_path(ret_path, error, "internal", "traffic", "networks",
                        ctl->arguments->words[0], "load-balancers", ctl->arguments->words[1], NULL);
}

static int get(const struct registration *registration, record_path make_path, json_t **ret_object,
               struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    char *path = NULL;
    int rv = make_path(registration->ctl, &path, error);

    if (rv == LBSTATE_OK) {
        rv = call(registration, (struct lbstate_request){.method = "GET", .path = path}, &response,
                  error);
    }
    rv = rv != LBSTATE_OK ? rv : record_decode(&response, JSON_OBJECT, ret_object, error);
    lbstate_response_close(&response);
    free(path);
    return rv;
}

/* Behind BGP, other members than the holder pass clients on, too. One that doesn't answer is usually
 * dead. */
static int check_offerers(const struct registration *registration, const json_t *traffic,
                          bool *ret_is_drained, struct lbstate_error *error)
{
    const struct traffic_reader reader = {.ctl = registration->ctl, .collection = "load-balancers"};
    struct offerers offerers = {0};
    const int rv = offerers_ask(&reader, traffic, registration->timeout_ms, &offerers, error);

    *ret_is_drained = rv == LBSTATE_OK;
    for (size_t i = 0; i < offerers.n; i++) {
        if (offerers_may_use(&offerers.all[i], member_text(registration->wanted, "name"),
                             registration->drain_revision)) {
            *ret_is_drained = false;
        }
    }
    offerers_close(&offerers);
    return rv;
}

int registration_check_drain(struct registration *registration, bool *ret_is_drained,
                             struct lbstate_error *error)
{
    const json_t *name = json_object_get(registration->wanted, "name");
    json_t *traffic = NULL;
    const json_t *health;
    int rv = LBSTATE_OK;

    /* A report on an older revision may be about the time before the server listened. */
    if (registration->drain_revision == 0) {
        json_t *lb = NULL;

        rv = get(registration, load_balancer_path_v2, &lb, error);
        registration->drain_revision = member_integer(lb, "revision");
        json_decref(lb);
    }
    rv = rv != LBSTATE_OK ? rv : get(registration, traffic_path, &traffic, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    health = json_object_get(traffic, "health");
    /* Without a holder, no member passes connections on. */
    *ret_is_drained = !json_is_object(json_object_get(traffic, "holder"));
    if (member_integer(health, "record_revision") >= registration->drain_revision &&
        list_has(json_object_get(health, "drained"), name)) {
        rv = check_offerers(registration, traffic, ret_is_drained, error);
    }
    json_decref(traffic);
    return rv;
}

int registration_remove(struct registration *registration, struct lbstate_error *error)
{
    struct lbstate_response response = {0};
    const int rv = call_backend(registration, "DELETE", NULL, NULL, &response, error);

    lbstate_response_close(&response);
    return has_status(rv, error, 404) ? LBSTATE_OK : rv;
}
