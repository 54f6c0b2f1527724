/* answered_ports.h - the history of each port that has real clients, through any node.
 *
 * Only an earlier answer distinguishes a port that hangs from one that never answers. So the nodes
 * exchange these ports, and a node knows them before it takes an address over, and after a restart.
 * A port counts only while a target that has answered is active in the port's record.
 *
 * All functions run on the loop. Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_ANSWERED_PORTS_H
#define LBSTATE_TRAFFIC_ANSWERED_PORTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/catalog/catalog.h"
#include "traffic/clients/port_history.h"

#include <jansson.h>

#define ANSWERED_PORTS_MAX 2048

/* So many more ports are stored while their known clients fail. */
#define ANSWERED_PORTS_FAILING_MAX 256

/* A node that stores this many ports takes no more from other nodes, nor ports of ranges. */
#define ANSWERED_PORTS_HEARD_MAX 1024

/* The most ports in one message to another node. */
#define ANSWERED_PORTS_TOLD_MAX 32

#define ANSWERED_TARGETS_MAX 4

struct answered_port {
    struct answered_port_key { /* Hashed byte by byte, so it must have no padding. */
        struct ip address;
        uint16_t protocol;
        uint16_t number;
    } key;
    int64_t version; /* The record's version. A change excuses the unreported failures. */
    struct port_history history;

    /* For client_watch.c. */
    bool has_finding[PHASES];             /* The address' finding for that phase names this port. */
    struct outcome_count tallies[PHASES]; /* What that finding says about the sample. */
    bool may_ban;        /* This node's firewall may drop some of the port's clients. */
    uint64_t may_ban_us; /* When MAY_BAN was found out. */

    /* Private. */
    uint32_t targets[ANSWERED_TARGETS_MAX]; /* The ids of the last targets that answered, or 0. */
    struct hash_entry entry;
    struct queue link;
};

/* Other files may only walk TURNS. */
struct answered_ports {
    const struct catalog *catalog;
    struct hash_table table;
    struct queue turns; /* All ports, in the order of their next sending to another node. */
};

/* CATALOG is borrowed. */
void answered_ports_init(struct answered_ports *ports, const struct catalog *catalog);
void answered_ports_close(struct answered_ports *ports);

/* Both return the port's entry. Find returns NULL if there is none, add if N_MAX ports are stored. */
struct answered_port *answered_ports_find(const struct answered_ports *ports,
                                          const struct answered_port_key *key);
struct answered_port *answered_ports_add(struct answered_ports *ports,
                                         const struct answered_port_key *key, int64_t version,
                                         size_t n_max);

void answered_ports_remove(struct answered_ports *ports, struct answered_port *port);
bool answered_ports_are_full(const struct answered_ports *ports);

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

/* Writes up to N_MAX ports as two members of a JSON object: TCP_KEY, and "answered_udp". The next
 * call continues with the other ports. */
void answered_ports_write(struct answered_ports *ports, const char *tcp_key, size_t n_max,
                          uint64_t now_us, struct json_writer *w);

/* Merges the object TOLD, to which answered_ports_write() wrote at WRITTEN_US, into PORTS. TOLD may
 * be NULL. Skips entries that are malformed or don't match the records. */
void answered_ports_read(struct answered_ports *ports, const json_t *told, const char *tcp_key,
                         uint64_t written_us);

#endif
