#include "ctl/commands/status/status_ready.h"

#include "client/fail.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "rules/traffic/refusal.h"
#include "rules/traffic/traffic_body.h"

#include <string.h>

#define CANNOT_SERVE "This node can't serve"

/* True: the backends may be the cause of FINDING, so it says nothing against the node. */
static bool is_failed_check(const struct lease_finding *finding)
{
    static const char *const codes[] = {
        "backends_fail_checks", "checks_failed_as_holder", "service_refuses_check",
        "service_fails_check",  "service_has_other_role",  "move_requested",
        "move_unconfirmed",     "moved_for_clients",       "local_check_fails"};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (strcmp(finding->code, codes[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_for_missing_network(const struct lease_refusal *refusal)
{
    return strcmp(refusal->code, refusal_code_name(REFUSAL_NO_NETWORK)) == 0;
}

static bool lacks_network(const struct lease_body *lease, const char *address)
{
    for (size_t i = 0; i < lease->n_refused; i++) {
        if (strcmp(lease->refused[i].address, address) == 0) {
            return is_for_missing_network(&lease->refused[i]);
        }
    }
    return false;
}

/* ADDRESS is "" for all. */
static int refuse(const char *address, const char *cause, struct lbstate_error *error)
{
    return client_fail(error, LBSTATE_REFUSED, CANNOT_SERVE "%s%s: %s",
                       address[0] == '\0' ? "" : " ", address, cause);
}

static int check_addresses(const struct lease_body *lease, int64_t n_addresses,
                           struct lbstate_error *error)
{
    int64_t n_missing = 0;

    for (size_t i = 0; i < lease->n_refused; i++) {
        if (is_for_missing_network(&lease->refused[i])) {
            n_missing++;
        } else if (!lease->refused[i].by_check) {
            return refuse(lease->refused[i].address, lease->refused[i].reason, error);
        }
    }
    if (n_missing > 0 && n_missing == n_addresses) {
        return refuse(lease->refused[0].address, lease->refused[0].reason, error);
    }
    for (size_t i = 0; i < lease->n_findings; i++) {
        const struct lease_finding *finding = &lease->findings[i];

        if (finding->severity == FINDING_UNFIT && !is_failed_check(finding) &&
            !lacks_network(lease, finding->address)) {
            return refuse(finding->address, finding->cause, error);
        }
    }
    return LBSTATE_OK;
}

int status_ready_check(const struct traffic_status *status, const char *name,
                       struct lbstate_error *error)
{
    /* A single server has no name of its own. */
    const struct status_node *single = traffic_find_member(status, "none");
    const struct aged_lease *aged =
        traffic_lease_of(single != NULL ? single : traffic_find_member(status, name));
    const struct lease_body *lease = &aged->body;
    /* The phase `starting` also stands for a watch that has lost the leader. */
    const bool serves_alone =
        status->own_view && lease->phase == LEASE_STARTING && lease->n_routes > 0;

    if (!aged->fresh) {
        return refuse("", "its lbtrafficd doesn't run, or sends no report", error);
    }
    if (lease->failure[0] != '\0') {
        return refuse("", lease->failure, error);
    }
    if (lease->phase != LEASE_SERVING && !serves_alone) {
        return client_fail(error, LBSTATE_REFUSED, CANNOT_SERVE ": its lbtrafficd is %s",
                           lease_phase_name(lease->phase));
    }
    return check_addresses(lease, status->served_addresses, error);
}
