/* answered_ports.h - one record for each port of which real clients have shown something, through
 * any node: that it is open, that it accepts nobody at present, or how its sampled connections fare.
 *
 * Only an earlier answer distinguishes a port that hangs from one that never answers. And only a
 * served client shows that a port of a range, of a default target or of a floating address is meant
 * to be *open*. So the nodes exchange both, and a node knows them before it takes an address over.
 * A history counts only while a target that has answered is active in the port's record.
 *
 * All functions run on the loop, and times are from clock_monotonic_us(). A port's record lasts
 * while it has a history or streaks, or the port is open. Without memory the process ends. */
#ifndef LBSTATE_TRAFFIC_ANSWERED_PORTS_H
#define LBSTATE_TRAFFIC_ANSWERED_PORTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/model/catalog/catalog.h"
#include "traffic/model/judge/judge.h"

#include <jansson.h>

/* The most histories. */
#define ANSWERED_PORTS_MAX 2048

/* So many more ports get a history while their known clients fail. */
#define ANSWERED_PORTS_FAILING_MAX 256

/* A node with this many histories takes no more from other nodes, nor for ports of ranges. */
#define ANSWERED_PORTS_HEARD_MAX 1024

/* The most histories in one message to another node. */
#define ANSWERED_PORTS_TOLD_MAX 32

#define ANSWERED_TARGETS_MAX 4

/* Of an address' ports, only so many are open: those that have served last. */
#define OPEN_PORTS_MAX 8

/* A port counts as closed if another port has served a client this much later than it last did. */
#define OPEN_PORT_MEMORY_S (24 * 3600)

/* Another node's time for an open port replaces this node's only if it is this much later. The nodes
 * send the times back and forth, and the delays on the way must not make an old time look new. */
#define OPEN_PORT_NEWS_S 60

struct answered_port {
    struct answered_port_key { /* Hashed byte by byte, so it must have no padding. */
        struct ip address;
        uint16_t protocol;
        uint16_t number;
    } key;
    struct streaks *streaks;      /* NULL unless the traces have lately shown a failure. */
    struct port_history *history; /* NULL unless connections were sampled. */
    struct queue in_address;

    /* For client_watch.c, while there is a history. */
    int64_t version;          /* The record's version. A change excuses the unreported failures. */
    bool has_finding[PHASES]; /* The address' finding for that phase names this port. */
    struct outcome_count tallies[PHASES]; /* What that finding says about the sample. */
    bool may_ban;        /* This node's firewall may drop some of the port's clients. */
    uint64_t may_ban_us; /* When MAY_BAN was found out. */
    struct queue link;

    /* Private. */
    uint32_t targets[ANSWERED_TARGETS_MAX]; /* The ids of the last targets that answered, or 0. */
    bool is_listed;                         /* In its address' list of open ports. */
    int32_t served_s; /* If so, when it last served. That may be before this node's boot. */
    struct hash_entry entry;
};

/* Other files may only walk TURNS. */
struct answered_ports {
    const struct catalog *catalog;
    struct hash_table table;
    struct hash_table addresses;
    /* Both are in the order of their next sending to another node. */
    struct queue turns;  /* The ports with a history. */
    struct queue shared; /* The addresses whose open ports the nodes exchange. */
    size_t n_histories;
};

/* CATALOG is borrowed. */
void answered_ports_init(struct answered_ports *ports, const struct catalog *catalog);
void answered_ports_close(struct answered_ports *ports);

/* Returns the port's record, or NULL. */
struct answered_port *answered_ports_find(const struct answered_ports *ports,
                                          const struct answered_port_key *key);

/* Returns the records of ADDRESS' ports, linked by IN_ADDRESS; or NULL if it has none. */
struct queue *answered_ports_list(const struct answered_ports *ports, const struct ip *address);

/* Call after each change of SERVICE. The nodes exchange its open ports if it needs that. IS_EDITED:
 * the record was edited, which may have closed ports. So as soon as any port serves a client, those
 * count as closed that haven't served one since NOW_US. */
void answered_ports_follow(struct answered_ports *ports, const struct service *service,
                           bool is_edited, uint64_t now_us);

/* Ends answered_ports_follow(), and forgets the open ports and the streaks of ADDRESS. */
void answered_ports_forget(struct answered_ports *ports, const struct ip *address);

/* -- Open ports and streaks -------------------------------------------------- */

void answered_ports_note_open(struct answered_ports *ports, const struct answered_port_key *key,
                              uint64_t now_us);

enum openness {
    PORT_UNKNOWN, /* No port of the address has served a client, so its target may be dead. */
    PORT_CLOSED,  /* Other ports have. This one may be closed on purpose. */
    PORT_OPEN,
};

enum openness answered_ports_get_openness(const struct answered_ports *ports,
                                          const struct answered_port_key *key);

/* Passes a reading to streaks_add() for KEY's port, and returns its result. The port gets no new
 * record if its address has N_MAX. */
bool answered_ports_add_reading(struct answered_ports *ports, const struct answered_port_key *key,
                                const struct ip *backend, enum outcome_kind kind, size_t n_max,
                                uint64_t now_us);

/* Frees those streaks of ADDRESS that have ended by NOW_US; all with CLOCK_NEVER_US. */
void answered_ports_drop_streaks(struct answered_ports *ports, const struct ip *address,
                                 uint64_t now_us);

/* -- Histories --------------------------------------------------------------- */

/* Returns the port's record with a history. NULL: it had none, and N_MAX other ports have one. */
struct answered_port *answered_ports_get_history(struct answered_ports *ports,
                                                 const struct answered_port_key *key,
                                                 int64_t version, size_t n_max);

/* May free PORT. */
void answered_ports_drop_history(struct answered_ports *ports, struct answered_port *port);

/* True if KEY's port has served a client from behind a router within HISTORY_US. */
bool answered_ports_had_routed_client(const struct answered_ports *ports,
                                      const struct answered_port_key *key, uint64_t now_us);

/* Returns the id of RECORD's active target at BACKEND for the port NUMBER, or 0 if there is none.
 * Ids are equal on all nodes. A floating address has one target, whatever BACKEND is. */
uint32_t answered_target_find(const struct catalog_record *record, uint8_t protocol,
                              uint16_t number, const struct ip *backend);

/* Returns the address of the target of RECORD's TCP port NUMBER that has the direct_target_id() ID,
 * or a zeroed address. */
struct ip answered_target_find_direct(const struct catalog_record *record, uint16_t number,
                                      uint32_t id);

/* True if RECORD's port NUMBER has an active target with the id TARGET. Health is ignored. */
bool answered_target_is_active(const struct catalog_record *record, uint8_t protocol,
                               uint16_t number, uint32_t target);

/* Notes that the target with the id TARGET has answered a client of PORT. 0 is ignored. */
void answered_port_note_target(struct answered_port *port, uint32_t target);

/* True if a target that has answered at PORT is still active in RECORD, so answers are expected. */
bool answered_port_fits(const struct answered_port *port, const struct catalog_record *record);

/* -- Other nodes, and the next daemon ---------------------------------------- */

/* While the nodes exchange open ports, they ask each other this often. */
#define ANSWERED_PORTS_SHARED_PAUSE_MS 2000

/* True if the nodes exchange the open ports of some address. */
static inline bool answered_ports_are_shared(const struct answered_ports *ports)
{
    return !queue_empty(&ports->shared);
}

/* Writes "answered", "answered_udp" and "ports" into an answer for another node
 * (doc/development/direct-return.md). The next call continues with the ports that had no room. */
void answered_ports_tell(struct answered_ports *ports, uint64_t now_us, struct json_writer *w);

/* Merges another node's ANSWER, which may be NULL. Skips what is malformed or fits no record. */
void answered_ports_hear(struct answered_ports *ports, const json_t *answer, uint64_t now_us);

/* Keep the summaries of the histories in a file in FOLDER, which each boot must empty. Load them
 * once the catalog is loaded; a missing file is no error. ERROR_IO. */
MUST_CHECK int answered_ports_save(struct answered_ports *ports, const char *folder,
                                   uint64_t now_us, struct error *error);
MUST_CHECK int answered_ports_load(struct answered_ports *ports, const char *folder,
                                   uint64_t now_us, struct error *error);

#endif
