/* element.h - the sets and maps of the nftables tables, and their elements as values.
 *
 * sets.nft declares each set once for each family. The key of every element has a listen address, or
 * one of its source pool. So the elements of a service don't depend on other services. */
#ifndef LBSTATE_TRAFFIC_ELEMENT_H
#define LBSTATE_TRAFFIC_ELEMENT_H

#include "base/buffer.h"
#include "rules/ip.h"

enum set_id {
    SET_HELD,
    SET_FORWARDED,   /* All services and their source pools, held or not. */
    SET_CONNECTIONS, /* These two have all services, and exist for their counters. */
    SET_REFUSED,
    SET_PORTS,       /* A listen port, to its slot table. */
    SET_INTERVALS,   /* The same for the 256 ports that have the same high byte as PORT. */
    SET_TCP_TARGETS, /* A slot of a table, to an address and a port. */
    SET_UDP_TARGETS,
    SET_HOSTS, /* The same for targets that get the client's destination port. */
    SET_DEFAULTS,
    SET_GUARDED_DEFAULTS, /* Instead of that for a service with allowed subnets, to a slot table. */
    SET_ALLOWED,  /* The first address of a subnet in TARGET, and its prefix length in SLOT. */
    SET_DENIED,   /* Services with allowed subnets. It exists for its counters. */
    SET_VISITORS, /* Addresses of other holders that have a target on this node. */
    SET_NODE_SOURCE,
    SET_LENT_SOURCES,     /* To the LENT_SOURCE of a service. */
    SET_SOURCE_POOLS,     /* For source_slots.h: the services that have slots, */
    SET_SOURCE_SLOTS,     /* a slot, to a source, */
    SET_SOURCE_ADDRESSES, /* and the held addresses of the source pools, in ADDRESS. */
    SET_KEEPS_SOURCE,
    SET_HAIRPINS,   /* Clients that are their own target, and so can't keep their address. */
    SET_SENT_PORTS, /* These two have all targets, and exist for their counters (nat_counter()). */
    SET_SENT_HOSTS,
    SET_UNCHECKED,      /* Held addresses without service_trusts_checks(), for trace.h. */
    SET_RETRIED,        /* For waiting_targets.h: the single TCP ports with a second try, */
    SET_RETRIED_RANGES, /* the addresses whose ranges have one, */
    SET_SECOND_TRIES,   /* and the counters of hidden resets. */
    SET_RESET_PORTS,    /* These two count them for each target (nat_reset_counter()). */
    SET_RESET_HOSTS,
    SET_SPARES,        /* A slot table with silent targets, to the one for repeated SYNs, */
    SET_SPARED,        /* and the addresses that have such a slot table. */
    SET_PARENTS,       /* No rule uses it. It tells the next run on which interface to answer. */
    SET_FLOATING,      /* Floating addresses, for trace.h. */
    SET_TRIAL_PORTS,   /* The checked UDP ports, whose answers may be for a trial. */
    SET_PASSED,        /* Addresses with direct return. */
    SET_IDLE_TIMEOUTS, /* For timeouts.h: to the rounded seconds, in CLASSID. */
    SET_LONG_DNS,      /* The addresses whose UDP on port 53 keeps the host's timeouts. */
    SET_LONG_LIVED,    /* For connection_events.h. */
    SET_USABLE_PORTS, /* For reconnects.h: the targets of single TCP ports, with the listen port in SLOT, */
    SET_USABLE_HOSTS, /* and the hosts of ranges and default targets. */

    /* For affinity_rules.h. */
    SET_AFFINITY_SLOT_TABLES, /* A slot table without its highest byte, to its affinity slot table. */
    SET_AFFINITY_SLOTS,       /* A slot of that, to the id of a target. */
    SET_AFFINITY_TCP, /* A listen port in SLOT and an id in CLASSID, to an address and a port. */
    SET_AFFINITY_UDP,
    SET_AFFINITY_INTERVALS, /* The same as SET_INTERVALS and an id, to an address. */
    SET_AFFINITY_TIMEOUTS,  /* The rounded seconds, in SLOT. */

    /* The table for direct return has the others. Those that have a namesake above are like it. A
     * target is named by its id, in CLASSID. */
    SET_DIRECT_HELD, /* To the flags of direct.h. */
    SET_DIRECT_CONNECTIONS,
    SET_DIRECT_REFUSED,
    SET_DIRECT_DENIED,
    SET_DIRECT_SENT_PORTS,
    SET_DIRECT_SENT_HOSTS,
    SET_DIRECT_ALLOWED,
    SET_DIRECT_PORTS,
    SET_DIRECT_INTERVALS,
    SET_DIRECT_SLOTS,   /* A slot of a table, to a target. */
    SET_DIRECT_SPARES,  /* A slot table, to the one for the flows of its empty slots. */
    SET_DIRECT_HOSTS,   /* A target, to its address, */
    SET_DIRECT_DEVICES, /* and to the index of its interface, in SLOT. */
    SET_DIRECT_RETRIED, /* Of a range, only the first port. */
    SET_DIRECT_OWN,     /* Targets on this node. */
    SET_DIRECT_AWAY,    /* Targets on no link of this node. */
    SET_DIRECT_STANDBY, /* Addresses of other holders that this node has as a backend. */

    /* What three of those have lost. No service has these elements: they expire. */
    SET_FORMER_HOSTS,
    SET_FORMER_DEVICES,
    SET_FORMER_OWN,

    /* This one expires, too, but is in the table inet: addresses that have just diverted a target. */
    SET_EXCUSED,
    SET_ID_MAX
};

static inline bool set_is_direct(enum set_id set)
{
    return set >= SET_DIRECT_HELD && set < SET_EXCUSED;
}

static inline bool set_is_former(enum set_id set)
{
    return set >= SET_FORMER_HOSTS;
}

/* The members of struct element. */
enum element_field {
    FIELD_NONE,
    FIELD_ADDRESS,
    FIELD_PROTOCOL,
    FIELD_PORT,
    FIELD_CLASSID,
    FIELD_SLOT,
    FIELD_TARGET,
    FIELD_PARENT, /* The name of an interface, in the bytes of TARGET. */
    FIELD_NUMBER, /* 32 bits in the bytes of TARGET. */
};

#define SET_FIELDS_MAX 4

struct set_layout {
    const char *name;
    enum element_field key[SET_FIELDS_MAX + 1]; /* Both end with FIELD_NONE. */
    enum element_field value[SET_FIELDS_MAX + 1];
};

extern const struct set_layout set_layouts[SET_ID_MAX];

/* Members that the set doesn't have are zero. There is no padding. */
struct element {
    struct ip address;
    struct ip target;
    uint32_t classid; /* A number that the rules keep in the packet's priority. */
    uint32_t slot;
    uint16_t port;
    uint8_t protocol;
    uint8_t set; /* enum set_id */
};

/* An array. A zeroed one is empty. As a buffer does, it stays failed after a lack of memory. */
struct elements {
    struct buffer buffer;
};

static inline struct element *elements_at(const struct elements *elements, size_t i)
{
    return (struct element *)(void *)elements->buffer.data + i;
}

static inline size_t elements_count(const struct elements *elements)
{
    return elements->buffer.size / sizeof(struct element);
}

void elements_add(struct elements *elements, const struct element *element);
void elements_clear(struct elements *elements);
void elements_close(struct elements *elements);
void elements_fail(struct elements *elements);
bool elements_failed(const struct elements *elements);

/* Orders by listen address first, and removes duplicates. */
void elements_sort(struct elements *elements);

/* Appends those of A that B lacks to OUT. A and B are sorted. */
void elements_subtract(const struct elements *a, const struct elements *b, struct elements *out);

/* Appends those with the listen ADDRESS to OUT. ELEMENTS are sorted. */
void elements_select(const struct elements *elements, const struct ip *address,
                     struct elements *out);

/* ELEMENTS are sorted. */
bool elements_have_address(const struct elements *elements, const struct ip *address);

#endif
