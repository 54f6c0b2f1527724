/* lbctl address info: the holder of a floating address, and what each member reports about it. */
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "rules/keys/client_ports.h"
#include "rules/keys/local_checks.h"

#include <string.h>

static json_t *new_report(const struct status_node *member, const char *state, const char *cause)
{
    return json_pack("{ss ss ss}", "name", member->name, "state", state, "cause", cause);
}

/* NULL: LEASE doesn't refuse ADDRESS. */
static const struct lease_refusal *find_refusal(const struct lease_body *lease, const char *address)
{
    for (size_t i = 0; i < lease->n_refused; i++) {
        if (strcmp(lease->refused[i].address, address) == 0) {
            return &lease->refused[i];
        }
    }
    return NULL;
}

/* Such a finding is what the member meets as a client, and no fault of its own. */
static bool is_of_self_test(const struct lease_finding *finding)
{
    return strcmp(finding->topic, "self_test") == 0;
}

static bool concerns(const struct lease_finding *finding, const char *address)
{
    return strcmp(finding->address, address) == 0 || finding->address[0] == '\0';
}

/* Returns why the member with the fresh LEASE can't serve ADDRESS, or NULL. */
static const char *find_fault(const struct lease_body *lease, const char *address)
{
    const struct lease_refusal *refusal = find_refusal(lease, address);

    if (lease->failure[0] != '\0') {
        return lease->failure;
    }
    if (lease->level == 0) {
        return "Its lbtrafficd is too old for floating addresses";
    }
    if (refusal != NULL) {
        return refusal->reason;
    }
    for (size_t i = 0; i < lease->n_findings; i++) {
        const struct lease_finding *finding = &lease->findings[i];

        if (finding->severity != FINDING_WARNING && !is_of_self_test(finding) &&
            concerns(finding, address)) {
            return finding->cause;
        }
    }
    return NULL;
}

/* Returns the cause of the member's first own finding about ADDRESS in LEASE, or "". */
static const char *find_warning(const struct lease_body *lease, const char *address)
{
    for (size_t i = 0; i < lease->n_findings; i++) {
        if (strcmp(lease->findings[i].address, address) == 0 &&
            !is_of_self_test(&lease->findings[i])) {
            return lease->findings[i].cause;
        }
    }
    return "";
}

/* Returns why the self-test of ADDRESS fails by LEASE, or "". */
static const char *find_self_test(const struct aged_lease *lease, const char *address)
{
    for (size_t i = 0; lease->fresh && i < lease->body.n_findings; i++) {
        const struct lease_finding *finding = &lease->body.findings[i];

        if (is_of_self_test(finding) && concerns(finding, address)) {
            return finding->cause;
        }
    }
    return "";
}

/* The result is for xjson_append(). */
static json_t *judge_member(const struct status_node *member, const char *address)
{
    const struct lease_body *lease = &traffic_lease_of(member)->body;
    const struct lease_refusal *refusal = find_refusal(lease, address);
    const char *fault;

    if (!traffic_lease_of(member)->fresh) {
        return new_report(member, "unknown", "Its lbtrafficd sends no report");
    }
    fault = find_fault(lease, address);
    if (fault != NULL) {
        bool has_other_role = lease->failure[0] == '\0' && refusal != NULL && refusal->other_role;

        return new_report(member, has_other_role ? "other role" : "failing", fault);
    }
    if (member->evacuated) {
        return new_report(member, "evacuated", "It takes no address until `lbctl cluster restore`");
    }
    if (lease->omits_unfit || lease->n_omitted_gateway_routes > 0) {
        return new_report(member, "unknown", "It has more faults than fit into its report");
    }
    return new_report(member, "ok", find_warning(lease, address));
}

/* Adds "members" and "stand_in" to INFO, unless the socket is the one for readers, which has no status. */
static int add_members(struct traffic_reader *reader, const char *address, json_t *info,
                       struct lbstate_error *error)
{
    struct status_reading status = {0};
    json_t *reports;
    int rv = traffic_read_optional_status(reader, &status, error);

    if (status.json == NULL) {
        return rv;
    }
    traffic_update_stranded(info, &status.body);
    traffic_add_stand_in(info, &status.body);
    reports = json_array();
    xjson_set(info, "members", reports);
    for (size_t i = 0; i < status.body.n_members; i++) {
        const struct status_node *member = &status.body.members[i];
        const char *self_test = find_self_test(traffic_lease_of(member), address);
        json_t *report = judge_member(member, address);

        xjson_append(reports, report);
        if (self_test[0] != '\0') {
            xjson_set(report, "self_test", json_string(self_test));
        }
    }
    status_reading_close(&status);
    return LBSTATE_OK;
}

static void append_report(struct buffer *out, const json_t *report)
{
    bool is_ok = member_is(report, "state", "ok");

    buffer_append_string(out, "  ");
    traffic_text_name(out, member_text(report, "name"));
    if (is_ok && member_is(report, "cause", "")) {
        buffer_append_string(out, ": reports no fault\n");
    } else {
        buffer_printf(out, ": %s: ", is_ok ? "warning" : member_text(report, "state"));
        traffic_text_member(out, report, "cause");
        buffer_append_char(out, '\n');
    }
    if (member_text(report, "self_test")[0] != '\0') {
        buffer_append_string(out, "    Self-test of the address: ");
        traffic_text_member(out, report, "self_test");
        buffer_append_char(out, '\n');
    }
}

static int print_text(struct ctl *ctl, const json_t *info, const json_t *record,
                      struct lbstate_error *error)
{
    const json_t *config = json_object_get(record, "config");
    const json_t *members = json_object_get(info, "members");
    struct buffer text = {0};

    traffic_text_holder_line(&text, info);
    traffic_text_move_line(&text, info);
    if (member_is_true(config, "healthcheck")) {
        buffer_append_string(&text, "Service: each member checks its own port ");
        traffic_text_member(&text, config, "healthcheck.port");
        buffer_append_char(&text, '\n');
    } else if (member_text(config, LOCAL_CHECKS_KEY)[0] == '\0') {
        buffer_append_string(&text, "Service: not checked without healthcheck=true\n");
    }
    if (member_text(config, LOCAL_CHECKS_KEY)[0] != '\0') {
        buffer_append_string(&text, "Local checks: ");
        traffic_text_member(&text, config, LOCAL_CHECKS_KEY);
        buffer_append_char(&text, '\n');
    }
    if (member_text(config, CLIENT_PORTS_KEY)[0] != '\0') {
        buffer_append_string(&text, "Clients' ports: ");
        traffic_text_member(&text, config, CLIENT_PORTS_KEY);
        buffer_append_char(&text, '\n');
    }
    buffer_append_string(&text, members != NULL ? "Members:\n" : "");
    for (size_t i = 0; i < json_array_size(members); i++) {
        append_report(&text, json_array_get(members, i));
    }
    if (member_flag(info, "own_view")) {
        buffer_append_string(&text,
                             "No leader answered in time. This is only this member's own view.\n");
    }
    return traffic_text_print(ctl, &text, error);
}

int verb_address_info(struct ctl *ctl, struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl, .collection = "addresses"};
    json_t *record = NULL;
    json_t *info = NULL;
    int rv = format_record_check(ctl->arguments, error);

    rv = rv != LBSTATE_OK ? rv : traffic_read_record(&reader, &record, error);
    rv = rv != LBSTATE_OK ? rv : traffic_read_holder(&reader, &info, error);
    /* The record has the spelling that leases have. */
    rv = rv != LBSTATE_OK
             ? rv
             : add_members(&reader, member_text(record, "listen_address"), info, error);
    if (rv == LBSTATE_OK) {
        json_object_del(info, "health"); /* Only load balancers have it. */
        xjson_set(info, "own_view", json_boolean(reader.is_own_view));
        rv = ctl->arguments->format == FORMAT_DEFAULT ? print_text(ctl, info, record, error)
                                                      : format_record(ctl, info, error);
    }
    json_decref(info);
    json_decref(record);
    return rv;
}
