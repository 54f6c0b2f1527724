/* lbctl host enable --wait: follows the watch until the checks have found the targets of a host
 * working, and asks the holders whether that result is new. */
#include "base/clock.h"
#include "ctl/commands/hosts/host.h"
#include "ctl/commands/hosts/host_probes.h"
#include "ctl/commands/traffic/stored_health.h"
#include "ctl/io/format.h"

#define TEXT_SIZE    96
#define ASK_PAUSE_US 500000

struct readiness {
    bool has_active;
    size_t n_awaited; /* Targets that are offline or unknown. */
};

static struct readiness judge(const struct inventory *inventory, const struct in6_addr *host)
{
    struct readiness readiness = {0};

    for (size_t i = 0; i < inventory->n_entries; i++) {
        const struct inventory_entry *entry = &inventory->entries[i];

        for (size_t j = 0; entry->lb != NULL && j < entry->lb->n_backends; j++) {
            const struct lbstate_backend *backend = &entry->lb->backends[j];

            if (backend->state == LBSTATE_BACKEND_STATE_ACTIVE && host_has_backend(host, backend)) {
                readiness.has_active = true;
                readiness.n_awaited += stored_health_count_awaited(entry, backend);
            }
        }
    }
    return readiness;
}

static const char *describe(size_t n_awaited, char out[TEXT_SIZE])
{
    snprintf(out, TEXT_SIZE, "%zu of the host's targets %s still offline or unknown", n_awaited,
             n_awaited == 1 ? "is" : "are");
    return out;
}

void host_warn_of_offline(const struct inventory *inventory, const struct in6_addr *host)
{
    const size_t n_awaited = judge(inventory, host).n_awaited;
    char text[TEXT_SIZE];

    if (n_awaited > 0 && inventory->ctl->arguments->values[OPTION_QUIET] == NULL) {
        fprintf(inventory->ctl->err, "Warning: %s. To wait for the checks, add --wait\n",
                describe(n_awaited, text));
    }
}

static int time_out(const struct inventory *inventory, size_t n_awaited,
                    const struct host_probes *probes, struct lbstate_error *error)
{
    const unsigned given_ms = inventory->ctl->arguments->timeout_ms;
    const unsigned seconds = (given_ms != 0 ? given_ms : LBSTATE_TIMEOUT_DEFAULT_MS) / 1000;
    const char *advice = inventory->disconnection.code != LBSTATE_OK
                             ? inventory->disconnection.message
                             : "The backends stay enabled; see `lbctl status`";
    char text[TEXT_SIZE];

    if (n_awaited == 0 && probes->obstacle[0] != '\0') {
        return client_fail(error, LBSTATE_TIMEOUT, "Not ready after %u s. %s. %.500s", seconds,
                           probes->obstacle, advice);
    }
    return client_fail(error, LBSTATE_TIMEOUT, "After %u s, %s. %.800s", seconds,
                       describe(n_awaited, text), advice);
}

static int follow(struct inventory *inventory, struct host_probes *probes,
                  struct lbstate_error *error)
{
    const uint64_t deadline_us = arguments_deadline_us(inventory->ctl->arguments);
    uint64_t ask_due_us = 0;
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK) {
        const size_t n_awaited = judge(inventory, probes->host).n_awaited;

        if (n_awaited == 0 && inventory->disconnection.code == LBSTATE_OK &&
            clock_monotonic_us() >= ask_due_us) {
            rv = host_probes_advance(probes, inventory, error);
            if (rv != LBSTATE_OK || probes->obstacle[0] == '\0') {
                return rv;
            }
            ask_due_us = clock_monotonic_us() + ASK_PAUSE_US;
        }
        rv = clock_monotonic_us() < deadline_us ? inventory_follow(inventory, deadline_us, error)
                                                : time_out(inventory, n_awaited, probes, error);
    }
    return rv;
}

int host_await_online(struct inventory *inventory, const struct in6_addr *host, uint64_t since_us,
                      struct lbstate_error *error)
{
    struct host_probes probes = {.host = host, .since_us = since_us};
    struct ctl *ctl = inventory->ctl;
    const int rv = follow(inventory, &probes, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    return judge(inventory, host).has_active
               ? format_done(ctl, "Host ", ctl->arguments->words[0], " has no offline target",
                             error)
               : client_fail(error, LBSTATE_REFUSED,
                             "No backend of the host is active. To enable all, run `lbctl host "
                             "enable --all`");
}
