/* trace.h - reads how far the new connections of held and floating addresses get in this host.
 *
 * The rules of trace.nft note each stage in a set whose elements expire, so only ports with recent
 * clients cost time to read. A segment of a load balancer's established connection leaves each
 * trace chain at its first rule, unless transfers.h follows the connection. A flow to a target that
 * has just answered (waiting_targets.h) is traced only at its arrival. */
#ifndef LBSTATE_TRAFFIC_TRACE_H
#define LBSTATE_TRAFFIC_TRACE_H

#include "base/buffer.h"
#include "base/error.h"
#include "traffic/model/judge/outcome.h"

/* The timeout of the elements in the kernel's sets of trace.nft. */
#define TRACE_MEMORY_MS 8000

#define TRACE_SET_SIZE 65536

enum trace_stage {
    TRACE_ARRIVED,   /* A flow's first packet came from a host to which this node has a route. */
    TRACE_ASTRAY,    /* A first packet came in on another interface than the route back takes. */
    TRACE_UNROUTED,  /* A first packet came from a host to which this node has no route. */
    TRACE_ADMITTED,  /* The service has allowed subnets, and a first packet came from one. */
    TRACE_DENIED,    /* A first packet came from outside the allowed subnets. */
    TRACE_PASSED,    /* A first packet has passed the filters, on its way to the target. */
    TRACE_ANSWERED,  /* The answer of a target on another host has arrived. */
    TRACE_DELIVERED, /* An answer has left for the client. */
    TRACE_REFUSED,   /* A reset or an ICMP error has left for the client. */
    TRACE_STAGES
};

struct trace {
    struct ip address;
    /* The target's address. It is zero before TRACE_PASSED, and for a floating address. It is also
     * zero for TCP if the probes would find a failing target anyway (service_trusts_checks()). */
    struct ip target;
    uint16_t port;
    uint8_t protocol;
    uint8_t stage;
};

/* STAGES has a bit for each enum trace_stage that some connections have reached. */
static inline bool trace_has(unsigned stages, enum trace_stage stage)
{
    return (stages & 1U << stage) != 0;
}

/* Returns the best outcome at the backends of the connections that have reached STAGES:
 * OUTCOME_CONNECTED, also for a UDP answer, OUTCOME_REFUSED, OUTCOME_NOT_ACCEPTED or
 * OUTCOME_NO_DATAGRAM. OUTCOME_UNCLEAR: this host has lost the requests or the answers.
 * OUTCOME_OPEN: no admitted client with a route back has come, and the others may be forged. */
enum outcome_kind trace_get_outcome(uint8_t protocol, unsigned stages);

/* True if traffic.allow has refused all clients that have reached STAGES. */
static inline bool trace_are_all_denied(unsigned stages)
{
    return trace_has(stages, TRACE_DENIED) && !trace_has(stages, TRACE_ADMITTED) &&
           !trace_has(stages, TRACE_PASSED);
}

/* Fills the empty TRACES with a struct trace for each stage reached since SINCE_US, sorted by
 * address, protocol, port, target and stage. Skips a family if one of its sets is so full that
 * stages may be missing, as during a port scan. Blocks. Returns errors of nfnetlink.h. */
MUST_CHECK int trace_read(uint64_t since_us, struct buffer *traces, struct error *error);

struct mnl_socket;

/* Calls VISIT for up to 256 IPv4 clients that arrived within 10 s on an interface, ENTRY, which no
 * route back to them uses. Doesn't block. Returns errors of nfnetlink.h. */
MUST_CHECK int trace_read_asymmetric(struct mnl_socket *socket,
                                     void (*visit)(void *data, const char *entry,
                                                   const struct ip *client),
                                     void *data, struct error *error);

#endif
