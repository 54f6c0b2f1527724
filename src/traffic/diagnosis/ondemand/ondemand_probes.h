/* ondemand_probes.h - lists the probes of one `lbctl lb check`, with their results. No I/O. */
#ifndef LBSTATE_TRAFFIC_ONDEMAND_PROBES_H
#define LBSTATE_TRAFFIC_ONDEMAND_PROBES_H

#include "traffic/model/catalog/catalog.h"
#include "traffic/model/plan/plan.h"
#include "traffic/probes/prober.h"

#define ONDEMAND_PROBES_MAX 256

/* One probe of a target, or of the service behind a floating address. */
struct ondemand_probe {
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    bool is_probed; /* False: the target is drained or disabled, and is only listed. */

    /* These describe a target, and stay zero for a floating address. */
    size_t backend;
    char name[64]; /* The backend's name, truncated; "" in a forward. */
    enum target_state state;
    bool is_offline;
    bool is_diverted;
    bool is_backup;
    bool is_waiting; /* The target gets no clients now: it is a backup, or another is chosen. */
    bool is_single;  /* Its port has the balancing method `single`. */
    bool is_checked;
    bool is_default; /* A default target gets all ports, so PORT is only an example. */
    /* The health check, or NULL to test only that the port is open. It may be freed once the probe
     * has started, so KEYS_PORT to HAS_PAYLOAD are copies of its settings. */
    const struct service_check *check;
    uint16_t keys_port; /* The listen port that has its own settings for CHECK; 0: none has. */
    bool is_elsewhere;
    bool asks_role;
    bool has_payload; /* The check has healthcheck.send. */

    enum probe_outcome outcome;
    char reason[PROBE_REASON_SIZE];
    enum probe_cause cause; /* Why the probe has failed; REASON says that in words. */
    uint64_t duration_ms;
};

/* A zeroed struct is an empty list. */
struct ondemand_probes {
    struct ondemand_probe *all;
    size_t n;
    bool has_more; /* The list is full, and some targets have no probe. */

    /* Copied from the service, which may be freed while the probes run. */
    enum service_source source;
    bool is_direct;
    bool is_staged;        /* The probes avoid the listen address (health_set_staged()). */
    size_t n_closed_ports; /* Listen ports without a usable target. */
    struct service_port closed_port; /* The first of these closed ports, without its targets. */
    bool lacks_role; /* A target of CLOSED_PORT is offline for its role, such as a replica's. */
};

void ondemand_probes_close(struct ondemand_probes *probes);

/* Lists a probe for each target of PLAN, at the first port of a range. A target whose health check
 * uses another port gets two. BACKENDS are the record's, or NULL. */
void ondemand_probes_prepare_targets(struct ondemand_probes *probes, const struct plan *plan,
                                     const struct catalog_backend *backends);

/* Lists the one probe of a floating address: CHECK at the node's address OWN. */
void ondemand_probes_prepare_floating(struct ondemand_probes *probes,
                                      const struct service_check *check, const struct ip *own);

#endif
