/* services.h - services that register themselves as backends with a lease, and the observers of their load
 * balancers. Each is a thread that notes its requests for check_leases.h. */
#ifndef LBSTATE_TEST_TORTURE_SERVICES_H
#define LBSTATE_TEST_TORTURE_SERVICES_H

#include "test/torture/check_leases.h"
#include "test/torture/client.h"

#define SERVICES_THREADS_MAX (LEASE_BACKENDS_MAX + LEASE_BALANCERS_MAX + 1)

struct services_thread {
    struct services *services;
    pthread_t thread;
    unsigned number; /* Of its backend, or of its load balancer. */
    unsigned node;   /* That it asks next. */
};

struct services {
    struct lease_history history; /* Since the last start. Read it only while they are stopped. */

    /* Private. */
    struct client_plan *plan;
    unsigned ttl_s;
    int64_t start_us;
    atomic_bool finished;
    pthread_mutex_t noting;
    size_t capacity;
    struct services_thread threads[SERVICES_THREADS_MAX];
    unsigned n_threads;
};

/* With a TTL_S of 0 there are no services, and the history stays empty. */
void services_init(struct services *services, struct client_plan *plan, unsigned ttl_s);
void services_close(struct services *services);

/* Makes the load balancers anew, and starts the threads. To be called after client_prepare(), which makes
 * the uplink. -1: that failed, which is printed. Call services_stop() in any case. */
int services_start(struct services *services);
void services_stop(struct services *services);

/* Writes the history to the file `leases` of the cluster's folder, one event a line. -1: that failed,
 * which is printed. */
int services_write_history(const struct services *services);

#endif
