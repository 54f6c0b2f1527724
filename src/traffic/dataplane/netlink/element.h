/* element.h - the sets and maps of the nftables tables, and their elements as C values.
 *
 * sets.nft declares each set once for each family. The key of every element has a listen address,
 * or an address of its source pool. So the elements of a service don't depend on other services. In
 * the comments below, "A -> B" is a map from A to B. */
#ifndef LBSTATE_TRAFFIC_ELEMENT_H
#define LBSTATE_TRAFFIC_ELEMENT_H

#include "base/buffer.h"
#include "rules/ip.h"

enum set_id {
    SET_HELD,
    SET_FORWARDED,   /* The addresses of all services and their source pools, held or not. */
    SET_CONNECTIONS, /* Counts each service's connections; the next set counts the refused ones. */
    SET_REFUSED,
    SET_PORTS,       /* A listen port -> its slot table. */
    SET_INTERVALS,   /* The 256 listen ports with the high byte of PORT -> their slot table. */
    SET_TCP_TARGETS, /* A slot of a slot table -> the target's address and port. */
    SET_UDP_TARGETS,
    SET_HOSTS, /* A slot -> the address of a target that gets the client's destination port. */
    SET_DEFAULTS,
    SET_GUARDED_DEFAULTS, /* An address with traffic.allow -> its default target's slot table. */
    SET_ALLOWED,          /* traffic.allow's subnets: address in TARGET, prefix length in SLOT. */
    SET_DENIED,           /* Counts the denied clients of each service with traffic.allow. */
    SET_VISITORS, /* Addresses that another node holds, and that have a target on this node. */
    SET_NODE_SOURCE,
    SET_LENT_SOURCES,     /* A listen address -> SNAT address for links without a global address. */
    SET_SOURCE_POOLS,     /* The listen addresses that have a pool of SNAT addresses. */
    SET_SOURCE_SLOTS,     /* A slot of a source pool -> a source address. */
    SET_SOURCE_ADDRESSES, /* The source pools' addresses that this node holds. */
    SET_KEEPS_SOURCE,
    SET_KEPT_PORTS, /* The addresses with traffic.port_reuse=false. */
    SET_HAIRPINS,   /* Clients that are their own target, and so can't keep their source address. */
    SET_SENT_PORTS, /* Counts the connections to each target address and port (nat_counter()). */
    SET_SENT_HOSTS,
    SET_UNCHECKED, /* Held addresses traced per target, as their checks may miss a failure. */
    SET_RETRIED,   /* Single TCP listen ports whose clients get a second try at another target. */
    SET_RETRIED_RANGES, /* The addresses whose port ranges give clients a second try. */
    SET_UNRETRIED,      /* The addresses whose tenant is over its quota of the second try. */
    SET_SECOND_TRIES,   /* For each address, counts targets' resets dropped for a second try. */
    SET_RESET_PORTS,    /* Counts the dropped resets of each target address and port. */
    SET_RESET_HOSTS,
    SET_SPARES,   /* A slot table -> one without its silent targets, for a client's repeated SYN. */
    SET_SPARED,   /* The addresses with a slot table for repeated SYNs; others skip that lookup. */
    SET_PARENTS,  /* A held address -> its interface. Only the next daemon reads it. */
    SET_FLOATING, /* Floating addresses; trace.h watches their clients. */
    SET_OTHER_PORTS, /* The held addresses with traffic.other_ports=node. */
    SET_OWN_SENDERS, /* Such an address, and the port of a UDP target on this node -> the target. */
    SET_UNWATCHED,   /* Addresses whose real clients aren't sampled. */
    SET_TRIAL_PORTS, /* UDP ports that the self-test may test; screen.nft drops the answers. */
    SET_PASSED, /* The addresses with direct return, whose packets the netdev table balances. */
    SET_IDLE_TIMEOUTS,     /* An address with a key of timeouts.h -> its idle timeout, or 0. */
    SET_UDP_TIMEOUTS,      /* An address -> its UDP timeout. All three have rounded seconds. */
    SET_UDP_PORT_TIMEOUTS, /* A listen port -> its own UDP timeout. */
    SET_LONG_LIVED,        /* Listen ports whose opens and closes go to connection_events.h. */
    SET_USABLE_PORTS,      /* TCP targets that get new connections; the listen port is in SLOT. */
    SET_USABLE_HOSTS,      /* The IPs of default targets, and of port ranges' usable TCP targets. */

    /* The sets of affinity_rules.h. */
    SET_AFFINITY_SLOT_TABLES, /* A protocol and listen port -> the slot table for new clients. */
    SET_AFFINITY_SLOTS,       /* A slot of an affinity slot table -> a target's id. */
    SET_AFFINITY_TCP,         /* A listen port (in SLOT) and a target's id -> address and port. */
    SET_AFFINITY_UDP,
    SET_AFFINITY_INTERVALS, /* 256 listen ports and a target's id -> the target's address. */
    SET_AFFINITY_TIMEOUTS,  /* A listen address, with its affinity timeout in seconds in SLOT. */

    /* The next sets are in the table for direct return. SET_DIRECT_X without a comment works like
     * SET_X in the inet table. A target's id is stored in CLASSID. */
    SET_DIRECT_HELD, /* A held address -> the flags of direct.h. */
    SET_DIRECT_CONNECTIONS,
    SET_DIRECT_REFUSED,
    SET_DIRECT_DENIED,
    SET_DIRECT_SENT_PORTS,
    SET_DIRECT_SENT_HOSTS,
    SET_DIRECT_ALLOWED,
    SET_DIRECT_UNWATCHED,
    SET_DIRECT_PORTS,
    SET_DIRECT_INTERVALS,
    SET_DIRECT_SLOTS,   /* A slot of a slot table -> a target's id. */
    SET_DIRECT_SPARES,  /* A slot table -> the one for flows that hash to an unusable target. */
    SET_DIRECT_HOSTS,   /* A target's id -> its address. */
    SET_DIRECT_DEVICES, /* A target's id -> the index of its interface, in SLOT. */
    SET_DIRECT_RETRIED, /* Ports whose clients get a second try; a range has only its first port. */
    SET_DIRECT_OWN,     /* Targets on this node. */
    SET_DIRECT_AWAY,    /* Targets on no link of this node. */
    SET_DIRECT_STANDBY, /* Addresses that another node holds, with this node as a backend. */

    /* Expiring copies of removed targets' elements in SET_DIRECT_HOSTS, _DEVICES and _OWN. */
    SET_FORMER_HOSTS,
    SET_FORMER_DEVICES,
    SET_FORMER_OWN,

    /* Listen addresses that have just diverted a target; in the table inet, and expiring. For
     * these, the rules drop targets' resets to a client for longer, so its next SYN gets another
     * target. */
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

/* Names the members of struct element, for the layouts of keys and values. */
enum element_field {
    FIELD_NONE,
    FIELD_ADDRESS,
    FIELD_PROTOCOL,
    FIELD_PORT,
    FIELD_CLASSID,
    FIELD_SLOT,
    FIELD_TARGET,
    FIELD_PARENT, /* The name of an interface, stored in the bytes of TARGET. */
    FIELD_NUMBER, /* A 32-bit number, stored in the bytes of TARGET. */
};

#define SET_FIELDS_MAX 4

struct set_layout {
    const char *name;
    enum element_field key[SET_FIELDS_MAX + 1]; /* KEY and VALUE both end with FIELD_NONE. */
    enum element_field value[SET_FIELDS_MAX + 1];
};

extern const struct set_layout set_layouts[SET_ID_MAX];

/* Members that the element's set doesn't use are zero. The struct has no padding. */
struct element {
    struct ip address;
    struct ip target;
    uint32_t classid; /* A slot table's number or a target's id; `meta priority` in the rules. */
    uint32_t slot;
    uint16_t port;
    uint8_t protocol;
    uint8_t set; /* The set that has the element: an enum set_id. */
};

/* A growing array; zeroed, it is empty. */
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

/* Sorts ELEMENTS, by listen address first, and removes duplicates. */
void elements_sort(struct elements *elements);

/* Appends the elements of A that B lacks to OUT. A and B must be sorted. */
void elements_subtract(const struct elements *a, const struct elements *b, struct elements *out);

/* Appends the elements with the listen ADDRESS to OUT. ELEMENTS must be sorted. */
void elements_select(const struct elements *elements, const struct ip *address,
                     struct elements *out);

/* True: some element has the listen ADDRESS. ELEMENTS must be sorted. */
bool elements_have_address(const struct elements *elements, const struct ip *address);

#endif
