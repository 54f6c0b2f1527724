/* ondemand_probes.h - what an on-demand check probes, and what came of it. No I/O. */
#ifndef LBSTATE_TRAFFIC_ONDEMAND_PROBES_H
#define LBSTATE_TRAFFIC_ONDEMAND_PROBES_H

#include "traffic/catalog/catalog.h"
#include "traffic/probes/prober.h"

#define ONDEMAND_PROBES_MAX 256

/* A target, or the service behind a floating address. */
struct ondemand_probe {
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    bool is_probed; /* False: it gets no connections. */

    /* Only for a target. */
    size_t backend;
    char name[64]; /* Of its backend, truncated; "" in a forward. */
    enum target_state state;
    bool is_offline;
    bool is_backup;
    bool is_waiting; /* Each of its ports uses other targets, because it is a backup, */
    bool is_single;  /* or because the port has chosen one. */
    bool is_checked;
    bool is_default; /* It gets all ports, so PORT is only an example. */
    /* NULL: the port alone is probed. It is the service's, so it is valid only at the start. */
    const struct service_check *check;
    uint16_t keys_port; /* These two are copies of its LISTEN_PORT and IS_ELSEWHERE. */
    bool is_elsewhere;
    bool asks_role;
    bool has_payload; /* It has healthcheck.send. */

    enum probe_outcome outcome;
    char reason[PROBE_REASON_SIZE];
    enum probe_cause cause; /* Of REASON. */
    uint64_t duration_ms;
};

/* Zeroed: nothing was prepared. */
struct ondemand_probes {
    struct ondemand_probe *all;
    size_t n;
    bool has_more; /* Some targets have no probe. */

    /* Of the service. */
    enum service_source source;
    bool is_direct;
    size_t n_closed_ports;           /* Those without a usable target, */
    struct service_port closed_port; /* and the first of them, without its targets. */
    bool lacks_role;                 /* An active target of that port has another role. */
};

void ondemand_probes_close(struct ondemand_probes *probes);

/* Prepares a probe for each target of each backend; of a range of ports, for the first. A check of
 * another port has a further one. BACKENDS are
 * those of the record, or NULL. ERROR_NO_MEMORY. */
MUST_CHECK int ondemand_probes_prepare_targets(struct ondemand_probes *probes,
                                               const struct service *service,
                                               const struct catalog_backend *backends,
                                               struct error *error);

/* Prepares the check of a floating address: a probe of the address OWN. ERROR_NO_MEMORY. */
MUST_CHECK int ondemand_probes_prepare_floating(struct ondemand_probes *probes,
                                                const struct service_check *check,
                                                const struct ip *own, struct error *error);

void ondemand_probe_note(struct ondemand_probe *probe, enum probe_outcome outcome,
                         struct probe_reason reason, uint64_t duration_ms);

#endif
