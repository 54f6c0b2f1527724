/* liveness.h - finds out whether the other holders are alive. It groups the addresses by machine
 * and link, and has one address of each group pinged. The leader needs the result to tell a dead
 * holder from one whose lbstated is away. A stand-in needs it to take over. */
#ifndef LBSTATE_TRAFFIC_LIVENESS_H
#define LBSTATE_TRAFFIC_LIVENESS_H

#include "base/json_writer.h"
#include "traffic/link/link.h"
#include "traffic/model/catalog/catalog.h"

struct liveness {
    struct liveness_group *groups; /* A linked list, or NULL. Read-only. */

    /* How much longer than FAILOVER_SILENT_MS the leader waits for a holder. Set by update/. */
    unsigned extra_failover_ms;

    bool has_changed; /* Private. */
};

/* Addresses with the same key are in one group. */
struct liveness_key {
    uint64_t holder_id; /* The holder that the store names. */
    uint64_t member_id; /* The pinged machine: the holder, or its successor's liveness_id_of(). */
    int interface;
    /* The holder can't serve these addresses, so their silence doesn't report it as lost. */
    bool is_stranded;
    bool is_unlinked; /* The machine shares no link with this node, so it isn't pinged. */
    /* A program announces these addresses. A stand-in gives them up by itself when their holder
     * returns, so their silence says nothing about its other addresses. */
    bool is_notify;
};

/* Which addresses a group takes: all, or only those of load balancers, or only floating ones. */
enum liveness_kind { LIVENESS_ANY, LIVENESS_BALANCERS, LIVENESS_FLOATING };

/* The addresses that one machine has on one link. Read-only. */
struct liveness_group {
    struct liveness_group *next;
    struct liveness_key key;
    struct queue addresses; /* Only the first address is pinged. */
    size_t n_addresses;
    size_t n_taken;  /* The addresses for which this node stands in. */
    size_t n_served; /* The addresses for which this node stands in, and already answers. */
    struct pinged *pinged;
    /* The pinged machine has just claimed an address; liveness_settle() will reset its silence. */
    bool restarts;

    /* Private. */
    size_t n_quick;
    enum liveness_kind kind;
    struct route observed;
    bool is_quick;
    bool is_taken;
    bool is_floating;
    bool is_next; /* As in struct ping_order. */
};

struct liveness_facts {
    struct liveness_key key;
    struct route route; /* Its subnet.address is the address to ping, not the subnet's first. */
    bool is_quick;      /* The network has a traffic.failover_ms below the default. */
    bool is_floating;
    bool is_taken;
    bool is_served;
    bool is_refused; /* This node couldn't serve the address. */
};

/* An address for which another machine should answer. Embedded in its owner; zeroed at first. */
struct liveness_address {
    /* Read-only. */
    struct liveness_group *group; /* NULL: liveness_set() hasn't added the entry. */
    struct queue in_group;
    struct liveness_facts facts;
};

/* Frees the groups, even if they still have addresses. The link frees their pings. */
void liveness_close(struct liveness *liveness);

/* Adds or updates ENTRY. HAS_SPOKEN: the member has just claimed the address, so its silence ends,
 * and this address becomes the pinged one. */
void liveness_set(struct liveness *liveness, struct liveness_address *entry,
                  const struct liveness_facts *facts, bool has_spoken);

void liveness_remove(struct liveness *liveness, struct liveness_address *entry);

/* Call it when the machine has answered for ENTRY. If ENTRY is the pinged address of its group, the
 * pings go on with the next one that this node could serve. */
void liveness_ping_next(struct liveness *liveness, struct liveness_address *entry);

/* While the pinged daemon has no records, it possibly answers only for its load balancers or only
 * for its floating addresses. So GROUP is split by kind until it has records. Call it with each new
 * SILENCE. It may add a group at the list's head, and frees none. */
void liveness_regroup(struct liveness *liveness, struct liveness_group *group,
                      const struct silence *silence);

/* Returns the member id of the sender of FRAME. If that is unknown, returns a number above
 * INT64_MAX that contains the sender's MAC address. */
uint64_t liveness_id_of(const struct frame *frame);

static inline bool liveness_is_member(uint64_t id)
{
    return id != 0 && id <= INT64_MAX;
}

/* Makes LINK ping one address of each group, after addresses have changed. Frees empty groups. */
void liveness_settle(struct liveness *liveness, struct link *link);

/* Returns for how many addresses this node answers as a stand-in. */
size_t liveness_count_served(const struct liveness *liveness);

/* Returns how many addresses this node has yielded to machines that serve them, but whose member id
 * is unknown. A lease's list "stand_ins" can't name those machines. */
size_t liveness_count_yielded(const struct liveness *liveness, const struct link *link);

/* Writes the JSON keys "heard", "has_unlinked_holder" and "stand_ins" of a lease; OWN_ID is this
 * node's member id. Returns the milliseconds until the first holder would count as lost, if none
 * answered any more. */
uint64_t liveness_write(const struct liveness *liveness, const struct link *link, uint64_t own_id,
                        struct json_writer *w);

#endif
