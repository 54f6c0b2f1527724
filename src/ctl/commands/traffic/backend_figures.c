#include "ctl/commands/traffic/backend_figures.h"

#include "base/traffic_rpc.h"
#include "ctl/commands/traffic/offerers.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/format.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"
#include "rules/traffic/health.h"

#include <inttypes.h>
#include <string.h>

/* The wait is shorter in the own view, because the command has already waited for a leader. */
#define HOLDER_WAIT_MS          1700
#define HOLDER_WAIT_OWN_VIEW_MS 900

#define NUMBER_SIZE 24

/* Counts the ports of the backend NAME in STORED, which is the member "backend_health". */
static struct backend_health count_stored(const json_t *stored, const char *name)
{
    const json_t *ports = json_object_get(json_object_get(stored, name), "ports");
    struct backend_health health = {.n_all = json_array_size(ports)};

    for (size_t i = 0; i < health.n_all; i++) {
        const json_t *port = json_array_get(ports, i);

        if (member_flag(port, "other_role")) {
            health.n_other_role++;
        } else {
            health.n_online += member_is(port, "status", "online");
            health.n_offline += member_is(port, "status", "offline");
        }
    }
    return health;
}

/* The figures are those of the answer to QUESTION, with the connections of the other OFFERERS. */
static json_t *new_row(const json_t *backend, const json_t *stored,
                       struct traffic_question *question, const struct offerers *offerers)
{
    const char *name = member_text(backend, "name");
    const struct backend_health health = count_stored(stored, name);
    struct rpc_backend sum = {.health = backend_health_word(&health)};
    const bool is_told = traffic_get_backend(question, name, &sum);

    for (size_t i = 0; i < offerers->n; i++) {
        struct traffic_question *other = &offerers->all[i];
        struct rpc_backend more;

        if (other != question && offerers_has_offer(other) &&
            traffic_get_backend(other, name, &more)) {
            sum.open_connections += more.open_connections;
            sum.total_connections += more.total_connections;
        }
    }
    return json_pack(
        "{ss ss ss ss sI sb ss so so so*}", "name", name, "target_address",
        member_text(backend, "target_address"), "target_port", member_text(backend, "target_port"),
        "state", member_text(backend, "state"), "weight", member_integer(backend, "weight"),
        "backup", member_flag(backend, "backup"), "health", sum.health, "open_connections",
        is_told ? json_integer(sum.open_connections) : json_null(), "total_connections",
        is_told ? json_integer(sum.total_connections) : json_null(), "diverted",
        sum.diverted ? json_true() : NULL);
}

/* Returns why there are no counts, or JSON's null. */
static json_t *new_reason(const struct traffic_question *question)
{
    if (question->answer == NULL) {
        return json_string("The address has no holder");
    }
    if (question->refusal.cause[0] == '\0') {
        return json_null();
    }
    return json_sprintf("The holder wasn't heard. %s. %s", question->refusal.cause,
                        question->refusal.remedy);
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

/* Returns the question to the member of HOLDER, unless only another one has figures and an offer. */
static struct traffic_question *choose(const struct offerers *offerers,
                                       struct traffic_question *holder)
{
    struct traffic_question *offerer = NULL;

    for (size_t i = offerers->n; i-- > 0;) {
        holder = strcmp(offerers->all[i].member, holder->member) == 0 ? &offerers->all[i] : holder;
        offerer = offerers_has_offer(&offerers->all[i]) ? &offerers->all[i] : offerer;
    }
    return offerer == NULL || json_object_get(holder->answer, "backends") != NULL ? holder
                                                                                  : offerer;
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
    const char *member = member_text(json_object_get(info, "holder"), "member");
    const char *stand_in = member_text(info, "stand_in");
    struct traffic_question holder = {.member = stand_in[0] != '\0' ? stand_in : member};
    struct traffic_question *question = &holder;
    struct offerers offerers = {0};
    const json_t *backends = json_object_get(lb, "backends");
    const json_t *stored = json_object_get(info, "backend_health");
    json_t *rows = json_array();
    int rv = LBSTATE_OK;

    if (json_object_get(info, "bgp_members") != NULL) {
        rv = offerers_ask(reader, info, choose_timeout_ms(reader), &offerers, error);
        xjson_set(info, "offers", offerers_describe(&offerers));
        question = choose(&offerers, &holder);
    } else if (holder.member[0] != '\0') {
        rv = ask_holder(reader, &holder, error);
    }
    xjson_set(info, "backends", rows);
    xjson_set(info, "connections_unknown", new_reason(question));
    for (size_t i = 0; i < json_array_size(backends); i++) {
        xjson_append(rows, new_row(json_array_get(backends, i), stored, question, &offerers));
    }
    if (question->backends.n_checks > 0) {
        copy_member(info, question->answer, "checks");
    }
    copy_member(info, question->answer, "targets");
    copy_member(info, question->answer, "targets_unknown");
    offerers_close(&offerers);
    traffic_question_close(&holder);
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
    const struct backend_health counts = count_stored(stored, member_text(row, "name"));
    const bool has_other_role =
        member_is(row, "health", "online") && backend_health_is_other_role(&counts);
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

static void add_target_row(struct table *table, const struct rpc_target *target)
{
    char port[32];
    char share[32];
    char numbers[2][NUMBER_SIZE] = {"", ""};
    char probe[64] = "";

    snprintf(port, sizeof port, "%.3s/%" PRId64, target->protocol, target->listen_port);
    snprintf(share, sizeof share, "%" PRId64 " %%", target->share_percent);
    if (target->is_checked) {
        snprintf(numbers[0], NUMBER_SIZE, "%" PRId64, target->second_tries);
        snprintf(numbers[1], NUMBER_SIZE, "%" PRId64, target->failed_checks);
        snprintf(probe, sizeof probe, "none yet");
    }
    if (target->is_probed) {
        snprintf(probe, sizeof probe, "%.16s, %" PRId64 " s ago", target->last_probe,
                 target->last_probe_age_ms / 1000);
    }
    table_add(table,
              (const char *const[]){port, target->backend, share, numbers[0], numbers[1], probe});
}

static int print_targets(struct ctl *ctl, const struct rpc_backends *figures,
                         struct lbstate_error *error)
{
    static const char *const headers[] = {"PORT",         "BACKEND",       "SHARE",
                                          "SECOND TRIES", "FAILED CHECKS", "LAST PROBE"};
    const size_t n_unchecked_columns = 3;
    struct table table;

    if (figures->n_targets == 0) {
        return LBSTATE_OK;
    }
    format_table_init(ctl, &table, headers,
                      figures->n_checks > 0 ? sizeof headers / sizeof headers[0]
                                            : n_unchecked_columns);
    for (size_t i = 0; i < figures->n_targets; i++) {
        add_target_row(&table, &figures->targets[i]);
    }
    return format_table(ctl, &table, error);
}

/* REASON says why the FIGURES are unknown, unless it is "". */
static void append_unknown(struct buffer *out, const char *figures, const char *reason)
{
    if (reason[0] != '\0') {
        buffer_printf(out, "The %s are unknown. ", figures);
        text_escape_string(out, reason);
        buffer_append_string(out, ".\n");
    }
}

int backend_figures_print(struct ctl *ctl, const json_t *info, const struct rpc_backends *figures,
                          struct lbstate_error *error)
{
    static const char *const headers[] = {"BACKEND", "ADDRESS", "STATE", "WEIGHT",
                                          "HEALTH",  "OPEN",    "TOTAL"};
    const json_t *rows = json_object_get(info, "backends");
    struct buffer notes = {0};
    struct table table;
    int rv;

    format_table_init(ctl, &table, headers, sizeof headers / sizeof headers[0]);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_row(&table, json_array_get(rows, i), json_object_get(info, "backend_health"));
    }
    rv = format_table(ctl, &table, error);
    rv = rv != LBSTATE_OK ? rv : print_targets(ctl, figures, error);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    append_unknown(&notes, "shares", figures->targets_unknown);
    append_unknown(&notes, "connections", member_text(info, "connections_unknown"));
    return traffic_text_print(ctl, &notes, error);
}
