#include "test/torture/transaction.h"

#include "test/torture/call.h"
#include "test/torture/pages.h"
#include "test/torture/record.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#define STEPS_MAX       4
#define DRY_RUN_ONE_IN  8
#define DOOMED_ONE_IN   8
#define REPEATED_ONE_IN 2 /* Of the acknowledged ones with a key. */
#define NO_CONDITION    (-1)
#define NEVER_REVISION  INT64_C(1000000000000)

/* One operation of a transaction. A check has the kind of the write with the same precondition. */
struct step {
    enum history_kind kind;
    const char *op;
    unsigned key;
    uint64_t value;
    uint64_t expected;
    int64_t if_revision;
};

struct transaction {
    struct call call;
    struct step steps[STEPS_MAX];
    size_t n_steps;
    size_t refused_step;
    struct operation result; /* What all its operations have in common. */
};

static bool is_check(const struct step *step)
{
    return strcmp(step->op, "check") == 0;
}

/* -- The request -------------------------------------------------------------- */

/* The first step writes a value, by which the checker finds a transaction that got no response. */
static struct step choose_step(struct client *client, const struct pages *pages, unsigned key,
                               bool is_first)
{
    struct step step = {.key = key, .value = call_new_value(client), .if_revision = NO_CONDITION};
    unsigned dice = rng_below(&client->rng, is_first ? 60 : 100);

    step.op = rng_below(&client->rng, 2) == 0 ? "update" : "patch";
    if (pages->values[key] == HISTORY_ABSENT) {
        step.kind = HISTORY_CREATE;
        step.op = dice < 85 ? "create" : "check";
        step.if_revision = dice < 85 ? NO_CONDITION : 0;
    } else if (dice < 35) {
        step.kind = HISTORY_UPDATE;
    } else if (dice < 60 || dice >= 85) {
        step.kind = HISTORY_SWAP;
        step.op = dice < 60 ? step.op : "check";
        step.expected = pages->values[key];
        step.if_revision = pages->revisions[key];
    } else {
        step.kind = HISTORY_DELETE;
        step.op = "delete";
        step.value = HISTORY_ABSENT;
    }
    return step;
}

/* Each step has a record of its own. */
static void choose_steps(struct transaction *t, const struct pages *pages)
{
    struct client *client = t->call.client;
    unsigned n_keys = client->plan->n_keys;
    size_t n_steps = 2 + rng_below(&client->rng, STEPS_MAX - 1);
    uint64_t used = 0;

    while (t->n_steps < MIN(n_steps, n_keys)) {
        unsigned key = rng_below(&client->rng, n_keys);

        if ((used >> key & 1) == 0) {
            t->steps[t->n_steps++] = choose_step(client, pages, key, used == 0);
            used |= UINT64_C(1) << key;
        }
    }
    if (rng_below(&client->rng, DOOMED_ONE_IN) == 0) {
        struct step *last = &t->steps[t->n_steps - 1];

        last->kind = HISTORY_SWAP;
        last->op = "update";
        last->value = call_new_value(client);
        last->expected = call_new_value(client); /* Nobody writes it. */
        last->if_revision = NEVER_REVISION;
    }
}

static void append(struct call *call, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void append(struct call *call, const char *format, ...)
{
    size_t size = strlen(call->body);
    va_list args;

    va_start(args, format);
    size += (size_t)vsnprintf(call->body + size, sizeof call->body - size, format, args);
    va_end(args);
    assert(size < sizeof call->body);
}

static void write_body(struct transaction *t)
{
    append(&t->call, "{\"dry_run\": %s, \"operations\": [", t->result.dry_run ? "true" : "false");
    for (size_t i = 0; i < t->n_steps; i++) {
        const struct step *step = &t->steps[i];
        char name[RECORD_NAME_SIZE];
        char record[RECORD_BODY_SIZE];

        append(&t->call,
               "%s{\"op\": \"%s\", \"kind\": \"load-balancer\", \"network\": \"" RECORD_NETWORK
               "\"",
               i == 0 ? "" : ", ", step->op);
        if (strcmp(step->op, "create") != 0) {
            record_name(step->key, name);
            append(&t->call, ", \"name\": \"%s\"", name);
        }
        if (step->if_revision != NO_CONDITION) {
            append(&t->call, ", \"if_revision\": %" PRId64, step->if_revision);
        }
        if (step->kind != HISTORY_DELETE && !is_check(step)) {
            record_body(step->key, step->value, record);
            append(&t->call, ", \"record\": %s", record);
        }
        append(&t->call, "}");
    }
    append(&t->call, "]}");
}

/* -- The response ------------------------------------------------------------- */

/* True if the problem details in BODY name a step that STATUS can refuse. */
static bool take_refusal(struct transaction *t, int status, json_t *body)
{
    const json_t *index = json_object_get(body, "operation");
    const struct step *step;

    t->refused_step = (size_t)json_integer_value(index);
    if (!json_is_integer(index) || t->refused_step >= t->n_steps) {
        return false;
    }
    step = &t->steps[t->refused_step];
    return call_is_refusal(step->kind, status) || (is_check(step) && status == 412);
}

/* Sets the outcome and the revision of RESULT. */
static void send_transaction(struct transaction *t, struct operation *result)
{
    struct http_answer answer;
    json_t *body;

    if (!call_send(&t->call, result, &answer)) {
        return;
    }
    body = json_loads(answer.body, 0, NULL);
    if (answer.status == 200) {
        result->outcome = HISTORY_OK;
        result->revision =
            result->dry_run ? 0 : json_integer_value(json_object_get(body, "revision"));
        if (json_array_size(json_object_get(body, "results")) != t->n_steps) {
            snprintf(result->error, sizeof result->error, "it has no result for each operation");
        }
    } else if (take_refusal(t, answer.status, body)) {
        result->outcome = HISTORY_REFUSED;
    } else {
        call_note_error(&t->call, result, &answer);
    }
    json_decref(body);
    http_answer_close(&answer);
}

static void repeat(struct transaction *t)
{
    struct operation again = {.node = call_next_node(t->call.client, t->result.node)};

    send_transaction(t, &again);
    if (again.outcome == HISTORY_OK || again.outcome == HISTORY_REFUSED) {
        t->result.repeated_revision = again.revision > 0 ? again.revision : -1;
    }
    if (again.error[0] != '\0') {
        memcpy(t->result.error, again.error, sizeof again.error);
    }
}

static void note_step(const struct transaction *t, size_t index)
{
    const struct step *step = &t->steps[index];
    struct operation o = t->result;
    bool is_only_test = is_check(step) || o.dry_run;

    o.key = step->key;
    if (index > 0) {
        o.error[0] = '\0';
    }
    if (o.outcome == HISTORY_OK && is_only_test &&
        (step->kind == HISTORY_SWAP || step->kind == HISTORY_CREATE)) {
        o.kind = HISTORY_GET;
        o.value = step->expected;
        call_note(t->call.client, &o);
        if (is_check(step)) {
            return;
        }
    }
    o.kind = step->kind;
    o.value = step->value;
    o.expected = step->expected;
    if (o.outcome == HISTORY_REFUSED ? index != t->refused_step : is_only_test) {
        o.outcome = HISTORY_FAILED;
    }
    call_note(t->call.client, &o);
}

void transaction_run(struct client *client, unsigned node, int timeout_ms)
{
    struct transaction t = {
        .call = {.client = client,
                 .timeout_ms = timeout_ms,
                 .method = "POST",
                 .path = "/2.0/transactions"},
        .result = {.client = client->number, .node = node, .transaction = call_new_value(client)},
    };
    struct pages pages;

    if (!pages_read(client, node, &pages)) {
        return;
    }
    t.result.dry_run = rng_below(&client->rng, DRY_RUN_ONE_IN) == 0;
    if (!t.result.dry_run) {
        call_make_write(&t.call);
    }
    choose_steps(&t, &pages);
    write_body(&t);
    send_transaction(&t, &t.result);
    if (t.result.outcome == HISTORY_OK && !t.result.dry_run) {
        atomic_fetch_add(&client->plan->n_acknowledged, 1);
        if (t.call.key_header[0] != '\0' && rng_below(&client->rng, REPEATED_ONE_IN) == 0) {
            repeat(&t);
        }
    }
    for (size_t i = 0; i < t.n_steps; i++) {
        note_step(&t, i);
    }
}
