/* probe_queues.h - which of the waiting probes may start. No I/O.
 *
 * Each tenant has its own queues, and quotas for its running probes and their rate. Checks without
 * a tenant use the number 0, and have only the node's limits. The queues are served round-robin. A
 * function's TENANT must have joined with probe_queues_join(), unless stated otherwise. */
#ifndef LBSTATE_TRAFFIC_PROBE_QUEUES_H
#define LBSTATE_TRAFFIC_PROBE_QUEUES_H

#include "base/queue.h"
#include "rules/ip.h"
#include "rules/keys/check.h"
#include "traffic/model/catalog/usage_counts.h"

#define PROBE_QUEUES_TENANT_PER_S 2000 /* Probes that one tenant may start in a second. */
/* A probe with TLS, or by UDP from a listen address, counts this often in a tenant's rate limit. */
#define PROBE_QUEUES_HEAVY 5

/* A tenant is *behind* with its probes when one of its queues hasn't been empty for so long. */
#define PROBE_QUEUES_BEHIND_MS 5000

/* A probe's connection begins in QUEUE_QUICK, and moves to QUEUE_SLOW if it takes long. Each of the
 * two has half of the node's probe connections, so targets that never answer can't hold up others.
 * HTTPS probes begin in QUEUE_TLS, so that a busy TLS thread delays no other probes. */
enum queue_kind { QUEUE_QUICK, QUEUE_SLOW, QUEUE_TLS, QUEUE_UDP, QUEUES };

/* All members are private. */
struct probe_queues {
    struct hash_table quotas;
    struct queue busy; /* The queues that may have a waiting probe. */
    size_t n_running[QUEUES];
    size_t limits[QUEUES];
};

/* N_CONNECTIONS limits the running probes of the quick and the slow queue together. */
void probe_queues_init(struct probe_queues *queues, size_t n_connections);

/* Frees QUEUES. probe_queues_leave() must have been called for every check. */
void probe_queues_close(struct probe_queues *queues);

/* Adds or removes a check with SETTINGS for its tenant. Remove a tenant's last check only after its
 * probes have ended. */
void probe_queues_join(struct probe_queues *queues, const struct check_settings *settings);
void probe_queues_leave(struct probe_queues *queues, const struct check_settings *settings);

/* Returns the interval of SETTINGS, or a longer one if it is the default and their tenant has many
 * targets. The tenant needn't have joined. */
uint32_t probe_queues_interval_ms(const struct probe_queues *queues,
                                  const struct check_settings *settings);

/* Adds or removes one use of the listen address SOURCE, for probe_queues_count_sources(). */
void probe_queues_add_source(struct probe_queues *queues, uint64_t tenant, const struct ip *source);
void probe_queues_remove_source(struct probe_queues *queues, uint64_t tenant,
                                const struct ip *source);

/* Returns how many listen addresses are sources of TENANT's probes. TENANT needn't have joined. */
size_t probe_queues_count_sources(const struct probe_queues *queues, uint64_t tenant);

/* Queues the probe with LINK, until probe_queues_pop() returns it or queue_remove() removes it. */
void probe_queues_push(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind,
                       struct queue *link, uint64_t now_ms);

/* Dequeues a probe that may start, or returns NULL. *RET_IS_PACED: a rate limit holds one back. */
struct queue *probe_queues_pop(struct probe_queues *queues, uint64_t now_ms, bool *ret_is_paced);

/* Counts the start of a probe against the rate limit of TENANT. */
void probe_queues_charge(struct probe_queues *queues, uint64_t tenant, bool is_heavy,
                         uint64_t now_ms);

/* True: TENANT may run one more probe of KIND. */
bool probe_queues_have_room(const struct probe_queues *queues, uint64_t tenant,
                            enum queue_kind kind);

/* True: a probe of TENANT waits in the queue of KIND. */
bool probe_queues_have_waiting(const struct probe_queues *queues, uint64_t tenant,
                               enum queue_kind kind);

/* probe_queues_occupy() counts a probe as running; probe_queues_have_room() must be true.
 * probe_queues_vacate() counts it as ended, and returns true if a waiting probe may now start. */
void probe_queues_occupy(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind);
bool probe_queues_vacate(struct probe_queues *queues, uint64_t tenant, enum queue_kind kind);

/* Adds to OUT each tenant with a queue that hasn't been empty for PROBE_QUEUES_BEHIND_MS. */
void probe_queues_find_behind(const struct probe_queues *queues, uint64_t now_ms,
                              struct usage_counts *out);

#endif
