/* lbctl status: problems, members, holders and failed backends on one screen. */
#include "base/clock.h"
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/catch_up.h"
#include "ctl/commands/status/status_problems.h"
#include "ctl/commands/status/status_ready.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "rules/traffic/traffic_body.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define LINES_MAX 6 /* Of each list. */

/* An lbstated expects its first report for two seconds. */
#define START_ATTEMPTS 20
#define START_PAUSE_NS 100000000

/* An lbtrafficd that has just started needs some time to find the faults of its host. */
#define STEADY_US     UINT64_C(3000000)
#define WAIT_PAUSE_NS 250000000

/* The phase `starting` also stands for a watch that has lost the leader. */
static void describe_lease(const struct status_node *member, bool is_own_view, char *out,
                           size_t size)
{
    const struct aged_lease *lease = member->lease;

    if (lease == NULL) {
        snprintf(out, size, member->is_lease_known ? "not running" : "unknown");
    } else if (!lease->fresh) {
        snprintf(out, size, "silent for %.1fs", (double)lease->age_ms / 1000);
    } else if (lease->body.failure[0] != '\0') {
        snprintf(out, size, "failing");
    } else if (is_own_view && lease->body.phase == LEASE_STARTING) {
        snprintf(out, size, "running");
    } else {
        snprintf(out, size, "%s", lease_phase_name(lease->body.phase));
    }
}

static int print_members(struct ctl *ctl, const struct traffic_status *status,
                         struct lbstate_error *error)
{
    static const char *const headers[] = {"MEMBER", "LBSTATED", "LBTRAFFICD", "ADDRESSES"};
    struct table table;

    format_table_init(ctl, &table, headers, sizeof headers / sizeof headers[0]);
    table.style = TABLE_COMPACT;
    for (size_t i = 0; i < status->n_members; i++) {
        const struct status_node *member = &status->members[i];
        const char *contact = member->online.value ? "online" : "offline";
        char state[48];
        char lease[48];
        char held[24];

        snprintf(state, sizeof state, "%s%s%s", member->online.set ? contact : "unknown",
                 member->leads.value ? ", leader" : "", member->evacuated ? ", evacuated" : "");
        describe_lease(member, status->own_view, lease, sizeof lease);
        snprintf(held, sizeof held, "%" PRId64, member->n_held);
        table_add(&table,
                  (const char *const[]){traffic_member_name(member->name), state, lease, held});
    }
    return format_table(ctl, &table, error);
}

/* Ends a list that has N_LISTED of N_ALL items, of which the first LINES_MAX were appended. */
static void append_rest(struct buffer *out, size_t n_listed, int64_t n_all)
{
    const int64_t n_rest = n_all - (int64_t)MIN(n_listed, LINES_MAX);

    if (n_rest > 0) {
        buffer_printf(out, "  and %" PRId64 " more\n", n_rest);
    }
}

static void append_address(struct buffer *out, const struct status_address *address)
{
    buffer_append_string(out, "  ");
    traffic_text_place(out, &address->place);
    buffer_append_string(out, address->floating ? " (floating): " : ": ");
    if (address->member[0] == '\0') {
        buffer_append_string(out, "no holder");
    } else {
        traffic_text_holder(out, address->member, address->since_s, address->stranded);
        traffic_text_stand_in(out, address->stand_in);
    }
    for (size_t i = 0; i < address->n_offers; i++) {
        buffer_append_string(out, i == 0 ? "; offered by " : ", ");
        traffic_text_name(out, address->offers[i].member);
        buffer_append_string(out,
                             strcmp(address->offers[i].rank, "standby") == 0 ? " (standby)" : "");
    }
    buffer_append_string(out, address->is_bgp && address->n_offers == 0
                                  ? "; no member is known to offer it\n"
                                  : "\n");
}

static void append_staged(struct buffer *out, const struct status_staged *item)
{
    buffer_append_string(out, "  ");
    traffic_text_place(out, &(struct held_address){item->project, item->network, item->address});
    buffer_append_string(out, strcmp(item->stage, "yield") == 0 ? " (yield): " : ": ");
    if (item->member[0] != '\0') {
        buffer_append_string(out, "another program has it on ");
        traffic_text_name(out, item->member);
    } else if (item->mac.set) {
        buffer_append_string(out, "another machine has it, with the MAC address ");
        text_escape_string(out, item->mac.value);
    } else {
        buffer_append_string(out, strcmp(item->answered_by, "lbstate") == 0 ? "lbstate serves it"
                                  : strcmp(item->answered_by, "nobody") == 0
                                      ? "nobody answers for it"
                                      : "it is unknown who has it");
    }
    buffer_append_char(out, '\n');
}

static void append_offline(struct buffer *out, const struct status_host *host)
{
    const struct traffic_target *target = host->first.target;

    if (target == NULL) {
        return;
    }
    buffer_append_string(out, "  ");
    if (host->n_load_balancers > 1) {
        buffer_printf(out, "%" PRId64 " load balancers", host->n_load_balancers);
    } else {
        traffic_text_place(out, &host->first.place);
    }
    buffer_append_string(out, " -> ");
    text_escape_string(out, target->address);
    buffer_append_char(out, ' ');
    text_escape_string(out, target->protocol);
    buffer_printf(out, "/%" PRId64, target->port);
    if (target->last_port != target->port) {
        buffer_printf(out, "-%" PRId64, target->last_port);
    }
    if (host->n_load_balancers <= 1) {
        traffic_text_check(out, target->listen_port);
    }
    if (host->n_ports > 1) {
        buffer_printf(out, " and %" PRId64 " more port%s", host->n_ports - 1,
                      host->n_ports > 2 ? "s" : "");
    }
    traffic_text_transition(out, target->since, target->reason);
    buffer_append_char(out, '\n');
}

/* Returns the backends of the first of the N ITEMS, as an array for backend_state.h. */
static json_t *new_backends(const struct status_marked *items, size_t n)
{
    json_t *backends = xalloc_check(json_array());

    for (size_t i = 0; i < MIN(n, LINES_MAX) && items[i].backend != NULL; i++) {
        const struct status_backend *backend = items[i].backend;

        xjson_append(backends, json_pack("{ss sI ss sb}", "name", backend->name, "weight",
                                         (json_int_t)backend->weight, "state", backend->state,
                                         "backup", backend->backup));
    }
    return backends;
}

/* Takes BACKENDS, which are those of ITEMS. Appends nothing if there are none, as in most clusters. */
static void append_backends(struct buffer *out, const char *title,
                            const struct status_marked *items, json_t *backends, int64_t n_all)
{
    if (n_all > 0) {
        buffer_printf(out, "\n%s backends: %" PRId64 "\n", title, n_all);
    }
    for (size_t i = 0; i < json_array_size(backends); i++) {
        buffer_append_string(out, "  ");
        traffic_text_place(out, &items[i].place);
        buffer_append_string(out, " -> ");
        text_escape_string(out, items[i].backend->name);
        backend_state_append(out, ": ", json_array_get(backends, i), "");
        buffer_append_char(out, '\n');
    }
    append_rest(out, json_array_size(backends), n_all);
    json_decref(backends);
}

static void append_offline_backends(struct buffer *out, const struct traffic_status *status)
{
    struct buffer unheard = {0}; /* The members whose checks may find more than STATUS has. */

    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].health_unknown) {
            buffer_append_string(&unheard, unheard.size > 0 ? ", " : "");
            traffic_text_name(&unheard, status->members[i].name);
        }
    }
    xalloc_check_buffer(&unheard);
    if (status->offline_targets == 0 && unheard.size > 0) {
        buffer_append_string(out, "\nOffline backends: unknown\n");
    } else if (status->offline_hosts < status->offline_targets) {
        buffer_printf(out, "\nOffline backends: %" PRId64 " on %" PRId64 " host%s\n",
                      status->offline_targets, status->offline_hosts,
                      status->offline_hosts > 1 ? "s" : "");
    } else {
        buffer_printf(out, "\nOffline backends: %" PRId64 "\n", status->offline_targets);
    }
    for (size_t i = 0; i < MIN(status->n_offline_by_host, LINES_MAX); i++) {
        append_offline(out, &status->offline_by_host[i]);
    }
    append_rest(out, status->n_offline_by_host, status->offline_hosts);
    if (unheard.size > 0) {
        buffer_printf(out, "  It is unknown what the checks of %s find now.\n",
                      xalloc_string(&unheard));
    }
    buffer_close(&unheard);
}

static void append_addresses(struct buffer *out, const struct traffic_status *status)
{
    buffer_printf(out, "\nAddresses: %" PRId64, status->served_addresses);
    /* A holder may answer for an address whose clients fail, as behind a firewall. */
    if (status->served_addresses > 0 && status->unheld_addresses == 0 &&
        status->verdict == PROBLEM_ERROR) {
        buffer_append_string(out, ", with failing clients (see above)");
    } else {
        buffer_printf(out, ", %" PRId64 " without a working holder", status->unheld_addresses);
    }
    if (status->unknown_addresses > 0) {
        buffer_printf(out, ", %" PRId64 " unknown", status->unknown_addresses);
    }
    buffer_append_char(out, '\n');
    for (size_t i = 0; i < MIN(status->n_addresses, LINES_MAX); i++) {
        append_address(out, &status->addresses[i]);
    }
    append_rest(out, status->n_addresses, status->served_addresses);
    if (status->n_staged > 0) {
        buffer_printf(out, "\nStaged addresses: %zu\n", status->n_staged);
    }
    for (size_t i = 0; i < MIN(status->n_staged, LINES_MAX); i++) {
        append_staged(out, &status->staged[i]);
    }
    append_rest(out, status->n_staged, (int64_t)status->n_staged);
}

static int print_status(struct ctl *ctl, const struct traffic_status *status,
                        struct lbstate_error *error)
{
    json_t *inactive = new_backends(status->inactive, status->n_inactive);
    struct buffer text = {0};
    int rv;

    drain_progress_read_status(ctl, status, inactive);
    status_problems_append(&text, status);
    rv = traffic_text_print(ctl, &text, error);
    rv = rv != LBSTATE_OK ? rv : print_members(ctl, status, error);
    if (rv != LBSTATE_OK) {
        json_decref(inactive);
        return rv;
    }
    append_addresses(&text, status);
    append_offline_backends(&text, status);
    append_backends(&text, "Drained or disabled", status->inactive, inactive,
                    status->inactive_backends);
    append_backends(&text, "Weighted", status->weighted,
                    new_backends(status->weighted, status->n_weighted), status->weighted_backends);
    append_backends(&text, "Backup", status->backups,
                    new_backends(status->backups, status->n_backups), status->backup_backends);
    if (status->own_view) {
        buffer_append_string(
            &text, "\nNo leader answered in time. This is only this member's own view.\n");
    }
    return traffic_text_print(ctl, &text, error);
}

static bool awaits_first_report(const struct traffic_status *status)
{
    for (size_t i = 0; i < status->n_problems; i++) {
        if (strcmp(status->problems[i].topic, "start") == 0) {
            return true;
        }
    }
    return false;
}

static int read_status(struct ctl *ctl, struct status_reading *status, struct lbstate_error *error)
{
    int rv = traffic_read_status(ctl, status, error);

    for (int i = 0; i < START_ATTEMPTS && awaits_first_report(&status->body); i++) {
        nanosleep(&(struct timespec){.tv_nsec = START_PAUSE_NS}, NULL);
        rv = traffic_read_status(ctl, status, error);
    }
    return rv;
}

/* STATUS usually comes from the leader, so it doesn't say which member was asked. */
static int check_ready(struct ctl *ctl, const struct traffic_status *status,
                       struct lbstate_error *error)
{
    json_t *server = NULL;
    int rv;

    if (status->own_view) {
        return status_ready_check(status, status->member, error);
    }
    rv = record_get(ctl, "/1.0", &server, NULL, error);
    if (rv == LBSTATE_OK) {
        rv = status_ready_check(
            status, member_text(json_object_get(server, "environment"), "server_name"), error);
    }
    json_decref(server);
    return rv;
}

/* Checks what the options ask for. */
static int judge(struct ctl *ctl, const struct traffic_status *status, struct lbstate_error *error)
{
    const char *const *options = ctl->arguments->values;
    int rv;

    /* A member that has lost its state directory is an empty server, which passes the other checks. */
    if (options[OPTION_IS_MEMBER] != NULL && strcmp(status->member, "none") == 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "This node is in no cluster. If it was a member, it has lost its state "
                           "directory or volume: see doc/how-to/recovery.md");
    }
    rv = options[OPTION_READY] != NULL ? check_ready(ctl, status, error) : LBSTATE_OK;
    if (rv == LBSTATE_OK && options[OPTION_CHECK] != NULL && status->verdict != PROBLEM_WARNING) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         status->verdict == PROBLEM_ERROR
                             ? "Not all addresses and ports are served"
                             : "It is unknown whether all addresses and ports are served");
    }
    if (rv == LBSTATE_OK && options[OPTION_WAIT_READY] != NULL && status->own_view) {
        rv = client_fail(error, LBSTATE_REFUSED, "No leader answers");
    }
    return rv;
}

/* Reads the status until it has passed for STEADY_US, or fails after the deadline. Until the deadline, it
 * also waits for nodes to catch up. Returns the result of the last reading. */
static int await_status(const struct ctl *ctl, struct status_reading *status,
                        struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(ctl->arguments);
    struct arguments arguments = *ctl->arguments;
    struct ctl each_attempt = *ctl;
    struct catch_up catch_up = {.ctl = ctl, .deadline_us = deadline_us};
    uint64_t failed_us = clock_monotonic_us();

    arguments.timeout_ms = 0; /* It limits the whole wait, not that for the leader's answer. */
    each_attempt.arguments = &arguments;
    for (;;) {
        int rv = traffic_read_status(&each_attempt, status, error);
        bool is_denied = rv == LBSTATE_REFUSED && error->http_status / 100 == 4;
        bool passes = rv == LBSTATE_OK && judge(&each_attempt, &status->body, error) == LBSTATE_OK;
        uint64_t now_us = clock_monotonic_us();

        if (passes
                ? now_us - failed_us >= STEADY_US && !catch_up_must_wait(&catch_up, &status->body)
                : is_denied || now_us >= deadline_us) {
            return rv;
        }
        failed_us = passes ? failed_us : now_us;
        nanosleep(&(struct timespec){.tv_nsec = WAIT_PAUSE_NS}, NULL);
    }
}

static int check_options(const struct arguments *arguments, struct lbstate_error *error)
{
    const char *const *options = arguments->values;

    if (options[OPTION_WATCH] != NULL &&
        (options[OPTION_CHECK] != NULL || options[OPTION_READY] != NULL ||
         options[OPTION_IS_MEMBER] != NULL || options[OPTION_WAIT_READY] != NULL)) {
        return client_fail(error, LBSTATE_INVALID,
                           "--watch can't be combined with --check, --ready, --member or --wait");
    }
    return format_record_check(arguments, error);
}

int verb_status_show(struct ctl *ctl, struct lbstate_error *error)
{
    struct status_reading status = {0};
    int rv = check_options(ctl->arguments, error);

    if (rv == LBSTATE_OK) {
        rv = ctl->arguments->values[OPTION_WAIT_READY] != NULL ? await_status(ctl, &status, error)
                                                               : read_status(ctl, &status, error);
    }
    if (rv == LBSTATE_OK && ctl->arguments->format != FORMAT_DEFAULT) {
        rv = format_record(ctl, status.json, error);
    } else if (rv == LBSTATE_OK) {
        rv = print_status(ctl, &status.body, error);
    }
    if (rv == LBSTATE_OK) {
        rv = judge(ctl, &status.body, error);
    }
    status_reading_close(&status);
    return rv;
}
