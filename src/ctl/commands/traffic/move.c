/* `move` of load balancers, forwards and floating addresses: waits for the copies of the open
 * connections, has the leader move the address, and asks the new holder until it serves. */
#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/catch_up.h"
#include "ctl/commands/traffic/traffic_read.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_MS       200
#define ANSWER_WAIT_MS (RPC_ANSWER_MS + 1500)

/* A new leader needs a second to gather the members' leases, and answers 503 meanwhile. */
#define NEW_LEADER_US UINT64_C(3000000)

struct move {
    struct traffic_reader reader;
    const char *address;
    json_t *result; /* The leader's response. */
};

/* RET_HOLDER is for free(). It is "" without a holder. */
static int read_holder(struct move *move, char **ret_holder, struct lbstate_error *error)
{
    json_t *info = NULL;
    int rv;

    move->reader.is_own_view = false;
    rv = traffic_read_holder(&move->reader, &info, error);
    *ret_holder = xstrdup(member_text(json_object_get(info, "holder"), "member"));
    json_decref(info);
    return rv;
}

/* If the record exists, a 404 comes from a daemon that lacks the route. */
static int explain_404(struct move *move, struct lbstate_error *error)
{
    char *holder;
    int rv = read_holder(move, &holder, error);

    free(holder);
    return rv != LBSTATE_OK ? rv
                            : client_fail(error, LBSTATE_REFUSED,
                                          "This lbstated is too old to move an address. Upgrade "
                                          "all members, or use `lbctl cluster evacuate`");
}

static int send_order(struct move *move, const char *taker, struct lbstate_error *error)
{
    struct ctl *ctl = move->reader.ctl;
    const uint64_t retries_until_us = clock_monotonic_us() + NEW_LEADER_US;
    json_t *object = json_pack("{ss*}", "member", taker);
    struct lbstate_request request = {.method = "POST"};
    char *body;
    char *path;
    int rv;

    if (object == NULL) {
        return client_fail(error, LBSTATE_INVALID, "The name of the member isn't UTF-8");
    }
    body = record_text(object);
    json_decref(object);
    rv = lbstate_path(&path, error, "2.0", "networks", ctl->arguments->words[0],
                      move->reader.collection, move->address, "move", NULL);
    if (rv == LBSTATE_OK) {
        request.path = path;
        request.body = body;
        while ((rv = record_call(ctl, &request, &move->result, error)) == LBSTATE_REFUSED &&
               error->http_status == 503 && clock_monotonic_us() < retries_until_us) {
            poll(NULL, 0, PAUSE_MS);
        }
        free(path);
    }
    free(body);
    return rv == LBSTATE_REFUSED && error->http_status == 404 ? explain_404(move, error) : rv;
}

/* Returns why the holder that has answered the check QUESTION serves no clients, or NULL. A failed
 * backend doesn't count: a port without any has a step of its own. */
static const char *find_failure(const struct traffic_question *question)
{
    const struct rpc_check *check = &question->check;

    if (!check->has_steps) {
        return question->refusal.cause;
    }
    for (size_t i = 0; i < check->n_steps; i++) {
        if (strcmp(check->steps[i].result, "failed") == 0 &&
            strcmp(check->steps[i].name, "backend") != 0) {
            return check->steps[i].detail;
        }
    }
    return check->state.ready ? NULL : "It hasn't taken the address yet";
}

/* A provider may need long to change its route, and only another member sees that, as a client. One
 * that can't try leaves *RET_FAILURE as it is. */
static int ask_visitor(struct move *move, const char **ret_failure, struct lbstate_error *error)
{
    struct traffic_question question = {.member = member_text(move->result, "previous_member")};
    int rv = traffic_ask(&move->reader, &question, RPC_VISIT, ANSWER_WAIT_MS, error);

    rv = rv != LBSTATE_OK ? rv : traffic_await(&move->reader, &question, 1, error);
    for (size_t i = 0; i < question.check.n_steps && !question.check.state.reached.value; i++) {
        const struct rpc_step *step = &question.check.steps[i];

        if (strcmp(step->name, "connection") == 0 && strcmp(step->result, "failed") == 0) {
            *ret_failure = "The former holder can't connect to it. Check the provider's route";
        }
    }
    traffic_question_close(&question);
    return rv;
}

/* Asks the new holder once. *RET_IS_SERVED is false if it may serve later, and ERROR then says why
 * it doesn't now. */
static int ask_holder(struct move *move, bool *ret_is_served, struct lbstate_error *error)
{
    struct traffic_question question = {.member = member_text(move->result, "member")};
    const char *name = traffic_member_name(question.member);
    const char *failure;
    char *holder = NULL;
    int rv = traffic_ask(&move->reader, &question, RPC_CHECK, ANSWER_WAIT_MS, error);

    rv = rv != LBSTATE_OK ? rv : traffic_await(&move->reader, &question, 1, error);
    failure = rv == LBSTATE_OK ? find_failure(&question) : "";
    if (rv == LBSTATE_OK && failure == NULL && question.check.state.by_notify &&
        member_integer(move->result, "moved") > 0 &&
        !member_is(move->result, "previous_member", "")) {
        rv = ask_visitor(move, &failure, error);
    }
    rv = rv != LBSTATE_OK ? rv : read_holder(move, &holder, error);
    *ret_is_served = failure == NULL;
    if (rv == LBSTATE_OK && strcmp(holder, question.member) != 0) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         "%s hasn't stayed on %s. `lbctl status` and `lbctl history %s` say why",
                         move->address, name, move->address);
    } else if (rv == LBSTATE_OK && failure != NULL) {
        client_fail(error, LBSTATE_REFUSED, "%s is on %s, but clients aren't served there: %s",
                    move->address, name, failure);
    }
    free(holder);
    traffic_question_close(&question);
    return rv;
}

static int await_clients(struct move *move, struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(move->reader.ctl->arguments);
    bool is_served;
    int rv;

    while ((rv = ask_holder(move, &is_served, error)) == LBSTATE_OK && !is_served) {
        if (clock_monotonic_us() >= deadline_us) {
            return (int)error->code;
        }
        poll(NULL, 0, PAUSE_MS);
    }
    return rv;
}

static int report(const struct move *move, struct lbstate_error *error)
{
    struct ctl *ctl = move->reader.ctl;
    const json_int_t n_moved = member_integer(move->result, "moved");
    const char *from = member_text(move->result, "previous_member");
    const char *to = traffic_member_name(member_text(move->result, "member"));
    struct buffer text = {0};
    int rv;

    if (ctl->arguments->format != FORMAT_DEFAULT) {
        return format_record(ctl, move->result, error);
    }
    if (n_moved == 0) {
        buffer_printf(&text, "%s is on %s already", move->address, to);
    } else {
        buffer_printf(&text, "%s moved%s%s to %s", move->address, from[0] != '\0' ? " from " : "",
                      from, to);
    }
    if (n_moved > 1) {
        buffer_printf(&text, ", with %lld tied address%s", n_moved - 1, n_moved > 2 ? "es" : "");
    }
    rv = format_done(ctl, "", xalloc_string(&text), "", error);
    buffer_close(&text);
    return rv;
}

static int run(struct ctl *ctl, const char *collection, struct lbstate_error *error)
{
    const char *taker = arguments_word(ctl->arguments, 2);
    struct move move = {.reader = {.ctl = ctl, .collection = collection},
                        .address = ctl->arguments->words[1]};
    char *holder = NULL;
    int rv = format_record_check(ctl->arguments, error);

    rv = rv != LBSTATE_OK ? rv : read_holder(&move, &holder, error);
    if (rv == LBSTATE_OK && (taker == NULL || strcmp(taker, holder) != 0)) {
        catch_up_before_move(ctl, holder, taker);
    }
    rv = rv != LBSTATE_OK ? rv : send_order(&move, taker, error);
    rv = rv != LBSTATE_OK ? rv : await_clients(&move, error);
    rv = rv != LBSTATE_OK ? rv : report(&move, error);
    json_decref(move.result);
    free(holder);
    return rv;
}

int verb_load_balancer_move(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "load-balancers", error);
}

int verb_forward_move(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "forwards", error);
}

int verb_address_move(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "addresses", error);
}
