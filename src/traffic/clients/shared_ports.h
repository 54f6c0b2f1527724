/* shared_ports.h - the open ports of ranges, default targets and floating addresses, which the
 * nodes exchange. Only a served client shows that such a port is meant to be open. A new holder
 * must know the open ports before its own clients fail there. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_SHARED_PORTS_H
#define LBSTATE_TRAFFIC_SHARED_PORTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/catalog/service.h"
#include "traffic/clients/losses.h"

#include <jansson.h>

/* The open ports of one address. Starts zeroed: empty and not shared. All members are private. */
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
    struct queue turns; /* The shared addresses, in the order of their next sending. */
};

/* ON_FIRST is called when an address gets its first open port, from a client or another node. */
void shared_ports_init(struct shared_ports *shared, void (*on_first)(struct address_ports *ports));

/* The caller must first call shared_ports_forget() for each address. */
void shared_ports_close(struct shared_ports *shared);

/* True if only served clients show which of SERVICE's ports are open, so that the nodes must
 * exchange them. That can be so for a range, a default target, or a floating address. */
bool shared_ports_concern(const struct service *service);

/* Includes PORTS in the exchange between the nodes if shared_ports_concern(SERVICE), else removes
 * it. The caller owns PORTS, and must call shared_ports_forget() before freeing it. */
void shared_ports_follow(struct shared_ports *shared, struct address_ports *ports,
                         const struct service *service);
void shared_ports_forget(struct shared_ports *shared, struct address_ports *ports);

/* Calls known_ports_update() for PORTS. Returns true if failures at KEY's port are faults. */
bool shared_ports_add_sample(const struct shared_ports *shared, struct address_ports *ports,
                             const struct trace *key, unsigned stages, uint64_t now_us);

/* A floating address without traffic.ports is *guessed* to serve clients at its health check's
 * port. True if SERVICE is such an address, and that port has served no client. But false if no
 * port has, and HAS_DROPPED_CLIENTS says that clients came and this host dropped them. */
bool shared_ports_is_guess_unused(const struct address_ports *ports, const struct service *service,
                                  bool has_dropped_clients);

/* Marks a floating address's port as open; DELIVERED names the port, which has served a client.
 * Returns true if that changes the result of shared_ports_is_guess_unused(). */
bool shared_ports_learn(const struct shared_ports *shared, struct address_ports *ports,
                        const struct service *service, bool has_dropped_clients,
                        const struct trace *delivered, uint64_t now_us);

/* Call after an edit of the record, which may have closed ports: see known_ports_note_edit(). */
void shared_ports_note_edit(struct address_ports *ports);

/* True if this node has a record whose ports are shared. */
bool shared_ports_are_needed(const struct shared_ports *shared);

/* Writes the open ports of up to 128 addresses as a JSON object. Each call takes the next ones. */
void shared_ports_write(struct shared_ports *shared, struct json_writer *w);

/* Merges TOLD, from another node's shared_ports_write(), or NULL. Skips malformed entries. */
void shared_ports_read(const struct shared_ports *shared, const json_t *told);

#endif
