/* host_readings.h - reads the firewall, the traces and conntrack's counters about once a second, in
 * libuv's thread pool. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_HOST_READINGS_H
#define LBSTATE_TRAFFIC_HOST_READINGS_H

#include "traffic/dataplane/firewall/firewall.h"
#include "traffic/dataplane/host/own_forwarding.h"

#include <uv.h>

/* A sample of the conntrack table. The counters wrap. */
struct tracking_sample {
    long n_flows;
    long max_flows;
    uint32_t n_dropped; /* New flows that found no room. */
    uint32_t n_evicted; /* Unanswered flows that were evicted to make room. */
};

/* True if the table is at least 95 % full. Only then are SAMPLE's two counters filled. */
static inline bool tracking_sample_is_near(const struct tracking_sample *sample)
{
    return sample->max_flows > 0 && sample->n_flows * 100 >= sample->max_flows * 95;
}

struct host_reading {
    bool has_new_firewall;
    struct buffer traces; /* From trace_read(). */
    struct tracking_sample tracking;
    struct unforwarded unforwarded;
};

struct host_readings_owner {
    void *data;
    const struct own_forwarding_terms *forwarding; /* Borrowed. */
    bool (*wants_traces)(void *data);
    /* Gets each successful READING, which is valid during the call. Failed readings are logged. */
    void (*take)(void *data, const struct host_reading *reading);
};

/* Read-only for the owner, except INSISTS. Times are monotonic. */
struct host_readings {
    struct firewall firewall;
    bool has_early_filter;   /* firewall_filters_early() of FIREWALL. */
    uint64_t firewall_epoch; /* Grows with each change of FIREWALL; 0 until the first reading. */
    uint64_t changed_us;     /* When the firewall last changed. */
    uint64_t started_us;     /* When the last reading started. It may still run. */
    uint64_t taken_us;       /* When the last successful reading started. */
    bool insists; /* Read the iptables-legacy table `filter`, though that creates it if missing. */
};

/* Starts the periodic readings, the first one at once. OWNER is copied. */
struct host_readings *host_readings_open(uv_loop_t *loop, const struct host_readings_owner *owner);

/* No callback follows. The loop must run afterwards, to free the memory. */
void host_readings_close(struct host_readings *readings);

/* Starts the next reading now, unless that would exceed the CPU budget. */
void host_readings_hurry(struct host_readings *readings);

#endif
