#include "ctl/commands/hosts/host_probes.h"

#include "base/clock.h"
#include "base/traffic_rpc.h"
#include "ctl/commands/hosts/host.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "rules/traffic/health.h"

#include <string.h>

#define ANSWER_WAIT_MS (RPC_ANSWER_MS + 1500) /* Longer than lbstated waits. */
#define QUESTIONS_MAX  8 /* At a time. They share the holder's reading of its counters. */

static bool is_awaited(const struct host_probes *probes, const struct lbstate_backend *backend)
{
    return backend->state == LBSTATE_BACKEND_STATE_ACTIVE &&
           host_has_backend(probes->host, backend);
}

static bool needs_question(const struct host_probes *probes, const struct inventory_entry *entry)
{
    for (size_t i = 0; entry->holder != NULL && entry->lb != NULL && i < entry->lb->n_backends;
         i++) {
        const struct lbstate_backend *backend = &entry->lb->backends[i];

        if (is_awaited(probes, backend) &&
            strcmp(stored_health_of(entry, backend), "unchecked") != 0) {
            return true;
        }
    }
    return false;
}

/* A diverted backend refuses its clients, although its check of another port may pass. */
static bool has_passed(struct traffic_question *question, const char *backend, int64_t age_max_ms)
{
    struct rpc_backend figures;

    for (size_t i = 0; i < question->backends.n_targets; i++) {
        const struct rpc_target *target = &question->backends.targets[i];

        if (strcmp(target->backend, backend) == 0 && target->is_checked &&
            (!target->is_probed || strcmp(target->last_probe, "failed") == 0 ||
             target->last_probe_age_ms > age_max_ms)) {
            return false;
        }
    }
    return !traffic_get_backend(question, backend, &figures) ||
           (!figures.diverted && !backend_health_has_failed(figures.health));
}

/* False: ENTRY has an obstacle, which is then in PROBES. */
static bool take_answer(struct host_probes *probes, const struct inventory_entry *entry,
                        struct traffic_question *question, int64_t age_max_ms)
{
    const char *silence = question->refusal.cause[0] != '\0' ? question->refusal.cause
                                                             : question->backends.targets_unknown;

    if (silence[0] != '\0') {
        snprintf(probes->obstacle, sizeof probes->obstacle,
                 "The holder of %.64s wasn't heard. %.256s", entry->address, silence);
        return false;
    }
    for (size_t i = 0; i < entry->lb->n_backends; i++) {
        const struct lbstate_backend *backend = &entry->lb->backends[i];

        if (is_awaited(probes, backend) && !has_passed(question, backend->name, age_max_ms)) {
            snprintf(probes->obstacle, sizeof probes->obstacle,
                     "A target of %.64s hasn't passed a new probe", entry->address);
            return false;
        }
    }
    return true;
}

/* A holder measures the ages when a question arrives. So a delay never makes an old probe seem new. */
static int ask_next(struct host_probes *probes, const struct inventory *inventory,
                    struct lbstate_error *error)
{
    const int64_t age_max_ms = (int64_t)(clock_monotonic_us() - probes->since_us) / 1000;
    struct traffic_reader reader = {.ctl = inventory->ctl};
    struct traffic_question questions[QUESTIONS_MAX] = {0};
    size_t indexes[QUESTIONS_MAX];
    size_t next = probes->n_passed;
    struct lbstate_error later;
    int rv = LBSTATE_OK;
    size_t n = 0;
    int waited;

    for (; rv == LBSTATE_OK && n < QUESTIONS_MAX && next < inventory->n_entries; next++) {
        const struct inventory_entry *entry = &inventory->entries[next];

        if (needs_question(probes, entry)) {
            reader.address = entry->address;
            indexes[n] = next;
            questions[n].member = entry->holder->member;
            rv = traffic_ask(&reader, &questions[n++], RPC_BACKENDS, ANSWER_WAIT_MS, error);
        }
    }
    /* The questions that were started must end after an error, too. */
    waited = traffic_await(&reader, questions, n, rv == LBSTATE_OK ? error : &later);
    rv = rv != LBSTATE_OK ? rv : waited;
    for (size_t i = 0; i < n; i++) {
        if (rv == LBSTATE_OK && indexes[i] < next &&
            !take_answer(probes, &inventory->entries[indexes[i]], &questions[i], age_max_ms)) {
            next = indexes[i];
        }
        traffic_question_close(&questions[i]);
    }
    probes->n_passed = rv == LBSTATE_OK ? next : probes->n_passed;
    return rv;
}

int host_probes_advance(struct host_probes *probes, const struct inventory *inventory,
                        struct lbstate_error *error)
{
    int rv = LBSTATE_OK;

    probes->obstacle[0] = '\0';
    while (rv == LBSTATE_OK && probes->obstacle[0] == '\0' &&
           probes->n_passed < inventory->n_entries) {
        rv = ask_next(probes, inventory, error);
    }
    return rv;
}
