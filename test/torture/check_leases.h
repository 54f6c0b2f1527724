/* check_leases.h - judges what became of backends with a lease. README.md has the rules.
 *
 * A client knows only when it sent a request, and when it had the answer. Each rule takes the moments in
 * between that are best for the cluster, so no stall of the machine breaks one. */
#ifndef LBSTATE_TEST_TORTURE_CHECK_LEASES_H
#define LBSTATE_TEST_TORTURE_CHECK_LEASES_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define LEASE_BALANCERS_MAX 2
#define LEASE_BACKENDS_MAX  8 /* Of all load balancers; each has its own number. */

enum lease_event_type {
    LEASE_CREATED,    /* A PUT that got 201. */
    LEASE_RENEWED,    /* A PUT that got 200. */
    LEASE_UNANSWERED, /* A PUT that may have been applied. */
    LEASE_LOOK,       /* A linearizable read of the load balancer. */
    LEASE_ERA,        /* An era ends with an election, a start, a silent node or a full disk. */
};

struct lease_event {
    enum lease_event_type type;
    int64_t sent_us;
    int64_t returned_us;
    unsigned balancer; /* Of a PUT and a look. */
    unsigned backend;  /* Of a PUT. */
    unsigned present;  /* Of a look: a bit for each backend. */
    int64_t number;    /* The revision of a look's record, or that of the era. */
};

struct lease_history {
    int64_t ttl_us;
    struct lease_event *events; /* In the order of returned_us. */
    size_t n_events;
};

/* Sums over all histories. */
struct lease_report {
    size_t n_renewals; /* Acknowledged. */
    size_t n_removals;
    size_t n_outlasted; /* Renewals that found their backend, over a ttl after the one before. */
    size_t n_violations;
};

/* Adds to REPORT, and prints the first violations to FILE. True: all rules hold. */
bool check_leases(const struct lease_history *history, struct lease_report *report, FILE *file);

#endif
