/* lbctl cluster list: the members and their state, and how many failures the cluster survives. */
#include "base/clock.h"
#include "client/call.h"
#include "ctl/commands/cluster/cluster_schema.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define MEMBERS "/1.0/cluster/members?recursion=1"
#define STATUS  "/internal/cluster/status"
#define VIEW    "/internal/cluster/view"

#define DEFAULT_COLUMNS "nur(afd)smcl(k)"

/* Time that the leader has for its answer before the daemon is asked for its own view. It doubles
 * with each attempt. */
#define FIRST_WAIT_MS 500

/* The member of a record that holds the details from STATUS. */
#define DETAILS "details"

static void write_server_name(struct buffer *out, const json_t *member)
{
    buffer_append_string(out, member_text(member, "server_name"));
}

static void write_url(struct buffer *out, const json_t *member)
{
    buffer_append_string(out, member_text(member, "url"));
}

static void write_roles(struct buffer *out, const json_t *member)
{
    const json_t *roles = json_object_get(member, "roles");

    for (size_t i = 0; i < json_array_size(roles); i++) {
        const char *role = json_string_value(json_array_get(roles, i));

        buffer_printf(out, "%s%s", i == 0 ? "" : ", ", role == NULL ? "" : role);
    }
}

static void write_architecture(struct buffer *out, const json_t *member)
{
    buffer_append_string(out, member_text(member, "architecture"));
}

static void write_failure_domain(struct buffer *out, const json_t *member)
{
    buffer_append_string(out, member_text(member, "failure_domain"));
}

static void write_state(struct buffer *out, const json_t *member)
{
    for (const char *p = member_text(member, "status"); *p != '\0'; p++) {
        buffer_append_char(out, (char)toupper((unsigned char)*p));
    }
}

static void write_message(struct buffer *out, const json_t *member)
{
    buffer_append_string(out, member_text(member, "message"));
}

static bool is_known(const json_t *details)
{
    return member_flag(details, "known");
}

static void write_last_contact(struct buffer *out, const json_t *member)
{
    const json_t *details = json_object_get(member, DETAILS);

    if (is_known(details)) {
        buffer_printf(out, "%.1fs", (double)member_integer(details, "silent_ms") / 1000);
    } else if (details != NULL) {
        buffer_append_string(out, "never");
    }
}

static void write_lag(struct buffer *out, const json_t *member)
{
    json_int_t lag = member_integer(json_object_get(member, DETAILS), "lag");

    if (json_object_get(member, DETAILS) != NULL && lag >= 0) {
        buffer_printf(out, "%" JSON_INTEGER_FORMAT, lag);
    }
}

static void write_clock_skew(struct buffer *out, const json_t *member)
{
    const json_t *details = json_object_get(member, DETAILS);

    if (is_known(details)) {
        buffer_printf(out, "%+" JSON_INTEGER_FORMAT "ms", member_integer(details, "clock_skew_ms"));
    }
}

/* Returns "" if the leader hasn't heard from the member. */
static const char *version_of(const json_t *member)
{
    return member_text(json_object_get(member, DETAILS), "version");
}

static json_int_t schema_of(const json_t *member)
{
    return member_integer(json_object_get(member, DETAILS), "schema_version");
}

/* The schema tells apart the releases that are all numbered 0.1.0. */
static void write_version(struct buffer *out, const json_t *member)
{
    if (version_of(member)[0] != '\0') {
        buffer_printf(out, "%s (schema %" JSON_INTEGER_FORMAT ")", version_of(member),
                      schema_of(member));
    }
}

static bool versions_differ(const json_t *members)
{
    const json_t *previous = NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (version_of(member)[0] == '\0') {
            continue;
        }
        if (previous != NULL && (strcmp(version_of(member), version_of(previous)) != 0 ||
                                 schema_of(member) != schema_of(previous))) {
            return true;
        }
        previous = member;
    }
    return false;
}

/* Scripts rely on the columns of CSV, so these never vary. */
static const char *default_columns(const struct ctl *ctl, const json_t *members)
{
    return ctl->arguments->format != FORMAT_CSV && versions_differ(members) ? DEFAULT_COLUMNS "v"
                                                                            : DEFAULT_COLUMNS;
}

static const struct list_column columns[] = {
    {'n', "NAME", write_server_name},
    {'u', "URL", write_url},
    {'r', "ROLES", write_roles},
    {'a', "ARCHITECTURE", write_architecture},
    {'f', "FAILURE DOMAIN", write_failure_domain},
    {'d', "DESCRIPTION", list_write_description},
    {'s', "STATE", write_state},
    {'m', "MESSAGE", write_message},
    {'c', "LAST CONTACT", write_last_contact},
    {'l', "LAG", write_lag},
    {'k', "CLOCK SKEW", write_clock_skew},
    {'v', "VERSION", write_version},
    {'\0', NULL, NULL},
};

/* Adds the details from STATUS to each of MEMBERS. */
static void add_details(json_t *members, const json_t *status)
{
    const json_t *list = json_object_get(status, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *member = json_array_get(members, i);

        for (size_t j = 0; j < json_array_size(list); j++) {
            json_t *details = json_array_get(list, j);

            if (member_is(member, "server_name", member_text(details, "server_name"))) {
                xjson_set(member, DETAILS, json_incref(details));
            }
        }
    }
}

static bool is_for_people(const struct ctl *ctl)
{
    enum format format = ctl->arguments->format;

    return format != FORMAT_JSON && format != FORMAT_YAML && format != FORMAT_CSV;
}

/* Prints the cluster's health, and the state of an upgrade, below tables for people. */
static int print_health(struct ctl *ctl, const json_t *status, struct lbstate_error *error)
{
    const char *health = member_text(json_object_get(status, "health"), "message");
    int rv;

    if (!is_for_people(ctl) || health[0] == '\0') {
        return LBSTATE_OK;
    }
    rv = format_done(ctl, "", health, "", error);
    return rv == LBSTATE_OK ? cluster_schema_print(ctl, member_text(status, "schema_update"), error)
                            : rv;
}

/* Prints the daemon's own view and fails, if the daemon reaches no leader. LBSTATE_OK: nothing was
 * printed, and it is worth waiting for the leader. */
static int fail_if_cut_off(struct ctl *ctl, unsigned timeout_ms, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "GET", .path = VIEW, .timeout_ms = timeout_ms};
    struct lbstate_response response;
    struct lbstate_error ignored;
    json_t *view = NULL;
    int rv;

    if (lbstate_call(ctl->client, &request, &response, &ignored) != LBSTATE_OK) {
        return LBSTATE_OK; /* A daemon of release 0.1 has no such request. */
    }
    rv = record_decode(&response, JSON_OBJECT, &view, error);
    lbstate_response_close(&response);
    if (rv == LBSTATE_OK && member_text(view, "cut_off")[0] != '\0') {
        rv = list_print(ctl, json_object_get(view, "members"), columns, DEFAULT_COLUMNS, error);
        if (rv == LBSTATE_OK) {
            rv = client_fail(error, LBSTATE_REFUSED, "The list is only this member's own view. %s",
                             member_text(view, "cut_off"));
        }
    }
    json_decref(view);
    return rv;
}

/* Returns MAX_MS, or the time until DEADLINE_US if that is less. Never 0, which means a default. */
static unsigned limit_wait_ms(unsigned max_ms, uint64_t deadline_us)
{
    unsigned left_ms = (unsigned)clock_poll_timeout_ms(deadline_us) + 1;

    return left_ms < max_ms ? left_ms : max_ms;
}

/* Gets the leader's list. Waits for an election or a slow leader, but not for a lost majority. */
static int get_members(struct ctl *ctl, json_t **ret_members, struct lbstate_error *error)
{
    unsigned timeout_ms =
        ctl->arguments->timeout_ms != 0 ? ctl->arguments->timeout_ms : LBSTATE_TIMEOUT_DEFAULT_MS;
    uint64_t deadline_us = clock_monotonic_us() + timeout_ms * UINT64_C(1000);

    for (unsigned wait_ms = FIRST_WAIT_MS;; wait_ms *= 2) {
        struct lbstate_request request = {
            .method = "GET", .path = MEMBERS, .timeout_ms = limit_wait_ms(wait_ms, deadline_us)};
        struct lbstate_response response;
        int rv = lbstate_call(ctl->client, &request, &response, error);

        if (rv == LBSTATE_OK) {
            rv = record_decode_list(&response, ret_members, error);
            lbstate_response_close(&response);
        }
        if (rv != LBSTATE_TIMEOUT || request.timeout_ms < wait_ms) {
            return rv;
        }
        rv = fail_if_cut_off(ctl, limit_wait_ms(timeout_ms, deadline_us), error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
}

int verb_cluster_list(struct ctl *ctl, struct lbstate_error *error)
{
    json_t *members = NULL;
    json_t *status = NULL;
    int rv = client_find_member(ctl->client, error);

    if (rv == LBSTATE_OK) {
        rv = get_members(ctl, &members, error);
    }
    /* A single server has no list, but its upgrade has the same states. */
    if (rv == LBSTATE_REFUSED && error->http_status == 400 && is_for_people(ctl)) {
        int print_rv = cluster_schema_print(ctl, "", error);

        return print_rv != LBSTATE_OK ? print_rv : rv;
    }
    if (rv == LBSTATE_OK) {
        rv = record_get(ctl, STATUS, &status, NULL, error);
    }
    if (rv == LBSTATE_OK) {
        add_details(members, status);
        rv = list_print(ctl, members, columns, default_columns(ctl, members), error);
    }
    if (rv == LBSTATE_OK) {
        rv = print_health(ctl, status, error);
    }
    json_decref(status);
    json_decref(members);
    return rv;
}
