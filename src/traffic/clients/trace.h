/* trace.h - how far the new connections of held and floating addresses get in this host.
 *
 * The rules of trace.nft note each stage in a set whose elements expire. So only ports with
 * recent clients cost anything to read. A segment of a load balancer's open connection leaves each
 * of the chains at its first rule, unless transfers.h follows it. A flow to a proven target
 * (waiting_targets.h) is traced only at its arrival. */
#ifndef LBSTATE_TRAFFIC_TRACE_H
#define LBSTATE_TRAFFIC_TRACE_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

/* For so long a stage is remembered. */
#define TRACE_MEMORY_MS 8000

#define TRACE_SET_SIZE 65536

enum trace_stage {
    TRACE_ARRIVED,   /* A first packet, from another host to which this one has a route. */
    TRACE_ASTRAY,    /* The same, if that route leads through another interface. */
    TRACE_UNROUTED,  /* A first packet from a host to which this one has no route. */
    TRACE_ADMITTED,  /* Only with allowed subnets: a first packet from one of them, */
    TRACE_DENIED,    /* or from elsewhere. */
    TRACE_PASSED,    /* A first packet has passed the filters, on its way to the target. */
    TRACE_ANSWERED,  /* The answer of a target on another host has arrived. */
    TRACE_DELIVERED, /* An answer has left for the client. */
    TRACE_REFUSED,   /* A reset or an ICMP error has. */
    TRACE_STAGES
};

struct trace {
    struct ip address;
    struct ip
        target; /* Zero before TRACE_PASSED, if it floats, and for TCP if service_trusts_checks(). */
    uint16_t port;
    uint8_t protocol;
    uint8_t stage;
};

/* Appends a struct trace to TRACES for each stage that was reached since SINCE_US. It appends none
 * if a set is so full that stages may be missing, as during a scan of all ports. Blocks, and has the
 * errors of nfnetlink.h. */
MUST_CHECK int trace_read(uint64_t since_us, struct buffer *traces, struct error *error);

struct mnl_socket;

/* Calls VISIT for up to 256 IPv4 clients that have arrived on the interface ENTRY within 10 s, while
 * no route to them took ENTRY. This doesn't block, and has the errors of nfnetlink.h. */
MUST_CHECK int trace_read_asymmetric(struct mnl_socket *socket,
                                     void (*visit)(void *data, const char *entry,
                                                   const struct ip *client),
                                     void *data, struct error *error);

#endif
