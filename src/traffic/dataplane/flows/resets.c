#include "traffic/dataplane/flows/resets.h"

#include "base/log.h"
#include "traffic/dataplane/flows/flow_batch.h"
#include "traffic/net/socket_marks.h"
#include "traffic/net/tcp_segment.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#define SYN_ACK (TH_SYN | TH_ACK)

#define CLIENT_FLOW_S 10

static void provoke(int fd, struct probe_target from, struct probe_target to, uint8_t flags)
{
    const struct probe_target host = {.address = to.address};
    const union socket_address address = probe_target_to_socket(&host);
    const struct tcp_segment segment = {.from = from,
                                        .to = to,
                                        .acknowledged = flags == SYN_ACK ? RESETS_ACKNOWLEDGED : 0,
                                        .flags = flags,
                                        .is_stray = true};
    uint8_t packet[TCP_SEGMENT_SIZE_MAX];

    (void)sendto(fd, packet, tcp_segment_write(&segment, packet), MSG_DONTWAIT, &address.any,
                 sizeof address);
}

/* Returns -1 after an error. */
static int open_socket(int family, struct error *error)
{
    const uint32_t priority = RULESET_RESET;
    const int fd = socket(family == 4 ? AF_INET : AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);

    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority) != 0) {
        error_errno(error, ERROR_IO, errno, "Can't open a socket for resets");
        if (fd >= 0) {
            close(fd);
        }
        return -1;
    }
    /* Enlarge the send buffer, because packets stay in it while they wait for ARP. */
    (void)probe_socket_enlarge(fd);
    return fd;
}

static int provoke_family(int family, const struct flow *flows, size_t n_flows,
                          enum reset_ends ends, struct error *error)
{
    int fd = -1;

    for (size_t i = 0; i < n_flows; i++) {
        const struct flow *flow = &flows[i];
        const struct probe_target client = {flow->client, flow->client_port};
        const struct probe_target listen = {flow->address, flow->port};
        const struct probe_target source = {flow->source, flow->source_port};
        const struct probe_target target = {flow->target, flow->target_port};

        if (flow->address.family != family) {
            continue;
        }
        fd = fd < 0 ? open_socket(family, error) : fd;
        if (fd < 0) {
            return (int)error->code;
        }
        if (ends == RESET_PROBE || ends == RESET_CLIENT || ends == RESET_BOTH) {
            provoke(fd, listen, client, SYN_ACK);
        }
        if (ends == RESET_PROBE_TARGET) {
            provoke(fd, client, listen, TH_SYN);
        }
        if (flow->is_translated && (ends == RESET_BOTH || ends == RESET_SILENT_TARGET)) {
            provoke(fd, source, target, TH_SYN);
        }
        if (flow->is_translated && (ends == RESET_BOTH || ends == RESET_TARGET_WITHOUT_SYN)) {
            provoke(fd, source, target, SYN_ACK);
        }
    }
    if (fd >= 0) {
        close(fd);
    }
    return ERROR_NONE;
}

static int provoke_all(const struct flow *flows, size_t n_flows, enum reset_ends ends,
                       struct error *error)
{
    int rv = provoke_family(4, flows, n_flows, ends, error);

    return rv != ERROR_NONE ? rv : provoke_family(6, flows, n_flows, ends, error);
}

/* Carries out ACTION for each of FLOWS. The caller frees *RET_OPERATIONS, also after an error. */
static int run_batch(const struct flow *flows, size_t n_flows, enum flow_action action,
                     struct flow_operation **ret_operations, struct error *error)
{
    struct flow_operation *operations = calloc(n_flows, sizeof *operations);
    struct mnl_socket *socket = NULL;
    int rv;

    *ret_operations = operations;
    if (operations == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n_flows; i++) {
        operations[i].action = (uint8_t)action;
        operations[i].flow = action == FLOW_LOOK_UP ? flow_batch_get_reply(&flows[i]) : flows[i];
        operations[i].flow.left_s = CLIENT_FLOW_S;
    }
    rv = nfnetlink_open(&socket, error);
    rv = rv != ERROR_NONE ? rv : flow_batch_run(socket, operations, n_flows, error);
    nfnetlink_close(socket);
    return rv;
}

/* The flow of an unanswered SYN also keeps its ports from a new connection. */
static int provoke_silent_targets(const struct flow *flows, size_t n_flows, struct error *error)
{
    struct flow_operation *lookups;
    struct buffer silent = {0};
    int rv = run_batch(flows, n_flows, FLOW_LOOK_UP, &lookups, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_flows; i++) {
        if (lookups[i].result == FLOW_DONE && lookups[i].flow.is_provoked &&
            lookups[i].flow.is_unanswered) {
            buffer_append(&silent, &flows[i], sizeof *flows);
        }
    }
    if (rv == ERROR_NONE) {
        rv = buffer_failed(&silent)
                 ? error_no_memory(error)
                 : provoke_all((const void *)silent.data, silent.size / sizeof *flows,
                               RESET_SILENT_TARGET, error);
    }
    buffer_close(&silent);
    free(lookups);
    return rv;
}

int resets_provoke(const struct flow *flows, size_t n_flows, enum reset_ends ends,
                   struct error *error)
{
    struct flow_operation *insertions = NULL;
    int rv = ERROR_NONE;

    if (n_flows == 0) {
        return ERROR_NONE;
    }
    if (ends == RESET_SILENT_TARGET) {
        return provoke_silent_targets(flows, n_flows, error);
    }
    /* If the kernel refuses one flow, the client of a held address is usually reset anyway. */
    if (ends == RESET_CLIENT || ends == RESET_BOTH) {
        rv = run_batch(flows, n_flows, FLOW_INSERT_CLOSED, &insertions, error);
        free(insertions);
    }
    return rv != ERROR_NONE ? rv : provoke_all(flows, n_flows, ends, error);
}

void resets_flush(struct buffer *flows, enum reset_ends ends)
{
    struct error error;
    int code = buffer_failed(flows)
                   ? error_no_memory(&error)
                   : resets_provoke((const void *)flows->data, flows->size / sizeof(struct flow),
                                    ends, &error);

    if (code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't reset the connections of a backend",
                  LOG_TEXT("error", error.message));
    }
    buffer_close(flows);
}
