/* trace.h - how far the new connections of held and floating addresses get in this host.
 *
 * Rules of the nftables table note each stage in a set whose elements expire. So only ports with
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

#define TRACE_LABEL "126"

/* A kernel refuses these statements if it lacks what HAS_LABELS needs. The mask stops the label's event. That
 * would come while data is unacknowledged, so conntrackd's copy of the flow would last only 300 s. The mask also
 * lacks helper, mark and secmark, because nft 1.0.6 couldn't load its own listing of those. */
#define TRACE_SET_LABEL                                                                            \
    "ct event set new,related,destroy,reply,assured,protoinfo,seqadj"                              \
    " ct label set " TRACE_LABEL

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

/* Appends the sets and chains, for the body of the table. The rules that look at a client jump to the
 * chains trace_admitted_ip and trace_denied_ip, or those for ip6. Without HAS_FLOATING they trace
 * no address of SET_FLOATING. Without HAS_LABELS each TCP segment costs one or two lookups. */
void trace_write_rules(struct buffer *text, bool has_floating, bool has_labels);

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
