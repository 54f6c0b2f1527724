#include "cluster/enter.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/blocking.h"
#include "cluster/names.h"
#include "cluster/own_key.h"
#include "cluster/switch_over.h"

#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

/* Time that is kept for the steps after the cluster's answer. */
#define MARGIN_US (1 * UINT64_C(1000000))

/* A person waits for the answer, and a member that runs accepts connections at once. */
#define REACH_TIMEOUT_MS 2000

struct entering_call {
    struct blocking base;
    const struct state_dir *state_dir;
    struct tunnel *tunnel;
    struct certificate *certificate;
    struct join_token token;
    char address[MEMBER_ADDRESS_MAX + 1];
    uint64_t deadline_us;
    struct join_result result;
    struct error error;
};

struct entering {
    struct task_state base;
    struct entering_call *call; /* Allocated with the task, started in the loop's next turn. */
    struct own_key key;
    bool started;
};

static void run(struct blocking *base)
{
    struct entering_call *call = (struct entering_call *)base;
    uint64_t now_us = clock_monotonic_us();
    char raft_address[IDENTITY_ADDRESS_SIZE];
    const struct join_options options = {
        .tunnel = call->tunnel,
        .certificate = call->certificate,
        .address = call->address[0] == '\0' ? NULL : call->address,
        .raft_address = raft_address,
        .timeout_ms =
            now_us < call->deadline_us ? (unsigned)((call->deadline_us - now_us) / 1000) : 1,
        .reach_timeout_ms = REACH_TIMEOUT_MS,
        .canceled = blocking_is_canceled,
        .data = base,
    };

    join_make_raft_address(call->certificate, raft_address);
    if (join(&call->token, &options, &call->result, &call->error) == ERROR_NONE) {
        error_clear(&call->error); /* An earlier attempt may have failed. */
        switch_over_prepare(call->state_dir, call->result.directory, &call->error);
    }
}

static void release(struct blocking *base)
{
    struct entering_call *call = (struct entering_call *)base;

    certificate_free(call->certificate);
    directory_free(call->result.directory);
    OPENSSL_cleanse(&call->token, sizeof call->token);
    free(call);
}

static int check(struct cluster *c, struct entering *e, struct error *error)
{
    const char *address = e->base.task->address;

    if (cluster_enabled(c)) {
        return error_set(error, ERROR_CONFLICT,
                         "This server is already clustered, as member \"%s\"", c->name);
    }
    return address[0] != '\0' ? member_address_complete(address, e->call->address, error)
                              : ERROR_NONE;
}

static int begin(struct cluster *c, struct entering *e, struct error *error)
{
    const struct cluster_task *task = e->base.task;
    struct entering_call *call = e->call;
    int rv;

    call->base.run = run;
    call->base.release = release;
    call->state_dir = c->options.state_dir;
    call->tunnel = c->options.tunnel;
    call->certificate = certificate_ref(c->options.certificate);
    call->deadline_us = task->deadline_us - MARGIN_US;
    rv = blocking_start(&call->base, c, error);
    if (rv == ERROR_NONE) {
        e->started = true;
    } else {
        e->call = NULL;
    }
    return rv;
}

static void advance(struct task_state *state)
{
    struct entering *e = (struct entering *)state;
    struct cluster *c = state->task->cluster;
    struct error error = ERROR_INIT;

    if (e->call == NULL) {
        error_no_memory(&error);
        task_end(state, &error);
    } else if (!e->started) {
        if (check(c, e, &error) != ERROR_NONE ||
            (own_key_make(&e->key, state, e->call->token.name) &&
             begin(c, e, &error) != ERROR_NONE)) {
            task_end(state, &error);
        }
    } else if (e->call->base.returned) {
        error = e->call->error;
        c->has_entered = error.code == ERROR_NONE;
        task_end(state, &error);
        if (error.code == ERROR_NONE) {
            log_event(LOG_LEVEL_INFO, "cluster", "Joined a cluster: restarting as its member");
            c->options.on_removed(c->options.data);
        }
    }
}

static void clean_up(struct task_state *state)
{
    struct entering *e = (struct entering *)state;

    own_key_close(&e->key);
    if (e->started) {
        blocking_end(&e->call->base);
    } else if (e->call != NULL) {
        release(&e->call->base);
    }
}

void cluster_enter(struct cluster *c, struct cluster_task *task, const struct join_token *token)
{
    struct task_state *state = task_begin(c, task, sizeof(struct entering), advance);
    struct entering *e = (struct entering *)state;

    if (state == NULL) {
        return;
    }
    state->clean_up = clean_up;
    e->call = calloc(1, sizeof *e->call);
    if (e->call != NULL) {
        e->call->token = *token;
    }
}
