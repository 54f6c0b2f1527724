/* `check` of load balancers, forwards and floating addresses. The holder tests itself and the
 * targets, while the other members connect as clients. This file puts their steps together. */
#include "ctl/commands/traffic/traffic_check.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_text.h"
#include "ctl/io/text.h"
#include "ctl/io/xjson.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#define VISITORS_MAX 4

/* Steps that lbctl adds: three about the holder, one for each silent member, and a last one. */
#define OWN_STEPS_MAX (3 + 1 + VISITORS_MAX + 1)

/* A change that was just made takes a moment to reach the holder's kernel and the link. */
#define SETTLE_MS 2000
#define PAUSE_MS  100

#define ANSWER_WAIT_MS (RPC_ANSWER_MS + 1500)

struct step {
    const char *name;
    const char *member;
    const char *subject;
    const char *result;
    const char *detail;
    const char *remedy;
};

struct check {
    struct traffic_reader reader;
    json_t *record;
    json_t *members;      /* Names. */
    const char *stand_in; /* One of them, which is asked in place of the holder. NULL: none. */

    /* Of one round. */
    json_t *traffic;
    struct traffic_question questions[1 + VISITORS_MAX]; /* The first is for the holder. */
    size_t n_questions;

    struct step *steps; /* They borrow the texts of the last round. */
    size_t n_steps;
    bool has_warned_port; /* Test connections to a port have ended with a warning. */
    bool has_served_port; /* Real clients were served at such a port. */
};

static bool has_result(const struct step *step, const char *result)
{
    return strcmp(step->result, result) == 0;
}

/* -- Asking ---------------------------------------------------------------- */

static int read_members(struct check *check, struct lbstate_error *error)
{
    struct lbstate_response response;
    int rv = record_read(check->reader.ctl, NULL, "/internal/traffic/members", &response, error);

    if (rv == LBSTATE_OK) {
        rv = record_decode(&response, JSON_ARRAY, &check->members, error);
        lbstate_response_close(&response);
    }
    return rv;
}

static void forget_round(struct check *check)
{
    while (check->n_questions > 0) {
        traffic_question_close(&check->questions[--check->n_questions]);
    }
    json_decref(check->traffic);
    check->traffic = NULL;
}

static int ask(struct check *check, const char *member, const char *name,
               struct lbstate_error *error)
{
    struct traffic_question *question = &check->questions[check->n_questions++];

    *question = (struct traffic_question){.member = member};
    return traffic_ask(&check->reader, question, name, ANSWER_WAIT_MS, error);
}

static int run_round(struct check *check, struct lbstate_error *error)
{
    int rv = traffic_read_holder(&check->reader, &check->traffic, error);
    const char *holder = member_text(json_object_get(check->traffic, "holder"), "member");
    const char *tested;
    struct lbstate_error later;
    int waited;

    if (rv != LBSTATE_OK || holder[0] == '\0') {
        return rv;
    }
    tested = check->stand_in != NULL ? check->stand_in : holder;
    rv = ask(check, tested, RPC_CHECK, error);
    for (size_t i = 0; rv == LBSTATE_OK && i < json_array_size(check->members); i++) {
        const char *member = json_string_value(json_array_get(check->members, i));

        if (member != NULL && strcmp(member, holder) != 0 && strcmp(member, tested) != 0 &&
            check->n_questions <= VISITORS_MAX) {
            rv = ask(check, member, RPC_VISIT, error);
        }
    }
    /* After an error the questions that were started still end, because they refer to CHECK. */
    waited = traffic_await(&check->reader, check->questions, check->n_questions,
                           rv == LBSTATE_OK ? error : &later);
    return rv != LBSTATE_OK ? rv : waited;
}

/* It has no steps if there is no holder, or if that didn't answer. */
static const struct rpc_check *holder_answer(const struct check *check)
{
    static const struct rpc_check none;

    return check->n_questions > 0 ? &check->questions[0].check : &none;
}

static bool holder_lags(const struct check *check)
{
    return holder_answer(check)->has_steps &&
           holder_answer(check)->state.revision < member_integer(check->record, "revision");
}

/* NULL: the holder serves the address itself, or no member stands in. */
static const char *find_stand_in(const struct check *check)
{
    for (size_t i = 1; i < check->n_questions && !holder_answer(check)->state.ready; i++) {
        if (check->questions[i].check.state.stands_in.value) {
            return check->questions[i].member;
        }
    }
    return NULL;
}

static bool may_settle(const struct check *check)
{
    if (check->n_questions == 0) {
        return member_flag(check->traffic, "served");
    }
    return holder_lags(check) || find_stand_in(check) != NULL ||
           (holder_answer(check)->has_steps && !holder_answer(check)->state.ready);
}

/* A slow first round is repeated, too: its visits may have begun before the address appeared. */
static int run_rounds(struct check *check, struct lbstate_error *error)
{
    uint64_t end_us = clock_monotonic_us() + SETTLE_MS * UINT64_C(1000);
    int rv = run_round(check, error);

    for (bool is_last = false; rv == LBSTATE_OK && !is_last && may_settle(check);) {
        poll(NULL, 0, PAUSE_MS);
        is_last = clock_monotonic_us() >= end_us;
        check->stand_in = find_stand_in(check);
        forget_round(check);
        rv = run_round(check, error);
    }
    return rv;
}

/* -- Judging --------------------------------------------------------------- */

static void add(struct check *check, struct step step)
{
    check->steps[check->n_steps++] = step;
}

static bool is_reached(const struct check *check)
{
    bool is = false;

    for (size_t i = 0; i < check->n_questions; i++) {
        is |= check->questions[i].check.state.reached.value;
    }
    return is;
}

/* Returns whether some visitor hears the holder say on the link that its clients fail. It is unset if
 * none hears its verdict. */
static struct opt_bool holder_fails(const struct check *check)
{
    struct opt_bool fails = {0};

    for (size_t i = 0; i < check->n_questions; i++) {
        fails.set |= check->questions[i].check.state.holder_fails.set;
        fails.value |= check->questions[i].check.state.holder_fails.value;
    }
    return fails;
}

static void add_holder(struct check *check)
{
    const json_t *holder = json_object_get(check->traffic, "holder");
    struct step step = {"holder", member_text(holder, "member"), "", "failed",
                        NULL,     "See `lbctl status`"};

    if (!member_flag(check->traffic, "served")) {
        step.detail = "lbtrafficd doesn't serve this network";
        step.remedy = "Use a network of the type lan, or set traffic.serve=true";
    } else if (!json_is_object(holder)) {
        step.detail = "No member holds the address";
        step.remedy = "Just after a start or a restore, the leader is about to assign it, so check "
                      "again. Otherwise `lbctl status` names the cause";
    } else if (check->stand_in != NULL && strcmp(check->stand_in, step.member) != 0) {
        step.member = check->stand_in;
        step.result = "warning";
        step.detail = "It stands in for the holder";
    } else if (member_flag(holder, "stranded") && !holder_answer(check)->state.ready) {
        step.detail = "It doesn't serve the address, and no other member can take it";
    } else if (!holder_answer(check)->has_steps && holder_fails(check).value) {
        step.result = "unknown";
        step.detail = "It says on the link that clients of one of its addresses fail";
        step.remedy = "Read the log of its lbtrafficd, or check again when its lbstated answers";
    } else if (!holder_answer(check)->has_steps) {
        step.result = "unknown";
        step.detail = "The address is assigned to it, but it doesn't confirm that";
        step.remedy = "";
    } else {
        step.result = "ok";
        step.detail = "It holds the address";
        step.remedy = "";
    }
    add(check, step);
    if (check->reader.is_own_view) {
        add(check, (struct step){"holder", "", "", "warning",
                                 "No leader answered in time, so the address may have another "
                                 "holder, or may be unable to move",
                                 "See `lbctl status`"});
    }
    if (holder_lags(check)) {
        add(check, (struct step){"rules", step.member, "", "warning",
                                 "It has an older version of the record", "See `lbctl status`"});
    }
}

/* True: some member has served real clients at PORT. */
static bool is_port_served(const struct check *check, const char *port)
{
    for (size_t i = 0; i < check->n_questions; i++) {
        for (size_t k = 0; k < check->questions[i].check.n_served; k++) {
            if (strcmp(check->questions[i].check.served[k], port) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* True: the router has delivered the family of the address, although no member that offers it has a BGP
 * session over that family. So the other sessions carry it. The status judges in the same way. */
static bool are_sessions_proven(const struct check *check)
{
    bool is_proven = false;

    for (size_t i = 0; i < check->n_questions; i++) {
        const struct rpc_check *answer = &check->questions[i].check;

        if (answer->state.reached.value && answer->sessions[0] == '\0') {
            return false;
        }
        is_proven |= strcmp(answer->sessions, "proven") == 0;
    }
    return is_proven;
}

static void add_answer(struct check *check, const struct traffic_question *question)
{
    const struct rpc_check *answer = &question->check;
    bool is_holder = question == &check->questions[0];
    /* A member that reaches nothing, while another one does, has a fault of its own. If that lasts, it
     * fails the status, and so it does here. */
    bool is_excused = !is_holder && !answer->state.reached.value &&
                      !answer->state.self_test_fails && is_reached(check);

    if (!answer->has_steps) {
        add(check, (struct step){is_holder ? "holder" : "connection", question->member,
                                 is_holder ? "link, rules, forwarding and backends" : "", "unknown",
                                 question->refusal.cause, question->refusal.remedy});
    }
    for (size_t i = 0; i < answer->n_steps; i++) {
        const struct rpc_step *item = &answer->steps[i];
        struct step step = {item->name,   question->member, item->subject,
                            item->result, item->detail,     item->remedy};

        if (strcmp(item->code, RPC_STEP_NO_SESSION) == 0 && are_sessions_proven(check)) {
            step.result = "ok";
            step.detail = "It offers the address, and one BGP session carries both families";
            step.remedy = "";
        } else if (is_excused && has_result(&step, "failed")) {
            step.result = "warning";
            /* Behind BGP the other steps know their cause. */
            if (!answer->state.is_check || strcmp(step.name, "connection") == 0) {
                step.remedy =
                    "Another member gets through, so check this member's link and firewall";
            }
        }
        if (strcmp(item->code, RPC_STEP_TRIED_PORT) == 0 && strcmp(step.result, "warning") == 0) {
            check->has_warned_port = true;
            check->has_served_port |= is_port_served(check, item->port);
        }
        add(check, step);
    }
}

/* Orders the steps as a packet meets them. Those of a newer lbtrafficd come last. */
static void sort_steps(struct check *check)
{
    static const char *const order[] = {"holder", "link",       "address", "service", "firewall",
                                        "rules",  "forwarding", "backend", "port",    "connection"};
    const size_t n = sizeof order / sizeof order[0];
    struct step *sorted = xcalloc(check->n_steps, sizeof *sorted);
    size_t n_sorted = 0;

    for (size_t rank = 0; rank <= n; rank++) {
        for (size_t i = 0; i < check->n_steps; i++) {
            size_t own = 0;

            while (own < n && strcmp(order[own], check->steps[i].name) != 0) {
                own++;
            }
            if (own == rank) {
                sorted[n_sorted++] = check->steps[i];
            }
        }
    }
    free(check->steps);
    check->steps = sorted;
}

static bool has_step(const struct check *check, const char *result)
{
    bool has = false;

    for (size_t i = 0; i < check->n_steps; i++) {
        has |= has_result(&check->steps[i], result);
    }
    return has;
}

static bool has_connected(const struct check *check)
{
    bool has = false;

    for (size_t i = 0; i < check->n_steps; i++) {
        const struct step *step = &check->steps[i];

        has |= strcmp(step->name, "connection") == 0 && has_result(step, "ok");
    }
    return has;
}

/* True: no test connection has passed, one has failed, and no real client was served at the ports that
 * failed. */
static bool lacks_evidence(const struct check *check)
{
    return check->has_warned_port && !check->has_served_port && !has_connected(check);
}

/* Makes the steps, and returns the result of all. */
static const char *judge(struct check *check)
{
    size_t n_max = OWN_STEPS_MAX;

    for (size_t i = 0; i < check->n_questions; i++) {
        n_max += check->questions[i].check.n_steps;
    }
    check->steps = xcalloc(n_max, sizeof *check->steps);
    add_holder(check);
    for (size_t i = 0; i < check->n_questions; i++) {
        add_answer(check, &check->questions[i]);
    }
    if (holder_answer(check)->state.staged) {
        add(check, (struct step){"connection", "", "", "unknown",
                                 "Connections can be tried only after the take-over", ""});
    } else if (check->n_questions == 1) {
        add(check, (struct step){"connection", "", "", "unknown",
                                 "There is no other member that could connect as a client", ""});
    }
    sort_steps(check);
    if (has_step(check, "failed")) {
        return "failed";
    }
    if (!holder_answer(check)->has_steps) {
        /* A visitor tests only the handshake, which a hanging server completes, too. */
        return is_reached(check) && holder_fails(check).set && !holder_fails(check).value
                   ? "warning"
                   : "unknown";
    }
    return has_step(check, "warning") ? "warning" : "ok";
}

/* -- Printing -------------------------------------------------------------- */

static void append_step(struct buffer *out, const struct step *step)
{
    const char *member = traffic_member_name(step->member);
    size_t start = out->size;

    text_escape_string(out, step->result);
    buffer_printf(out, "%*s", out->size < start + 9 ? (int)(start + 9 - out->size) : 1, "");
    text_escape_string(out, step->name);
    if (step->subject[0] != '\0') {
        buffer_append_char(out, ' ');
        text_escape_string(out, step->subject);
    }
    if (member[0] != '\0') {
        buffer_append_string(out, " (");
        text_escape_string(out, member);
        buffer_append_char(out, ')');
    }
    buffer_append_string(out, ": ");
    text_escape_string(out, step->detail);
    buffer_append_string(out, ".\n");
    if (step->remedy[0] != '\0') {
        buffer_append_string(out, "         Next: ");
        text_escape_string(out, step->remedy);
        buffer_append_string(out, ".\n");
    }
}

static int print_text(const struct check *check, const char *result, struct lbstate_error *error)
{
    struct buffer text = {0};

    for (size_t i = 0; i < check->n_steps; i++) {
        append_step(&text, &check->steps[i]);
    }
    if (holder_answer(check)->state.staged) {
        buffer_printf(&text, "\nThe record is staged. After a take-over, clients would %s.\n",
                      strcmp(result, "failed") == 0 ? "fail"
                                                    : "be served, as far as could be tested");
    } else if (strcmp(result, "warning") == 0 && lacks_evidence(check)) {
        buffer_append_string(
            &text, "\nThe test connections failed. Real clients may differ, so try one.\n");
    } else if (strcmp(result, "ok") == 0 || strcmp(result, "warning") == 0) {
        bool is_proven = has_connected(check) && !has_step(check, "unknown");

        buffer_printf(&text, "\nClients are served%s.\n",
                      is_proven ? "" : ", as far as could be tested");
    }
    return traffic_text_print(check->reader.ctl, &text, error);
}

static int print_record(const struct check *check, const char *result, struct lbstate_error *error)
{
    json_t *steps = xalloc_check(json_array());
    json_t *report =
        json_pack("{ss ss sb so}", "listen_address", member_text(check->record, "listen_address"),
                  "result", result, "own_view", check->reader.is_own_view, "steps", steps);
    int rv;

    xalloc_check(report);
    for (const struct step *step = check->steps; step < check->steps + check->n_steps; step++) {
        xjson_append(steps,
                     json_pack("{ss ss ss ss ss ss}", "step", step->name, "member", step->member,
                               "subject", step->subject, "result", step->result, "detail",
                               step->detail, "remedy", step->remedy));
    }
    rv = format_record(check->reader.ctl, report, error);
    json_decref(report);
    return rv;
}

static int report(struct check *check, struct lbstate_error *error)
{
    struct ctl *ctl = check->reader.ctl;
    const char *result = judge(check);
    int rv = (ctl->arguments->format == FORMAT_DEFAULT ? print_text : print_record)(check, result,
                                                                                    error);

    if (rv == LBSTATE_OK && strcmp(result, "failed") == 0) {
        return client_fail(error, LBSTATE_REFUSED, "Some or all clients fail");
    }
    if (rv == LBSTATE_OK && strcmp(result, "unknown") == 0) {
        /* The usual hint at --timeout wouldn't help. */
        rv = client_fail(error, LBSTATE_TIMEOUT, "Whether clients are served is unknown");
        fflush(ctl->out);
        fprintf(ctl->err, "Error: %s\n", error->message);
        ctl->error_printed = true;
    }
    return rv;
}

static int run_check(struct check *check, struct lbstate_error *error)
{
    int rv = traffic_read_record(&check->reader, &check->record, error);

    rv = rv != LBSTATE_OK ? rv : read_members(check, error);
    return rv != LBSTATE_OK ? rv : run_rounds(check, error);
}

static void close_check(struct check *check)
{
    forget_round(check);
    free(check->steps);
    json_decref(check->members);
    json_decref(check->record);
}

int traffic_check_append_faults(struct traffic_reader reader, struct buffer *out,
                                struct lbstate_error *error)
{
    struct check check = {.reader = reader};
    int rv = run_check(&check, error);
    const bool is_unknown = rv == LBSTATE_OK && strcmp(judge(&check), "unknown") == 0;

    for (size_t i = 0; i < check.n_steps; i++) {
        const struct step *step = &check.steps[i];

        if (has_result(step, "failed") || (is_unknown && has_result(step, "unknown")) ||
            (strcmp(step->name, "backend") == 0 && has_result(step, "warning"))) {
            append_step(out, step);
        }
    }
    close_check(&check);
    return rv;
}

static int run(struct ctl *ctl, const char *collection, struct lbstate_error *error)
{
    struct check check = {.reader = {.ctl = ctl, .collection = collection}};
    int rv = format_record_check(ctl->arguments, error);

    rv = rv != LBSTATE_OK ? rv : run_check(&check, error);
    rv = rv != LBSTATE_OK ? rv : report(&check, error);
    close_check(&check);
    return rv;
}

int verb_load_balancer_check(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "load-balancers", error);
}

int verb_forward_check(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "forwards", error);
}

int verb_address_check(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "addresses", error);
}
