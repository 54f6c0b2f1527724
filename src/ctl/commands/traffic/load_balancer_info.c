/* lbctl load-balancer info: the holder of the address, and the health and connections of the
 * backends. */
#include "base/xalloc.h"
#include "ctl/commands/traffic/backend_figures.h"
#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/traffic/drain_progress.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/leased.h"
#include "ctl/commands/record.h"
#include "ctl/io/text.h"
#include "ctl/commands/traffic/offerers.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/xjson.h"
#include "rules/keys/balance_config.h"
#include "rules/keys/per_port_key.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* NULL: none of TARGETS has PORT of BACKEND, with its status. */
static const json_t *find_target(const json_t *targets, const json_t *backend, const json_t *port)
{
    json_int_t number = member_integer(port, "port");

    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *target = json_array_get(targets, i);

        if (member_integer(target, "port") <= number &&
            number <= member_integer(target, "last_port") &&
            member_integer(target, "listen_port") == member_integer(port, "listen_port") &&
            member_is(target, "protocol", member_text(port, "protocol")) &&
            member_is(target, "status", member_text(port, "status")) &&
            member_flag(target, "other_role") == member_flag(port, "other_role") &&
            endpoint_is_same_address(member_text(target, "address"),
                                     member_text(backend, "address"))) {
            return target;
        }
    }
    return NULL;
}

/* MARKED is the backend with its state, weight and lease; NULL if they are the defaults. */
static void append_heading(struct buffer *out, const char *name, const char *address,
                           const json_t *marked)
{
    buffer_append_string(out, "  ");
    text_escape_string(out, name);
    buffer_append_string(out, " (");
    text_escape_string(out, address);
    buffer_append_string(out, "):");
    backend_state_append(out, " ", marked, "");
    if (leased_is(marked)) {
        buffer_printf(out, "%s lease of %" JSON_INTEGER_FORMAT " s",
                      backend_state_is_marked(marked) ? "," : "", member_integer(marked, "ttl"));
    }
    buffer_append_char(out, '\n');
}

/* Backends without a port have no health. Removes the backend from MARKED if it appends it. */
static void append_backend(struct buffer *out, const char *name, const json_t *backend,
                           const json_t *targets, json_t *marked)
{
    const json_t *ports = json_object_get(backend, "ports");

    if (json_array_size(ports) == 0) {
        return;
    }
    append_heading(out, name, member_text(backend, "address"), json_object_get(marked, name));
    json_object_del(marked, name);
    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);
        const json_t *target = find_target(targets, backend, port);

        buffer_append_string(out, "    - ");
        traffic_text_member(out, port, "protocol");
        buffer_printf(out, "/%" JSON_INTEGER_FORMAT, member_integer(port, "port"));
        traffic_text_check(out, member_integer(port, "listen_port"));
        buffer_append_string(out, ": ");
        if (member_flag(port, "other_role")) {
            buffer_append_string(out, "other role");
        } else {
            traffic_text_member(out, port, "status");
        }
        if (target != NULL) {
            traffic_text_transition(out, member_integer(target, "since"),
                                    member_text(target, "reason"));
        }
        buffer_append_char(out, '\n');
    }
    buffer_append_char(out, '\n');
}

static void append_silence(struct buffer *out, const struct rpc_check_settings *check)
{
    const double offline_s = (double)check->offline_within_ms / 1000;
    const double replaced_s = (double)check->replaced_within_ms / 1000;

    if (offline_s > 0) {
        buffer_printf(out, "  A target that falls silent is taken out within %.0f s", offline_s);
        if (replaced_s > 0) {
            buffer_printf(out, ", or within %.0f s if another one answers", replaced_s);
        }
        buffer_append_char(out, '\n');
    }
}

static void append_check(struct buffer *out, const struct rpc_check_settings *check)
{
    const double timeout_s = (double)check->probe_timeout_ms / 1000;
    const double connect_s = (double)check->connect_timeout_ms / 1000;

    buffer_append_string(out, "Check of ");
    text_escape_string(out, check->protocol);
    buffer_append_string(out, "/");
    text_escape_string(out, check->listen_port);
    buffer_append_string(out, ": ");
    text_escape_string(out, check->type);
    if (check->port != 0) {
        buffer_printf(out, " on port %" PRId64, check->port);
    }
    buffer_printf(out, " every %" PRId64 " s, timeout %.10g s", check->interval_ms / 1000,
                  timeout_s);
    if (connect_s > 0 && connect_s < timeout_s) {
        buffer_printf(out, " (%.10g s for connecting)", connect_s);
    }
    buffer_printf(out, ", failure count %" PRId64 ", success count %" PRId64 "%s%s\n",
                  check->failure_count, check->success_count,
                  check->role ? ", asks for a role" : "",
                  check->second_try ? "" : ", no second try");
    append_silence(out, check);
}

/* These keys explain shares and counts that differ from the weights. */
static void append_balancing(struct buffer *out, json_t *config)
{
    bool has_any = false;

    for (void *at = json_object_iter(config); at != NULL; at = json_object_iter_next(config, at)) {
        const char *key = json_object_iter_key(at);

        if (strcmp(per_port_key_general(key), BALANCE_KEY) == 0 ||
            strcmp(key, SLOW_START_KEY) == 0 || strcmp(key, AFFINITY_KEY) == 0 ||
            strcmp(key, AFFINITY_TIMEOUT_KEY) == 0) {
            buffer_printf(out, "%s%s=", has_any ? ", " : "Balancing: ", key);
            traffic_text_member(out, config, key);
            has_any = true;
        }
    }
    buffer_append_string(out, has_any ? "\n" : "");
}

/* LB is the record of /2.0, or NULL. */
static int print_holder(struct ctl *ctl, const json_t *info, const json_t *lb,
                        struct lbstate_error *error)
{
    json_t *config = json_object_get(lb, "config");
    struct arena arena = {0};
    const struct rpc_backends figures = traffic_get_figures(info, &arena);
    struct buffer text = {0};
    int rv;

    traffic_text_holder_line(&text, info);
    offerers_append(&text, json_object_get(info, "offers"));
    if (member_text(config, "traffic.source_pool")[0] != '\0') {
        buffer_append_string(&text, "Source pool: ");
        traffic_text_member(&text, config, "traffic.source_pool");
        buffer_append_char(&text, '\n');
    }
    traffic_text_move_line(&text, info);
    traffic_text_timeouts(&text, config);
    append_balancing(&text, config);
    for (size_t i = 0; i < figures.n_checks; i++) {
        append_check(&text, &figures.checks[i]);
    }
    rv = traffic_text_print(ctl, &text, error);
    rv = rv != LBSTATE_OK ? rv : backend_figures_print(ctl, info, &figures, error);
    arena_close(&arena);
    return rv;
}

static bool has_place(const struct status_problem *problem, const json_t *network, const json_t *lb)
{
    for (size_t i = 0; i < problem->n_places; i++) {
        const struct held_address *place = &problem->places[i];

        if (member_is(network, "project", place->project) &&
            member_is(network, "name", place->network) &&
            member_is(lb, "listen_address", place->address)) {
            return true;
        }
    }
    return false;
}

/* Only the leader knows the renewals, and it tells of them in the status. */
static void append_overdue(struct buffer *out, struct traffic_reader *reader, const json_t *lb)
{
    struct status_reading status = {0};
    struct lbstate_error ignored; /* The rest of the output is of use without it. */
    json_t *network = NULL;       /* It may belong to another project than the client's. */
    char *path = NULL;

    if (lbstate_path(&path, &ignored, "2.0", "networks", reader->ctl->arguments->words[0], NULL) ==
            LBSTATE_OK &&
        traffic_read_path(reader, path, &network, &ignored) == LBSTATE_OK) {
        (void)traffic_read_optional_status(reader, &status, &ignored);
    }
    for (size_t i = 0; i < status.body.n_problems; i++) {
        const struct status_problem *problem = &status.body.problems[i];

        if (strcmp(problem->code, "backends_overdue") == 0 && has_place(problem, network, lb)) {
            text_escape_string(out, problem->cause);
            buffer_append_string(out, ". See `lbctl status`.\n");
        }
    }
    status_reading_close(&status);
    json_decref(network);
    free(path);
}

/* LB is the record of /2.0, or NULL. */
static int print_health(struct traffic_reader *reader, const json_t *info, const json_t *lb,
                        struct lbstate_error *error)
{
    const json_t *targets = json_object_get(json_object_get(info, "health"), "targets");
    json_t *health = json_object_get(info, "backend_health");
    json_t *marked = backend_state_new_marked(lb);
    json_t *leased = leased_new_index(lb);
    const bool has_leases = json_object_size(leased) > 0;
    struct buffer text = {0};
    const char *name;
    json_t *backend;

    xjson_update(marked, leased);
    json_decref(leased);
    buffer_append_string(&text, json_is_object(health)
                                    ? "Backend health:\n"
                                    : "Backend health: not checked without healthcheck=true\n");
    json_object_foreach(health, name, backend)
    {
        append_backend(&text, name, backend, targets, marked);
    }
    json_object_foreach(marked, name, backend)
    {
        append_heading(&text, name, member_text(backend, "target_address"), backend);
    }
    json_decref(marked);
    if (has_leases && !reader->is_own_view) {
        append_overdue(&text, reader, lb);
    }
    if (member_flag(info, "own_view")) {
        buffer_append_string(
            &text, "No leader answered in time. This is only this member's own view:\n"
                   "later changes of the record, its holder and its health are unknown.\n");
        if (json_object_get(info, "stand_in") != NULL &&
            !json_is_string(json_object_get(info, "connections_unknown"))) {
            buffer_append_string(&text,
                                 "Only the tables are current: they come from the stand-in.\n");
        }
    }
    return traffic_text_print(reader->ctl, &text, error);
}

static int print_info(struct traffic_reader *reader, const json_t *info, const json_t *lb,
                      struct lbstate_error *error)
{
    struct ctl *ctl = reader->ctl;
    int rv = LBSTATE_OK;

    if (ctl->arguments->format != FORMAT_DEFAULT) {
        return format_record(ctl, info, error);
    }
    drain_progress_mark(json_object_get(lb, "backends"), info, member_integer(lb, "revision"));
    if (member_flag(info, "served")) {
        rv = print_holder(ctl, info, lb, error);
    } else if (!json_is_object(json_object_get(info, "backend_health"))) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         "No load-balancer health information available. To enable it, run `lbctl "
                         "load-balancer set ... healthcheck=true`");
    }
    return rv != LBSTATE_OK ? rv : print_health(reader, info, lb, error);
}

/* Adds what only lbstate has to INFO, which is Incus' state. A daemon of an earlier release refuses
 * these requests, and *RET_LB then stays NULL. */
static int add_traffic(struct traffic_reader *reader, json_t *info, json_t **ret_lb,
                       struct lbstate_error *error)
{
    json_t *traffic = NULL;
    int rv = traffic_read_holder(reader, &traffic, error);

    if (rv == LBSTATE_OK || rv == LBSTATE_REFUSED) {
        rv = traffic_read_record(reader, ret_lb, error);
    }
    rv = rv == LBSTATE_REFUSED ? LBSTATE_OK : rv;
    if (rv == LBSTATE_OK && member_flag(traffic, "served")) {
        if (json_object_update(info, traffic) != 0) {
            xalloc_die();
        }
        rv = traffic_read_stand_in(reader, info, error);
        rv = rv != LBSTATE_OK ? rv : backend_figures_add(reader, info, *ret_lb, error);
    }
    json_decref(traffic);
    if (rv == LBSTATE_OK && reader->is_own_view) {
        xjson_set(info, "own_view", json_true());
    }
    return rv;
}

int verb_load_balancer_info(struct ctl *ctl, struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl, .collection = "load-balancers"};
    json_t *info = NULL;
    json_t *lb = NULL;
    int rv = format_record_check(ctl->arguments, error);

    rv = rv != LBSTATE_OK ? rv : traffic_read_state(&reader, &info, error);
    rv = rv != LBSTATE_OK ? rv : add_traffic(&reader, info, &lb, error);
    rv = rv != LBSTATE_OK ? rv : print_info(&reader, info, lb, error);
    json_decref(info);
    json_decref(lb);
    return rv;
}
