#include "ctl/commands/status/status_ready.h"

#include "ctl/commands/record.h"
#include "rules/traffic/refusal.h"

#include <string.h>

#define CANNOT_SERVE "This node can't serve"

/* NULL or JSON's null: there is none. A single server has no name of its own. */
static const json_t *find_lease(const json_t *status, const char *name)
{
    const json_t *members = json_object_get(status, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (member_is(member, "name", name) || member_is(member, "name", "none")) {
            return json_object_get(member, "lease");
        }
    }
    return NULL;
}

/* True: the backends may be the cause of FINDING, so it says nothing against the node. */
static bool is_failed_check(const json_t *finding)
{
    static const char *const codes[] = {
        "backends_fail_checks", "checks_failed_as_holder", "service_refuses_check",
        "service_fails_check",  "service_has_other_role",  "move_requested",
        "move_unconfirmed",     "moved_for_clients",       "local_check_fails"};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (member_is(finding, "code", codes[i])) {
            return true;
        }
    }
    return false;
}

static bool is_for_missing_network(const json_t *refusal)
{
    return member_is(refusal, "code", refusal_code_name(REFUSAL_NO_NETWORK));
}

static bool lacks_network(const json_t *refusals, const char *address)
{
    for (size_t i = 0; i < json_array_size(refusals); i++) {
        if (member_is(json_array_get(refusals, i), "address", address)) {
            return is_for_missing_network(json_array_get(refusals, i));
        }
    }
    return false;
}

/* ITEM is a refusal or a finding, with its text under KEY. */
static int refuse(const json_t *item, const char *key, struct lbstate_error *error)
{
    const char *address = member_text(item, "address");

    return client_fail(error, LBSTATE_REFUSED, CANNOT_SERVE "%s%s: %s",
                       address[0] == '\0' ? "" : " ", address, member_text(item, key));
}

static int check_addresses(const json_t *lease, json_int_t n_addresses, struct lbstate_error *error)
{
    const json_t *refusals = json_object_get(lease, "refused");
    const json_t *findings = json_object_get(lease, "findings");
    json_int_t n_missing = 0;

    for (size_t i = 0; i < json_array_size(refusals); i++) {
        const json_t *refusal = json_array_get(refusals, i);

        if (is_for_missing_network(refusal)) {
            n_missing++;
        } else if (!member_flag(refusal, "by_check")) {
            return refuse(refusal, "reason", error);
        }
    }
    if (n_missing > 0 && n_missing == n_addresses) {
        return refuse(json_array_get(refusals, 0), "reason", error);
    }
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);

        if (member_is(finding, "severity", "unfit") && !is_failed_check(finding) &&
            !lacks_network(refusals, member_text(finding, "address"))) {
            return refuse(finding, "cause", error);
        }
    }
    return LBSTATE_OK;
}

int status_ready_check(const json_t *status, const char *name, struct lbstate_error *error)
{
    const json_t *lease = find_lease(status, name);
    /* The phase `starting` also stands for a watch that has lost the leader. */
    bool serves_alone = member_flag(status, "own_view") && member_is(lease, "phase", "starting") &&
                        json_array_size(json_object_get(lease, "routes")) > 0;

    if (!member_flag(lease, "fresh")) {
        return client_fail(error, LBSTATE_REFUSED,
                           CANNOT_SERVE ": its lbtrafficd doesn't run, or sends no report");
    }
    if (member_text(lease, "failure")[0] != '\0') {
        return client_fail(error, LBSTATE_REFUSED, CANNOT_SERVE ": %s",
                           member_text(lease, "failure"));
    }
    if (!member_is(lease, "phase", "serving") && !serves_alone) {
        return client_fail(error, LBSTATE_REFUSED, CANNOT_SERVE ": its lbtrafficd is %s",
                           member_text(lease, "phase"));
    }
    return check_addresses(lease, member_integer(status, "served_addresses"), error);
}
