/* flow_table.h - a table of translated flows in the daemon's memory, by their tuples and by their
 * listen addresses. Each node has one for its own flows (lasting_flows.h), and one with the copies
 * of each other node's flows (peer_copies.h). No I/O. */
#ifndef LBSTATE_TRAFFIC_FLOW_TABLE_H
#define LBSTATE_TRAFFIC_FLOW_TABLE_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "traffic/dataplane/nat/nat.h"

/* The most flows in a table. That is four times the kernel's highest default of nf_conntrack_max. */
#define FLOW_TABLE_MAX 1048576

/* In place of a protocol: the record is no flow, but an affinity entry (affinity_records.h). */
#define FLOW_AFFINITY 255

/* The client's side of a flow. Hashed byte by byte, so it has no padding. */
struct flow_key {
    uint8_t family; /* 4 or 6. */
    uint8_t protocol;
    uint16_t client_port;
    uint16_t port;
    uint8_t client[16];
    uint8_t address[16];
};

/* What another node needs to make a flow anew. Compared byte by byte, so it has no padding. */
struct flow_record {
    struct flow_key key;
    uint16_t target_port;
    uint16_t source_port;
    uint8_t target[16];
    uint8_t source[16];
    uint8_t mark[4]; /* In network order. */
    uint8_t tcp_state;
    bool is_answered;
    bool is_assured;
    bool has_ended; /* The flow is gone. Only KEY means anything then. */
};

/* The flows of one listen address. A group exists while it has flows. */
struct flow_group {
    struct ip address;
    struct queue flows; /* Of struct flow_entry, by IN_GROUP. */
    size_t n_flows;

    struct hash_entry in_table;
};

/* The first member of the owner's struct for a flow. Only RECORD's key is read-only. */
struct flow_entry {
    struct hash_entry in_table;
    uint16_t salt[3]; /* Hashed with the key, so that a client can't choose the hash bucket. */
    struct flow_record record;
    struct queue in_group;
    struct flow_group *group;
};

struct flow_table {
    /* Read-only. */
    struct hash_table entries; /* Of struct flow_entry. */
    struct hash_table groups;  /* Of struct flow_group. */

    /* Private. */
    uint16_t salt[3];
};

static inline bool flow_key_is_affinity(const struct flow_key *key)
{
    return key->protocol == FLOW_AFFINITY;
}

struct flow_key flow_key_of(const struct flow *flow);
struct flow_record flow_record_of(const struct flow *flow);

/* Both return an open, translated flow. The first sets only the client's side. */
struct flow flow_from_key(const struct flow_key *key);
struct flow flow_from_record(const struct flow_record *record);

/* SEED must be random. */
void flow_table_init(struct flow_table *table, uint64_t seed);

/* Frees all entries with free(). TABLE can be used again. */
void flow_table_clear(struct flow_table *table);

/* Both return NULL if TABLE has no such flow. */
struct flow_entry *flow_table_find(const struct flow_table *table, const struct flow_key *key);
struct flow_group *flow_table_find_group(const struct flow_table *table, const struct ip *address);

/* Adds RECORD, whose key TABLE must not have. Returns an entry of SIZE bytes, of which the owner's
 * part is zeroed. NULL: TABLE is full, or out of memory. */
struct flow_entry *flow_table_add(struct flow_table *table, const struct flow_record *record,
                                  size_t size);

/* Takes ENTRY out of TABLE, and frees its group if that becomes empty. The caller frees ENTRY. */
void flow_table_remove(struct flow_table *table, struct flow_entry *entry);

#endif
