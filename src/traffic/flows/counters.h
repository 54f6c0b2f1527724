/* counters.h - reads the counters of the nftables table, and counts the open connections and the source
 * ports of each target. The reading runs in libuv's thread pool; all functions and callbacks run on the loop.
 *
 * A reading passes over all flows of the node. So one runs at a time, requests share it, and a slow
 * one also serves later requests: slow readings take about a tenth of a CPU. */
#ifndef LBSTATE_TRAFFIC_COUNTERS_H
#define LBSTATE_TRAFFIC_COUNTERS_H

#include "base/error.h"
#include "base/queue.h"
#include "traffic/flows/flows.h"
#include "traffic/kernel/element.h"
#include "traffic/sources/source_ports.h"

#include <uv.h>

struct count {
    struct element key; /* Of a set that has counters. */
    uint64_t n_total;   /* Connections since the kernel got the element. */
    uint64_t n_open;    /* Only for targets. A UDP flow is open until it expires. */
};

struct counts {
    struct count *all; /* In the order of elements_sort(), each key once. */
    size_t n;
    uint64_t read_ms;             /* When the reading began, on the monotonic clock. */
    uint64_t cost_ms;             /* Its CPU time. */
    const struct port_use *ports; /* As source_ports_finish() gives them. */
    size_t n_ports;
};

/* NULL: the kernel has no such element. */
const struct count *counts_find(const struct counts *counts, const struct element *key);

/* Adds N_OPEN of OPEN to the count with its key, if there is one. */
void counts_add_open(struct counts *counts, const struct count *open);

/* Embedded in its owner. */
struct counters_request {
    void *data;
    /* Exactly one of COUNTS and FAILURE isn't NULL. Both are valid during the call. */
    void (*done)(void *data, const struct counts *counts, const char *failure);

    struct queue link; /* Private. */
};

struct counters {
    /* Set by the owner; may be NULL. It adds the connections that aren't tracked to each reading. */
    void (*add_open)(void *data, struct counts *counts);
    void *data;
    bool skips_flows; /* Set by the owner. The readings have only the totals. */
    bool
        skips_half_closed; /* Set by the owner. A connection that its target has closed isn't open. */
    /* Set by the owner; may be NULL. The readings have only the targets of NAT, the open connections in this
     * scope, and no source ports. It must not change during a reading. */
    const struct flows_scope *scope;

    /* Private. */
    uv_loop_t *loop;
    struct queue waiting; /* For the next reading. */
    struct queue served;  /* By the running one. */
    uint64_t kept_until_ms;
    bool has_failed;
    bool is_running;

    /* While a reading runs, its thread owns these. */
    uv_work_t work;
    struct buffer buffer;
    struct source_ports source_ports;
    struct buffer ports;
    struct counts counts; /* In BUFFER and PORTS. */
    struct error error;
};

void counters_init(struct counters *counters, uv_loop_t *loop);

/* No request may be left. A request keeps the loop running. */
void counters_close(struct counters *counters);

/* Calls DONE once, maybe before it returns. */
void counters_read(struct counters *counters, struct counters_request *request);

#endif
