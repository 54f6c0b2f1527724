/* counters.h - reads the nftables counters, and counts the open connections and the source ports of
 * each target. A reading is a request to flow_reader.h; functions and callbacks run on the loop.
 *
 * A reading dumps all flows of the node. So only one runs at a time, and waiting requests share it.
 * A slow reading is cached for later requests, which limits readings to about a tenth of a core. */
#ifndef LBSTATE_TRAFFIC_COUNTERS_H
#define LBSTATE_TRAFFIC_COUNTERS_H

#include "base/error.h"
#include "base/queue.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/nat/source_ports.h"
#include "traffic/dataplane/netlink/element.h"

struct count {
    struct element key; /* An element of an nftables set that has counters. */
    uint64_t n_total;   /* Connections since the element was added. */
    /* Open connections of a target. A UDP flow is open until it expires. */
    uint64_t n_open;
};

struct counts {
    struct count *all; /* In the order of elements_sort(), each key once. */
    size_t n;
    uint64_t read_ms;             /* When the reading began, on the monotonic clock. */
    uint64_t cost_ms;             /* The CPU time of the reading. */
    const struct port_use *ports; /* The result of source_ports_finish(). */
    size_t n_ports;
};

/* Returns the count of KEY, which COUNTS owns. NULL: the kernel has no such element. */
const struct count *counts_find(const struct counts *counts, const struct element *key);

/* Adds OPEN->n_open to the count that has OPEN->key, if there is such a count. */
void counts_add_open(struct counts *counts, const struct count *open);

/* The caller owns the request, which must stay valid until DONE is called. */
struct counters_request {
    void *data;
    /* Gets either COUNTS or the message FAILURE; the other is NULL. Valid only during the call. */
    void (*done)(void *data, const struct counts *counts, const char *failure);

    struct queue link; /* Private. */
};

struct counters {
    /* Set by the owner; may be NULL. Adds the open DSR connections, which conntrack lacks. */
    void (*add_open)(void *data, struct counts *counts);
    void *data;
    bool skips_flows;       /* Set by the owner. True: read only N_TOTAL, and dump no flows. */
    bool skips_half_closed; /* Set by the owner. True: a target's FIN takes a flow off N_OPEN. */
    /* Set by the owner between readings. NULL: read everything. Otherwise read only the NAT
     * targets' counters, count only the open connections in SCOPE, and count no source ports. */
    const struct flows_scope *scope;

    /* Private. */
    struct flow_reader *reader;
    struct queue waiting; /* The requests for the next reading. */
    struct queue served;  /* The requests that the running reading will answer. */
    uint64_t kept_until_ms;
    bool is_busy;       /* A reading waits, runs, or is being answered. */
    struct error error; /* Of the last reading. */

    /* While a reading runs, the worker thread owns the members below. */
    struct flow_reader_request request;
    struct buffer buffer;
    struct source_ports source_ports;
    struct buffer ports;
    struct counts counts; /* Points into BUFFER and PORTS. */
};

/* Borrows READER. Its close fails the pending requests, and no request may follow. */
void counters_init(struct counters *counters, struct flow_reader *reader);

/* All requests must be done. COUNTERS may be zeroed. */
void counters_close(struct counters *counters);

/* Calls REQUEST->done once: before returning, if a cached reading serves the request. */
void counters_read(struct counters *counters, struct counters_request *request);

#endif
