/* udp_clients.h - a sample of the known clients (replies.h) of each UDP port.
 *
 * UDP needs no answer, so only earlier answers show that a port hangs. A node's kernel knows only
 * the answers that it has forwarded. So the nodes exchange this sample, and a new holder judges a
 * port by it. No I/O. Times are from clock_monotonic_us(). Without memory the process ends. */
#ifndef LBSTATE_TRAFFIC_UDP_CLIENTS_H
#define LBSTATE_TRAFFIC_UDP_CLIENTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/clients/replies.h"

#include <jansson.h>

#define UDP_CLIENTS_PORTS_MAX 1024
#define UDP_CLIENTS_PER_PORT  8

/* The most ports in one message to another node. */
#define UDP_CLIENTS_PORTS_TOLD_MAX 32

/* All members are private. */
struct udp_clients {
    struct hash_table table;
    struct queue turns; /* All ports, in the order of their next sending to another node. */
};

void udp_clients_init(struct udp_clients *clients);
void udp_clients_close(struct udp_clients *clients);

/* Adds the client KNOWN to its port, which keeps only the most recently answered clients. Does
 * nothing if the port is new and the table is full. */
void udp_clients_add(struct udp_clients *clients, const struct known_udp_client *known,
                     uint64_t now_us);

/* Marks all clients as expired, to make way for a new sample. The ports keep their order. */
void udp_clients_expire_all(struct udp_clients *clients);

void udp_clients_prune(struct udp_clients *clients, uint64_t now_us);

bool udp_clients_are_empty(const struct udp_clients *clients);
bool udp_clients_have(const struct udp_clients *clients, const struct ip *address, uint16_t number,
                      const struct ip *client, uint64_t now_us);
unsigned udp_clients_count(const struct udp_clients *clients, const struct ip *address,
                           uint16_t number, uint64_t now_us);

/* Writes the clients of some ports as a JSON array. The next call continues with other ports. */
void udp_clients_write(struct udp_clients *clients, uint64_t now_us, struct json_writer *w);

/* Merges TOLD, from another node's udp_clients_write(), or NULL. Skips malformed entries. */
void udp_clients_read(struct udp_clients *clients, const json_t *told, uint64_t now_us);

#endif
