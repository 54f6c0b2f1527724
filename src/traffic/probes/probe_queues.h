/* probe_queues.h - which of the waiting probes may start. No I/O.
 *
 * Each tenant (tenants/usage_counts.h) has queues of its own, with a quota of the node's places and of its pace. All
 * other checks count as the tenant 0, which has only the node's limits. The queues take turns. A TENANT that
 * is passed to a function must have joined, unless its comment says otherwise. */
#ifndef LBSTATE_TRAFFIC_PROBE_QUEUES_H
#define LBSTATE_TRAFFIC_PROBE_QUEUES_H

#include "base/queue.h"
#include "rules/ip.h"
#include "rules/keys/check.h"
#include "traffic/tenants/usage_counts.h"

#define PROBE_QUEUES_TENANT_PER_S 2000 /* Probes that one tenant starts. */
#define PROBE_QUEUES_HEAVY        5    /* A heavy probe counts as so many of those. */

/* A tenant is behind when one of its queues hasn't been empty for so long. */
#define PROBE_QUEUES_BEHIND_MS 5000

/* The quick and the slow queue have half of the connections each, so targets that never answer
 * can't hold up the others. Quick probes with TLS have a short queue of their own: if its thread
 * can't keep up, they wait here without a connection, and other probes pass them. */
enum queue_kind { QUEUE_QUICK, QUEUE_SLOW, QUEUE_TLS, QUEUE_UDP, QUEUES };

/* All members are private. */
struct probe_queues {
    struct hash_table quotas;
    struct queue busy; /* The queues that may have a waiting probe. */
    size_t n_running[QUEUES];
    size_t limits[QUEUES];
};

/* N_CONNECTIONS is the most that the quick and the slow probes have together. */
void probe_queues_init(struct probe_queues *queues, size_t n_connections);

/* All must have left. */
void probe_queues_close(struct probe_queues *queues);

/* A check with SETTINGS begins or ends, for their tenant. The last one leaves after its probes have.
 * Without memory the process ends (base/xalloc.h). */
void probe_queues_join(struct probe_queues *queues, const struct check_settings *settings);
void probe_queues_leave(struct probe_queues *queues, const struct check_settings *settings);

/* Returns the interval of SETTINGS, or a longer one if that is the default and their tenant has many
 * targets. That needn't have joined. */
uint32_t probe_queues_interval_ms(const struct probe_queues *queues,
                                  const struct check_settings *settings);

/* A probe of TENANT begins or ceases to have the listen address SOURCE. */
void probe_queues_add_source(struct probe_queues *queues, uint64_t tenant, const struct ip *source);
void probe_queues_remove_source(struct probe_queues *queues, uint64_t tenant,
                                const struct ip *source);

/* TENANT needn't have joined. */
size_t probe_queues_count_sources(const struct probe_queues *queues, uint64_t tenant);

/* LINK waits until probe_queues_pop() returns it, or until queue_remove(). */
void probe_queues_push(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind,
                       struct queue *link, uint64_t now_ms);

/* Returns a probe that may start, or NULL. *RET_IS_PACED: none may, but one only waits for time to pass. */
struct queue *probe_queues_pop(struct probe_queues *queues, uint64_t now_ms, bool *ret_is_paced);

/* Counts the start of a probe against the pace of TENANT. */
void probe_queues_charge(struct probe_queues *queues, uint64_t tenant, bool is_heavy,
                         uint64_t now_ms);

/* True: a further probe may run. */
bool probe_queues_have_room(const struct probe_queues *queues, uint64_t tenant,
                            enum queue_kind kind);

/* True: a probe of TENANT waits in that queue. */
bool probe_queues_have_waiting(const struct probe_queues *queues, uint64_t tenant,
                               enum queue_kind kind);

/* These take a place, for which there is room, and give it back. True: a probe may wait for it. */
void probe_queues_occupy(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind);
bool probe_queues_vacate(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind);

/* Adds the tenants that are behind to OUT, without the tenant 0. */
void probe_queues_find_behind(const struct probe_queues *queues, uint64_t now_ms,
                              struct usage_counts *out);

#endif
