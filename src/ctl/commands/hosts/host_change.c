/* lbctl host drain, enable and disable: patch the backends of each load balancer that has the host.
 * A patch names the revision that it was made of, and is made anew if another client was faster. */
#include "base/clock.h"
#include "client/call.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/hosts/host.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/closed_ports.h"
#include "ctl/io/json_text.h"
#include "ctl/io/xjson.h"
#include "lbstate/transaction.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define BEGIN_OF_BODY "{\"operations\":["
#define END_OF_BODY   "]}"

struct change {
    struct inventory inventory;
    struct in6_addr host;
    enum lbstate_backend_state state; /* The new one. */
    const char *state_name;
    bool keeps_disabled;

    size_t next;           /* The entries before it are done. */
    size_t operations_max; /* Lower after the daemon has found a transaction too large. */
    size_t n_records;      /* These two count what has been changed. */
    size_t n_backends;
};

/* One transaction. */
struct batch {
    struct buffer body;
    size_t entries[LBSTATE_OPERATIONS_MAX]; /* The index of each operation's entry. */
    size_t n_operations;
    size_t n_backends;
    size_t end; /* The first entry after it. */
};

static bool needs_change(const struct change *change, const struct lbstate_backend *backend)
{
    return backend->state != change->state &&
           !(change->keeps_disabled && backend->state == LBSTATE_BACKEND_STATE_OFF) &&
           host_has_backend(&change->host, backend);
}

static size_t count_changes(const struct change *change, const struct inventory_entry *entry)
{
    size_t n = 0;

    for (size_t i = 0; entry->lb != NULL && i < entry->lb->n_backends; i++) {
        n += needs_change(change, &entry->lb->backends[i]);
    }
    return n;
}

/* The backends come from the daemon's own text, so fields that lbctl doesn't know stay. RET_TEXT is
 * for free(). */
static int write_operation(const struct change *change, const struct inventory_entry *entry,
                           char **ret_text, struct lbstate_error *error)
{
    json_t *operation;
    json_t *backends;
    json_t *line;
    int rv = client_parse(entry->line, strlen(entry->line), &line, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    backends = json_object_get(json_object_get(line, "record"), "backends");
    assert(json_array_size(backends) == entry->lb->n_backends);
    for (size_t i = 0; i < entry->lb->n_backends; i++) {
        if (needs_change(change, &entry->lb->backends[i])) {
            xjson_set(json_array_get(backends, i), "state", json_string(change->state_name));
        }
    }
    operation = xalloc_check(
        json_pack("{ss ss ss ss ss sI s{sO}}", "op", "patch", "kind", "load-balancer", "project",
                  entry->network->project, "network", entry->network->name, "name", entry->address,
                  "if_revision", (json_int_t)entry->lb->revision, "record", "backends", backends));
    *ret_text = xalloc_check(json_text(operation, JSON_COMPACT));
    json_decref(operation);
    json_decref(line);
    return LBSTATE_OK;
}

/* Takes the next load balancers that fit into a transaction, and at least one if any is left. */
static int fill(const struct change *change, struct batch *batch, struct lbstate_error *error)
{
    buffer_append_string(&batch->body, BEGIN_OF_BODY);
    for (batch->end = change->next;
         batch->end < change->inventory.n_entries && batch->n_operations < change->operations_max;
         batch->end++) {
        const struct inventory_entry *entry = &change->inventory.entries[batch->end];
        const size_t n_backends = count_changes(change, entry);
        char *text;
        int rv;

        if (n_backends == 0) {
            continue;
        }
        rv = write_operation(change, entry, &text, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
        if (batch->n_operations > 0 &&
            batch->body.size + strlen(text) + sizeof END_OF_BODY > LBSTATE_BODY_SIZE_MAX) {
            free(text);
            break;
        }
        buffer_printf(&batch->body, "%s%s", batch->n_operations > 0 ? "," : "", text);
        free(text);
        batch->entries[batch->n_operations++] = batch->end;
        batch->n_backends += n_backends;
    }
    buffer_append_string(&batch->body, END_OF_BODY);
    return LBSTATE_OK;
}

static int commit(struct ctl *ctl, struct batch *batch, int64_t *ret_revision,
                  struct lbstate_problem *problem)
{
    const struct lbstate_request request = {
        .method = "POST", .path = "/2.0/transactions", .body = xalloc_string(&batch->body)};
    struct lbstate_response response;
    struct lbstate_error reason;
    json_t *result = NULL;
    int rv;

    problem_clear(problem);
    rv = client_call(ctl->client, &request, true, &response, problem);
    if (rv != LBSTATE_OK) {
        return rv;
    }
    if (record_decode(&response, JSON_OBJECT, &result, &reason) != LBSTATE_OK) {
        rv = client_unknown_outcome(&problem->error, reason.message);
    }
    *ret_revision = member_integer(result, "revision");
    json_decref(result);
    lbstate_response_close(&response);
    return rv;
}

static int64_t revision_at(const struct change *change, size_t index)
{
    const struct lbstate_load_balancer *lb = change->inventory.entries[index].lb;

    return lb != NULL ? lb->revision : -1;
}

/* Another client has changed or deleted the entry at INDEX. Waits until the watch has brought that. */
static int await_edit(struct change *change, size_t index, uint64_t deadline_us,
                      struct lbstate_error *error)
{
    const int64_t stale = revision_at(change, index);
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && revision_at(change, index) == stale) {
        rv = clock_monotonic_us() < deadline_us
                 ? inventory_follow(&change->inventory, deadline_us, error)
                 : client_fail(error, LBSTATE_REFUSED,
                               "Other clients keep changing these load balancers. Try again, or "
                               "allow more time with --timeout");
    }
    return rv;
}

static int await_revision(struct inventory *inventory, int64_t revision,
                          struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(inventory->ctl->arguments);
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && inventory->revision < revision) {
        rv =
            clock_monotonic_us() < deadline_us
                ? inventory_follow(inventory, deadline_us, error)
                : client_fail(error, LBSTATE_TIMEOUT, "The daemon hasn't sent the changed records");
    }
    return rv;
}

/* Returns LBSTATE_OK if another attempt can succeed. */
static int handle_refusal(struct change *change, const struct batch *batch,
                          const struct lbstate_problem *problem, uint64_t deadline_us,
                          struct lbstate_error *error)
{
    const int status = problem->error.code == LBSTATE_REFUSED ? problem->error.http_status : 0;
    const bool has_cause =
        problem->operation >= 0 && (size_t)problem->operation < batch->n_operations;
    struct buffer place = {0};

    if (status == 413 && batch->n_operations > 1) {
        change->operations_max = batch->n_operations / 2;
        return LBSTATE_OK;
    }
    if (has_cause && (status == 412 || status == 404)) {
        return await_edit(change, batch->entries[problem->operation], deadline_us, error);
    }
    *error = problem->error;
    if (has_cause) {
        inventory_append_place(&place,
                               &change->inventory.entries[batch->entries[problem->operation]]);
        client_fail(error, error->code, "%s: %s", xalloc_string(&place), problem->error.message);
        error->http_status = status;
        buffer_close(&place);
    }
    return (int)error->code;
}

static int commit_all(struct change *change, struct lbstate_error *error)
{
    struct ctl *ctl = change->inventory.ctl;
    uint64_t deadline_us = arguments_deadline_us(ctl->arguments);
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && change->next < change->inventory.n_entries) {
        struct batch batch = {0};
        struct lbstate_problem problem;
        int64_t revision = 0;

        rv = fill(change, &batch, error);
        if (rv == LBSTATE_OK && batch.n_operations > 0 &&
            commit(ctl, &batch, &revision, &problem) != LBSTATE_OK) {
            rv = handle_refusal(change, &batch, &problem, deadline_us, error);
        } else if (rv == LBSTATE_OK) {
            change->next = batch.end;
            change->n_records += batch.n_operations;
            change->n_backends += batch.n_backends;
            rv = await_revision(&change->inventory, revision, error);
            deadline_us = arguments_deadline_us(ctl->arguments);
        }
        buffer_close(&batch.body);
    }
    return rv;
}

/* The new message has no status, because the hint of one would say that nothing was changed. */
static int tell_progress(const struct change *change, struct lbstate_error *error)
{
    const struct lbstate_error cause = *error;
    size_t n_all = change->n_records;

    if (change->n_records == 0) {
        return (int)error->code;
    }
    for (size_t i = change->next; i < change->inventory.n_entries; i++) {
        n_all += count_changes(change, &change->inventory.entries[i]) > 0;
    }
    return client_fail(error, cause.code,
                       "%zu of %zu load balancers were changed; repeat the command for the rest. "
                       "%.900s",
                       change->n_records, n_all, cause.message);
}

static void warn_of_disabled(const struct change *change)
{
    struct mention disabled = {0};

    for (size_t i = 0; i < change->inventory.n_entries; i++) {
        const struct inventory_entry *entry = &change->inventory.entries[i];

        for (size_t j = 0; entry->lb != NULL && j < entry->lb->n_backends; j++) {
            const struct lbstate_backend *backend = &entry->lb->backends[j];

            if (backend->state == LBSTATE_BACKEND_STATE_OFF &&
                host_has_backend(&change->host, backend) && mention_add(&disabled)) {
                inventory_append_place(&disabled.text, entry);
                buffer_printf(&disabled.text, " -> %s", backend->name);
            }
        }
    }
    mention_warn(change->inventory.ctl, &disabled,
                 "These backends stay disabled: ", ". --all enables them, too");
}

static void warn_of_clients(const struct change *change)
{
    struct mention ports = {0};

    for (size_t i = 0; i < change->inventory.n_entries; i++) {
        if (change->inventory.entries[i].lb != NULL) {
            closed_ports_find(&ports, &change->inventory.entries[i], host_has_backend,
                              &change->host);
        }
    }
    closed_ports_warn(change->inventory.ctl, &ports);
    host_warn_of_forwards(&change->inventory, &change->host);
}

/* DONE is the word for the changed backends. */
static int report(const struct change *change, const char *done, struct lbstate_error *error)
{
    struct ctl *ctl = change->inventory.ctl;
    char text[128] = ": nothing to change";
    int rv;

    if (change->n_records > 0) {
        snprintf(text, sizeof text, ": %zu backend%s %s in %zu load balancer%s", change->n_backends,
                 change->n_backends == 1 ? "" : "s", done, change->n_records,
                 change->n_records == 1 ? "" : "s");
    }
    rv = format_done(ctl, "Host ", ctl->arguments->words[0], text, error);
    rv = rv != LBSTATE_OK ? rv : ctl_check_output(ctl, error);
    if (change->state == LBSTATE_BACKEND_STATE_ACTIVE) {
        warn_of_disabled(change);
    } else {
        warn_of_clients(change);
    }
    return rv;
}

static int run(struct ctl *ctl, struct change *change, const char *done,
               struct lbstate_error *error)
{
    const uint64_t start_us = clock_monotonic_us();
    int rv = host_parse(ctl, &change->host, error);

    change->inventory = (struct inventory){.ctl = ctl, .keeps_lines = true, .host = &change->host};
    change->operations_max = LBSTATE_OPERATIONS_MAX;
    rv = rv != LBSTATE_OK ? rv : inventory_open(&change->inventory, NULL, error);
    rv = rv != LBSTATE_OK ? rv : host_check_backends(&change->inventory, &change->host, error);
    if (rv == LBSTATE_OK) {
        rv = commit_all(change, error) == LBSTATE_OK ? report(change, done, error)
                                                     : tell_progress(change, error);
    }
    if (rv == LBSTATE_OK && ctl->arguments->values[OPTION_WAIT_DRAINED] != NULL) {
        rv = host_await(&change->inventory, &change->host, error);
    } else if (rv == LBSTATE_OK && ctl->arguments->values[OPTION_WAIT_ONLINE] != NULL) {
        rv = host_await_online(&change->inventory, &change->host, start_us, error);
    } else if (rv == LBSTATE_OK && change->state == LBSTATE_BACKEND_STATE_ACTIVE) {
        host_warn_of_offline(&change->inventory, &change->host);
    }
    inventory_close(&change->inventory);
    return rv;
}

int verb_host_drain(struct ctl *ctl, struct lbstate_error *error)
{
    struct change change = {
        .state = LBSTATE_BACKEND_STATE_DRAIN, .state_name = "drain", .keeps_disabled = true};

    return run(ctl, &change, "set to drain", error);
}

int verb_host_enable(struct ctl *ctl, struct lbstate_error *error)
{
    struct change change = {.state = LBSTATE_BACKEND_STATE_ACTIVE,
                            .state_name = "active",
                            .keeps_disabled = ctl->arguments->values[OPTION_ALL] == NULL};

    return run(ctl, &change, "enabled", error);
}

int verb_host_disable(struct ctl *ctl, struct lbstate_error *error)
{
    struct change change = {.state = LBSTATE_BACKEND_STATE_OFF, .state_name = "off"};

    return run(ctl, &change, "disabled", error);
}
