/* lbctl host enable --wait: follows the watch until the checks have found the targets of a host
 * working. */
#include "base/clock.h"
#include "ctl/commands/host.h"
#include "ctl/commands/stored_health.h"
#include "ctl/io/format.h"

#define TEXT_SIZE 96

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
                    struct lbstate_error *error)
{
    const unsigned given_ms = inventory->ctl->arguments->timeout_ms;
    const unsigned seconds = (given_ms != 0 ? given_ms : LBSTATE_TIMEOUT_DEFAULT_MS) / 1000;
    char text[TEXT_SIZE];

    return client_fail(error, LBSTATE_TIMEOUT, "After %u s, %s. %.800s", seconds,
                       describe(n_awaited, text),
                       inventory->disconnection.code != LBSTATE_OK
                           ? inventory->disconnection.message
                           : "The backends stay enabled; see `lbctl status`");
}

int host_await_online(struct inventory *inventory, const struct in6_addr *host,
                      struct lbstate_error *error)
{
    struct ctl *ctl = inventory->ctl;
    const uint64_t deadline_us = arguments_deadline_us(ctl->arguments);
    struct readiness readiness = judge(inventory, host);

    while (readiness.n_awaited > 0) {
        const int rv = clock_monotonic_us() < deadline_us
                           ? inventory_follow(inventory, deadline_us, error)
                           : time_out(inventory, readiness.n_awaited, error);

        if (rv != LBSTATE_OK) {
            return rv;
        }
        readiness = judge(inventory, host);
    }
    return readiness.has_active
               ? format_done(ctl, "Host ", ctl->arguments->words[0], " has no offline target",
                             error)
               : client_fail(error, LBSTATE_REFUSED,
                             "No backend of the host is active. To enable all, run `lbctl host "
                             "enable --all`");
}
