#include "traffic/dataplane/forwarding/drain_probes.h"

#include "rules/keys/idle_timeout.h"

#include <sys/param.h>

#define LASTING_S 3600

/* The tolerance for a flow's expiry: the kernel rounds the remaining time down to seconds. */
#define EXPIRY_ERROR_MS 1500

/* The first probes follow each other after this time, which lets an answer show in the expiry. */
#define QUICK_S (2 * EXPIRY_ERROR_MS / 1000)

/* After so many unanswered probes, the next one goes to the backend. */
#define N_BEFORE_TARGET 2

struct connection {
    struct ip client;
    uint16_t client_port;
    uint16_t port;
    bool has_answered;
    bool has_asked_target;
    bool awaits_target; /* The last probe went to the backend, whose answer changes the expiry. */
    unsigned n_probes;  /* The unanswered probes in a row. */
    uint64_t expiry_ms; /* When the flow would expire, as seen at the first unanswered probe. */
    uint64_t due_ms;
};

static int compare(const void *a, const void *b)
{
    const struct connection *first = a;
    const struct connection *second = b;

    if (first->client_port != second->client_port) {
        return first->client_port - second->client_port;
    }
    return first->port != second->port ? first->port - second->port
                                       : ip_compare(&first->client, &second->client);
}

void drain_probes_close(struct drain_probes *probes)
{
    buffer_close(&probes->known);
    buffer_close(&probes->seen);
}

/* True: FLOW has a long timeout, so a client that answers may be probed again. With a short
 * timeout, the answers to repeated probes would keep the flow from ever expiring. */
static bool is_lasting(const struct service *service, const struct flow *flow)
{
    return flow->left_s > LASTING_S && (service->idle_timeout_s == 0 ||
                                        flow->left_s > idle_timeout_round(service->idle_timeout_s));
}

/* Updates CONNECTION from FLOW, and returns true if a probe is due now. Each packet
 * restarts the flow's timeout, so a changed expiry shows that the client has answered. */
static bool advance(struct connection *connection, const struct service *service,
                    const struct flow *flow, uint64_t now_ms)
{
    const uint64_t expiry_ms = now_ms + (uint64_t)flow->left_s * 1000;

    if (connection->n_probes > 0 && !connection->awaits_target &&
        (flow->is_offloaded || expiry_ms > connection->expiry_ms + EXPIRY_ERROR_MS ||
         connection->expiry_ms > expiry_ms + EXPIRY_ERROR_MS)) {
        connection->n_probes = 0;
        connection->has_answered = true;
    }
    if (now_ms < connection->due_ms ||
        (connection->has_answered && connection->n_probes == 0 && !is_lasting(service, flow))) {
        return false;
    }
    if (connection->n_probes == 0 || connection->awaits_target) {
        connection->expiry_ms = expiry_ms;
    }
    connection->awaits_target =
        connection->n_probes++ == N_BEFORE_TARGET && !connection->has_asked_target;
    connection->has_asked_target |= connection->awaits_target;
    return true;
}

bool drain_probes_visit(struct drain_probes *probes, const struct service *service,
                        const struct flow *flow, uint64_t now_ms, uint32_t period_s,
                        struct buffer out[N_RESET_ENDS])
{
    struct connection connection = {
        .client = flow->client, .client_port = flow->client_port, .port = flow->port};
    const struct connection *known;

    if (!nat_drains_flow(service, flow)) {
        return false;
    }
    known = buffer_search(&probes->known, &connection, sizeof connection, compare);
    if (known != NULL) {
        connection = *known;
    }
    if (advance(&connection, service, flow, now_ms)) {
        const bool is_quick = !connection.has_answered && !connection.has_asked_target;

        buffer_append(&out[connection.awaits_target ? RESET_PROBE_TARGET : RESET_PROBE], flow,
                      sizeof *flow);
        connection.due_ms =
            now_ms + UINT64_C(1000) * (is_quick ? MIN(period_s, QUICK_S) : period_s);
    }
    buffer_append(&probes->seen, &connection, sizeof connection);
    /* Compare with >, as N_PROBES includes the latest probe, which may still get an answer. */
    return connection.n_probes > DRAIN_PROBES_UNANSWERED;
}

void drain_probes_finish(struct drain_probes *probes, bool is_complete)
{
    if (!is_complete || buffer_failed(&probes->seen)) {
        buffer_close(&probes->seen);
        return;
    }
    buffer_close(&probes->known);
    probes->known = probes->seen;
    buffer_init(&probes->seen);
    buffer_sort(&probes->known, sizeof(struct connection), compare);
}
