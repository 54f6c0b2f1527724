/* trials.h - what an examination probes, and what came of it. No I/O. */
#ifndef LBSTATE_TRAFFIC_TRIALS_H
#define LBSTATE_TRAFFIC_TRIALS_H

#include "traffic/checks/prober.h"
#include "traffic/decisions/catalog.h"

#define TRIALS_MAX 256 /* Also the most attempts of all trials together. */

/* Of a visit, and the attempts for each. */
#define TRIALS_PORTS_MAX    16
#define TRIALS_ATTEMPTS_MAX (TRIALS_MAX / TRIALS_PORTS_MAX)

/* A target, or a listen port. */
struct trial {
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    unsigned n_attempts; /* 0: it gets no connections, and isn't probed. */

    /* Only for a target. */
    size_t backend;
    char name[64]; /* Of its backend, truncated; "" in a forward. */
    enum target_state state;
    bool is_offline;
    bool is_backup;
    bool is_waiting; /* It is a backup, and each of its ports has another usable target. */
    bool is_checked;
    bool is_default; /* It gets all ports, so PORT is only an example. */
    /* NULL: the port alone is probed. It is the service's, so it is valid only at the start. */
    const struct service_check *check;
    uint16_t keys_port; /* These two are copies of its LISTEN_PORT and IS_ELSEWHERE. */
    bool is_elsewhere;
    bool has_payload; /* It has healthcheck.send. */

    unsigned n_outcomes[PROBE_NO_WAY_BACK + 1];
    char reason[PROBE_REASON_SIZE]; /* Of the last attempt that had one. */
    uint64_t duration_ms;           /* Of the last attempt. */
};

/* Zeroed: nothing was prepared. */
struct trials {
    struct trial *all;
    size_t n;
    bool has_more;    /* Some targets or ports have no trial. */
    struct ip denied; /* For a visit: this node's address, if the service doesn't allow it. */

    /* Of the service. */
    enum service_source source;
    bool is_direct;
    size_t n_closed_ports;           /* Those without a usable target, */
    struct service_port closed_port; /* and the first of them, without its targets. */
};

void trials_close(struct trials *trials);

/* Prepares a trial for each target of each backend; of a range of ports, for the first. A check of
 * another port has a further one. BACKENDS are
 * those of the record, or NULL. ERROR_NO_MEMORY. */
MUST_CHECK int trials_prepare_targets(struct trials *trials, const struct service *service,
                                      const struct catalog_backend *backends, struct error *error);

/* Prepares a trial for each listen port that has a usable target. TCP gets enough attempts to meet
 * most targets. ERROR_NO_MEMORY. */
MUST_CHECK int trials_prepare_visit(struct trials *trials, const struct service *service,
                                    struct error *error);

/* Prepares the check of a floating address: a trial of OWN, which IS_CHECKED, and one of VISITED. Either
 * may be NULL. ERROR_NO_MEMORY. */
MUST_CHECK int trials_prepare_floating(struct trials *trials, const struct service_check *check,
                                       const struct ip *own, const struct ip *visited,
                                       struct error *error);

void trial_note(struct trial *trial, enum probe_outcome outcome, const char *reason,
                uint64_t duration_ms);

/* True: an attempt of a visit was answered at the listen address. */
bool trials_have_answer(const struct trials *trials);

#endif
