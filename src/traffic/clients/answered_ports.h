/* answered_ports.h - the ports that have answered their clients, through any node. The functions concern TCP.
 *
 * Only an earlier answer tells a port that hangs from one that never answers. So the nodes tell each other
 * these ports, and a node knows them before an address comes to it, and again after a restart. A port
 * counts only while one of the targets that have answered is active in its record. All functions run on the
 * loop. Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_ANSWERED_PORTS_H
#define LBSTATE_TRAFFIC_ANSWERED_PORTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/catalog/catalog.h"
#include "traffic/clients/transfer_history.h"
#include "traffic/clients/udp_clients.h"

#include <jansson.h>

#define ANSWERED_PORTS_MAX 2048

/* A node with so many takes no further ones from others, so the rest is left for the ports that it serves. */
#define ANSWERED_PORTS_HEARD_MAX 1024

/* Another node is told so many at a time. */
#define ANSWERED_PORTS_TOLD_MAX 32

#define ANSWERED_TARGETS_MAX 4

struct answered_port {
    struct answered_port_key { /* It has no padding. */
        struct ip address;
        uint32_t number;
    } key;
    int64_t version;  /* Of the record. An edit may be the repair. */
    bool has_finding; /* That of its address is about this port. */
    struct transfer_history history;

    /* Private. */
    uint32_t targets[ANSWERED_TARGETS_MAX]; /* The last that have answered. 0: none. */
    struct hash_entry entry;
    struct queue link;
};

struct answered_ports {
    struct udp_clients own_udp;   /* What this node tells the others, */
    struct udp_clients heard_udp; /* and what they have told it. */

    /* Private. */
    const struct catalog *catalog;
    struct hash_table table;
    struct queue turns; /* The ports that were told longest ago come first. */
};

/* CATALOG is borrowed. */
void answered_ports_init(struct answered_ports *ports, const struct catalog *catalog);
void answered_ports_close(struct answered_ports *ports);

/* These return NULL if there is no such port, no further one, or no room. PORT is NULL for the first. */
struct answered_port *answered_ports_find(const struct answered_ports *ports,
                                          const struct ip *address, uint16_t number);
struct answered_port *answered_ports_next(const struct answered_ports *ports,
                                          const struct answered_port *port);
struct answered_port *answered_ports_add(struct answered_ports *ports, const struct ip *address,
                                         uint16_t number, int64_t version);

void answered_ports_remove(struct answered_ports *ports, struct answered_port *port);
bool answered_ports_are_full(const struct answered_ports *ports);

/* Returns an id for the target at BACKEND to which RECORD leads the port NUMBER. It is the same on each
 * node. 0: there is none. A floating address has one target, whatever BACKEND is. */
uint32_t answered_target_find(const struct catalog_record *record, uint16_t number,
                              const struct ip *backend);

/* True: RECORD leads new clients of the port NUMBER to TARGET, unless that is offline. */
bool answered_target_is_active(const struct catalog_record *record, uint16_t number,
                               uint32_t target);

/* TARGET has answered a client of PORT. It may be 0. */
void answered_port_note_target(struct answered_port *port, uint32_t target);

/* False: none of the targets that have answered is active in RECORD. The new ones may never answer. */
bool answered_port_fits(const struct answered_port *port, const struct catalog_record *record);

/* Writes an array of up to N_MAX ports. The next call goes on with the others. */
void answered_ports_write(struct answered_ports *ports, size_t n_max, uint64_t now_us,
                          struct json_writer *w);

/* Takes what answered_ports_write() has written at WRITTEN_US, or NULL. What is malformed or doesn't fit
 * the records is left out. */
void answered_ports_read(struct answered_ports *ports, const json_t *told, uint64_t written_us);

#endif
