/* liveness.h - listens on each link for the other machines that have addresses, by one address of
 * each machine. The leader needs the result to tell a dead holder from a holder whose lbstated is
 * away. A stand-in needs it to take over. */
#ifndef LBSTATE_TRAFFIC_LIVENESS_H
#define LBSTATE_TRAFFIC_LIVENESS_H

#include "base/json_writer.h"
#include "traffic/catalog/catalog.h"
#include "traffic/link/link.h"

struct liveness {
    struct liveness_group *groups; /* Read-only. NULL: none. */

    /* Set by the owner: see catalog_get_extra_failover_ms(). The leader waits so much longer for a silent holder. */
    unsigned extra_failover_ms;

    bool has_changed; /* Private. */
};

/* What the addresses of a group share. */
struct liveness_key {
    uint64_t holder_id; /* By the store. */
    uint64_t member_id; /* Who is asked: the holder, or its successor by liveness_id_of(). */
    int interface;
    bool is_stranded; /* A holder that lives may not answer for the addresses. */
};

/* Which addresses with its key a group takes. */
enum liveness_kind { LIVENESS_ANY, LIVENESS_BALANCERS, LIVENESS_FLOATING };

/* Read-only. */
struct liveness_group {
    struct liveness_group *next;
    struct liveness_key key;
    struct queue addresses; /* The first address is observed. */
    size_t n_addresses;
    size_t n_taken;  /* The addresses for which this node stands in. */
    size_t n_served; /* Those of N_TAKEN for which this node answers. */
    struct pinged *pinged;
    /* The member's silence is over, but the link doesn't know before liveness_settle(). */
    bool restarts;

    /* Private. */
    size_t n_quick;
    enum liveness_kind kind;
    struct route observed;
    bool is_quick;
    bool is_taken;
    bool is_floating;
};

struct liveness_facts {
    struct liveness_key key;
    struct route route; /* The address of its subnet is the listen address. */
    bool is_quick;      /* The address' network shortens the failover. */
    bool is_floating;
    bool is_taken;
    bool is_served;
};

/* An address for which another machine should answer. Embedded in its owner, and zeroed at first. */
struct liveness_address {
    /* Read-only. */
    struct liveness_group *group; /* NULL: the entry isn't set. */
    struct queue in_group;
    struct liveness_facts facts;
};

/* The addresses needn't have been removed. The link frees its part. */
void liveness_close(struct liveness *liveness);

/* HAS_SPOKEN: the member has just claimed the address. So the member isn't silent, and is asked for
 * this address. */
void liveness_set(struct liveness *liveness, struct liveness_address *entry,
                  const struct liveness_facts *facts, bool has_spoken);

/* Does nothing unless ENTRY is set. */
void liveness_remove(struct liveness *liveness, struct liveness_address *entry);

/* A daemon without records finds its load balancers in the rules, and its floating addresses on the
 * interface. Either may be gone. So each kind has a group of its own until the daemon has records. To be
 * called with each new SILENCE of GROUP. It may add a group at the list's head, and frees none. */
void liveness_regroup(struct liveness *liveness, struct liveness_group *group,
                      const struct silence *silence);

/* Returns the member's id of the sender of FRAME. If the id is unknown, the sender's MAC address
 * stands for it. */
uint64_t liveness_id_of(const struct frame *frame);

static inline bool liveness_is_member(uint64_t id)
{
    return id != 0 && id <= INT64_MAX;
}

/* Tells LINK what to ask for. */
void liveness_settle(struct liveness *liveness, struct link *link);

/* Returns for how many addresses this node answers as a stand-in. */
size_t liveness_count_served(const struct liveness *liveness);

/* Returns how many addresses are yielded to machines that serve them, and that no entry of
 * "stand_ins" covers. */
size_t liveness_count_yielded(const struct liveness *liveness, const struct link *link);

/* Writes the members "heard" and "stand_ins" of a lease, for the member OWN_ID. Returns the
 * time until a holder that stays silent is lost, in milliseconds. */
uint64_t liveness_write(const struct liveness *liveness, const struct link *link, uint64_t own_id,
                        struct json_writer *w);

#endif
