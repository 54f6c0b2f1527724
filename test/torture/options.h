/* options.h - the command line of torture. */
#ifndef LBSTATE_TEST_TORTURE_OPTIONS_H
#define LBSTATE_TEST_TORTURE_OPTIONS_H

#include <stdint.h>

#define OPTIONS_CLIENTS_MAX 32 /* The checker decides about 64 at once on one record. */
#define OPTIONS_DISK_AUTO   UINT32_MAX

/* Exit codes of the program, beside 0 and 1. */
#define EXIT_USAGE    2
#define EXIT_CANT_RUN 3
#define EXIT_TOO_FEW  77

struct options {
    const char *dir;  /* NULL: a new one. */
    unsigned start;   /* Nodes to start; 0: the cluster runs. */
    unsigned disk_mb; /* Of each; 0: none of their own. */
    uint64_t seed;
    unsigned time_s;
    unsigned window_s;
    unsigned clients;
    unsigned keys;
    unsigned others; /* Records that nobody changes. */
    unsigned timeout_ms;
    unsigned pace_ms;
    unsigned calm_ms;
    unsigned keyed_percent;
    unsigned transaction_percent;
    unsigned watchers;
    unsigned ttl_s;        /* Of the services' leases; 0: there are none. */
    unsigned leader_kills; /* 0: faults by chance. */
    unsigned lag_entries;
    unsigned min_ops;
    const char *faults;
};

/* Ends the program if they make no sense, or ask for help. */
void options_read(int argc, char **argv, struct options *ret_options);

#endif
