/* shared_ports.h - the open ports of ranges, default targets and floating addresses, which the nodes
 * tell each other.
 *
 * Only a served client shows that such a port is meant to be open. A new holder needs to know that
 * before its own clients fail there. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_SHARED_PORTS_H
#define LBSTATE_TRAFFIC_SHARED_PORTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/catalog/service.h"
#include "traffic/clients/losses.h"

#include <jansson.h>

/* The ports of one address. A zeroed one knows none, and isn't shared. All members are private. */
struct address_ports {
    struct known_ports known;
    bool is_shared;
    struct ip address;
    struct hash_entry entry;
    struct queue link;
};

/* All members are private. */
struct shared_ports {
    void (*on_first)(struct address_ports *ports);
    struct hash_table table;
    struct queue turns; /* The addresses whose ports were told longest ago come first. */
};

/* ON_FIRST is called when an address gets its first open port, from a client or another node. */
void shared_ports_init(struct shared_ports *shared, void (*on_first)(struct address_ports *ports));

/* All addresses must be forgotten. */
void shared_ports_close(struct shared_ports *shared);

/* True: SERVICE passes ports to a target that may have closed them on purpose, or only guesses
 * the port of its clients. */
bool shared_ports_concern(const struct service *service);

/* Shares PORTS while SERVICE needs them. The caller owns PORTS, and must forget them before it frees
 * them. */
void shared_ports_follow(struct shared_ports *shared, struct address_ports *ports,
                         const struct service *service);
void shared_ports_forget(struct shared_ports *shared, struct address_ports *ports);

/* Takes the trace of a client. See known_ports_update() for the result. */
bool shared_ports_add_sample(const struct shared_ports *shared, struct address_ports *ports,
                             const struct trace *key, unsigned stages, uint64_t now_us);

/* True: SERVICE only guesses the port of its clients, and none is known to use it. The checked port of a
 * floating address may be one for monitoring. It counts as the clients' port once it has served one, or if it
 * HAS_DROPPED_CLIENTS while no other port has served any. */
bool shared_ports_is_guess_unused(const struct address_ports *ports, const struct service *service,
                                  bool has_dropped_clients);

/* Takes the trace of a client that a floating address has served. True: shared_ports_is_guess_unused() has
 * another result now. */
bool shared_ports_learn(const struct shared_ports *shared, struct address_ports *ports,
                        const struct service *service, bool has_dropped_clients,
                        const struct trace *delivered, uint64_t now_us);

/* See known_ports_note_edit(). */
void shared_ports_note_edit(struct address_ports *ports);

/* True: this node has a record whose ports are shared. */
bool shared_ports_are_needed(const struct shared_ports *shared);

/* Writes an object with the open ports. If they are too many, the next call goes on with the
 * others. */
void shared_ports_write(struct shared_ports *shared, struct json_writer *w);

/* Takes what shared_ports_write() has written on another node, or NULL. What is malformed is left
 * out. */
void shared_ports_read(const struct shared_ports *shared, const json_t *told);

#endif
