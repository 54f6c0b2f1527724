#include "ctl/commands/traffic/backend_figures.h"

#include "base/traffic_rpc.h"
#include "ctl/commands/traffic/offerers.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/format.h"
#include "ctl/io/xjson.h"

#include <string.h>

/* The wait is shorter in the own view, because the command has already waited for a leader. */
#define HOLDER_WAIT_MS          1700
#define HOLDER_WAIT_OWN_VIEW_MS 900

#define NUMBER_SIZE 24

/* The same words as the holder's, from the statuses that it has stored for the ports of NAME. */
static const char *stored_health(const json_t *health, const char *name)
{
    const json_t *ports = json_object_get(json_object_get(health, name), "ports");
    size_t n = json_array_size(ports);
    size_t n_online = 0;
    size_t n_offline = 0;

    for (size_t i = 0; i < n; i++) {
        const json_t *port = json_array_get(ports, i);
        const char *status =
            member_flag(port, "other_role") ? "online" : member_text(port, "status");

        n_online += strcmp(status, "online") == 0;
        n_offline += strcmp(status, "offline") == 0;
    }
    if (n == 0) {
        return "unchecked";
    }
    if (n_offline > 0) {
        return n_offline == n ? "offline" : "degraded";
    }
    return n_online == n ? "online" : "unknown";
}

static bool has_only_other_roles(const json_t *health, const char *name)
{
    const json_t *ports = json_object_get(json_object_get(health, name), "ports");

    for (size_t i = 0; i < json_array_size(ports); i++) {
        if (!member_flag(json_array_get(ports, i), "other_role")) {
            return false;
        }
    }
    return json_array_size(ports) > 0;
}

/* NULL: out of memory. */
static json_t *new_row(const json_t *backend, const json_t *health, const json_t *answer)
{
    const char *name = member_text(backend, "name");
    const json_t *figures = json_object_get(json_object_get(answer, "backends"), name);

    return json_pack("{ss ss ss ss sI sb ss sO? sO? sO*}", "name", name, "target_address",
                     member_text(backend, "target_address"), "target_port",
                     member_text(backend, "target_port"), "state", member_text(backend, "state"),
                     "weight", member_integer(backend, "weight"), "backup",
                     member_flag(backend, "backup"), "health",
                     figures != NULL ? member_text(figures, "health") : stored_health(health, name),
                     "open_connections", json_object_get(figures, "open_connections"),
                     "total_connections", json_object_get(figures, "total_connections"), "diverted",
                     json_object_get(figures, "diverted"));
}

/* Returns why there are no counts, or JSON's null. NULL: out of memory. */
static json_t *new_reason(const struct traffic_question *question)
{
    if (question->answer == NULL) {
        return json_string("The address has no holder");
    }
    if (json_object_get(question->answer, "unanswered") == NULL) {
        return json_null();
    }
    return json_sprintf("The holder wasn't heard. %s. %s",
                        member_text(question->answer, "unanswered"),
                        member_text(question->answer, "remedy"));
}

static unsigned choose_timeout_ms(const struct traffic_reader *reader)
{
    unsigned timeout_ms = reader->ctl->arguments->timeout_ms;
    unsigned default_ms = reader->is_own_view ? HOLDER_WAIT_OWN_VIEW_MS : HOLDER_WAIT_MS;

    return timeout_ms != 0 ? timeout_ms : default_ms;
}

static int ask_holder(const struct traffic_reader *reader, struct traffic_question *question,
                      struct lbstate_error *error)
{
    int rv = traffic_ask(reader, question, RPC_BACKENDS, choose_timeout_ms(reader), error);

    return rv != LBSTATE_OK ? rv : traffic_await(reader, question, 1, error);
}

/* Adds the connections in ANSWER to those in SUM. */
static void add_connections(json_t *sum, const json_t *answer)
{
    static const char *const keys[] = {"open_connections", "total_connections"};
    json_t *backends = json_object_get(sum, "backends");
    const char *name;
    json_t *figures;

    json_object_foreach(backends, name, figures)
    {
        const json_t *more = json_object_get(json_object_get(answer, "backends"), name);

        for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
            json_integer_set(json_object_get(figures, keys[i]),
                             member_integer(figures, keys[i]) + member_integer(more, keys[i]));
        }
    }
}

/* Adds "offers" to INFO. QUESTION gets the holder's answer, or else that of a member that offers the
 * address, with the connections of all that do. */
static int ask_offerers(const struct traffic_reader *reader, json_t *info,
                        struct traffic_question *question, struct lbstate_error *error)
{
    json_t *answers = NULL;
    int rv = offerers_ask(reader, info, choose_timeout_ms(reader), &answers, error);
    json_t *sum = json_object_get(answers, question->member);
    const char *member;
    json_t *answer;

    if (rv == LBSTATE_OK) {
        xjson_set(info, "offers", offerers_describe(answers));
    }
    json_object_foreach(answers, member, answer)
    {
        if (offerers_has_offer(answer) && json_object_get(sum, "backends") == NULL) {
            sum = answer;
        } else if (offerers_has_offer(answer) && answer != sum) {
            add_connections(sum, answer);
        }
    }
    question->answer = json_incref(sum);
    json_decref(answers);
    return rv;
}

static int ask(const struct traffic_reader *reader, json_t *info, struct traffic_question *question,
               struct lbstate_error *error)
{
    if (json_object_get(info, "bgp_members") != NULL) {
        return ask_offerers(reader, info, question, error);
    }
    return question->member[0] != '\0' ? ask_holder(reader, question, error) : LBSTATE_OK;
}

static void copy_member(json_t *to, const json_t *from, const char *key)
{
    if (json_object_get(from, key) != NULL) {
        xjson_set(to, key, json_incref(json_object_get(from, key)));
    }
}

int backend_figures_add(const struct traffic_reader *reader, json_t *info, const json_t *lb,
                        struct lbstate_error *error)
{
    const char *holder = member_text(json_object_get(info, "holder"), "member");
    const char *stand_in = member_text(info, "stand_in");
    struct traffic_question question = {.member = stand_in[0] != '\0' ? stand_in : holder};
    const json_t *backends = json_object_get(lb, "backends");
    const json_t *health = json_object_get(info, "backend_health");
    int rv = ask(reader, info, &question, error);
    json_t *rows = json_array();

    xjson_set(info, "backends", rows);
    xjson_set(info, "connections_unknown", new_reason(&question));
    for (size_t i = 0; i < json_array_size(backends); i++) {
        xjson_append(rows, new_row(json_array_get(backends, i), health, question.answer));
    }
    if (json_array_size(json_object_get(question.answer, "checks")) > 0) {
        xjson_set(info, "checks", json_incref(json_object_get(question.answer, "checks")));
    }
    copy_member(info, question.answer, "targets");
    copy_member(info, question.answer, "targets_unknown");
    json_decref(question.answer);
    return rv;
}

static const char *format_number(const json_t *row, const char *key, char out[NUMBER_SIZE])
{
    const json_t *number = json_object_get(row, key);

    snprintf(out, NUMBER_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(number));
    return json_is_integer(number) ? out : "unknown";
}

/* STORED is the member "backend_health". */
static void add_row(struct table *table, const json_t *row, const json_t *stored)
{
    const bool has_other_role = member_is(row, "health", "online") &&
                                has_only_other_roles(stored, member_text(row, "name"));
    const bool is_diverted = member_flag(row, "diverted") && !member_is(row, "health", "offline");
    char numbers[3][NUMBER_SIZE];
    char state[32];
    char health[32];
    const char *const texts[] = {member_text(row, "name"),
                                 member_text(row, "target_address"),
                                 state,
                                 format_number(row, "weight", numbers[0]),
                                 health,
                                 format_number(row, "open_connections", numbers[1]),
                                 format_number(row, "total_connections", numbers[2])};

    snprintf(state, sizeof state, "%s%s", member_text(row, "state"),
             member_flag(row, "backup") ? " backup" : "");
    snprintf(health, sizeof health, "%s%s",
             has_other_role ? "other role" : member_text(row, "health"),
             is_diverted ? ", diverted" : "");
    table_add(table, texts);
}

static void add_target_row(struct table *table, const json_t *target)
{
    const bool is_checked = json_object_get(target, "failed_checks") != NULL;
    char numbers[2][NUMBER_SIZE];
    char port[32];
    char share[32];
    char probe[64] = "none yet";
    const char *const texts[] = {
        port,
        member_text(target, "backend"),
        share,
        is_checked ? format_number(target, "second_tries", numbers[0]) : "",
        is_checked ? format_number(target, "failed_checks", numbers[1]) : "",
        is_checked ? probe : ""};

    snprintf(port, sizeof port, "%.3s/%" JSON_INTEGER_FORMAT, member_text(target, "protocol"),
             member_integer(target, "listen_port"));
    snprintf(share, sizeof share, "%" JSON_INTEGER_FORMAT " %%",
             member_integer(target, "share_percent"));
    if (json_object_get(target, "last_probe") != NULL) {
        snprintf(probe, sizeof probe, "%.16s, %" JSON_INTEGER_FORMAT " s ago",
                 member_text(target, "last_probe"),
                 member_integer(target, "last_probe_age_ms") / 1000);
    }
    table_add(table, texts);
}

static int print_targets(struct ctl *ctl, const json_t *info, struct lbstate_error *error)
{
    static const char *const headers[] = {"PORT",         "BACKEND",       "SHARE",
                                          "SECOND TRIES", "FAILED CHECKS", "LAST PROBE"};
    const size_t n_unchecked_columns = 3;
    const json_t *targets = json_object_get(info, "targets");
    struct table table;

    if (json_array_size(targets) == 0) {
        return LBSTATE_OK;
    }
    format_table_init(ctl, &table, headers,
                      json_object_get(info, "checks") != NULL ? sizeof headers / sizeof headers[0]
                                                              : n_unchecked_columns);
    for (size_t i = 0; i < json_array_size(targets); i++) {
        add_target_row(&table, json_array_get(targets, i));
    }
    return format_table(ctl, &table, error);
}

/* The member KEY of INFO says why the FIGURES are unknown, if they are. */
static int print_unknown(struct ctl *ctl, const json_t *info, const char *figures, const char *key,
                         struct lbstate_error *error)
{
    struct buffer note = {0};

    if (!json_is_string(json_object_get(info, key))) {
        return LBSTATE_OK;
    }
    buffer_printf(&note, "The %s are unknown. ", figures);
    traffic_text_member(&note, info, key);
    buffer_append_string(&note, ".\n");
    return traffic_text_print(ctl, &note, error);
}

int backend_figures_print(struct ctl *ctl, const json_t *info, struct lbstate_error *error)
{
    static const char *const headers[] = {"BACKEND", "ADDRESS", "STATE", "WEIGHT",
                                          "HEALTH",  "OPEN",    "TOTAL"};
    const json_t *rows = json_object_get(info, "backends");
    struct table table;
    int rv;

    format_table_init(ctl, &table, headers, sizeof headers / sizeof headers[0]);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_row(&table, json_array_get(rows, i), json_object_get(info, "backend_health"));
    }
    rv = format_table(ctl, &table, error);
    rv = rv != LBSTATE_OK ? rv : print_targets(ctl, info, error);
    rv = rv != LBSTATE_OK ? rv : print_unknown(ctl, info, "shares", "targets_unknown", error);
    return rv != LBSTATE_OK ? rv
                            : print_unknown(ctl, info, "connections", "connections_unknown", error);
}
