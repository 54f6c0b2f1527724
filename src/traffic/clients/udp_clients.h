/* udp_clients.h - a sample of the known clients (clients/replies.h) of each UDP port.
 *
 * UDP needs no answer, so only earlier answers show that a port hangs. A node's kernel knows only the answers
 * that it has passed on itself. So the nodes tell each other this sample, and a new holder judges a port by it.
 *
 * No I/O. Times are of clock_monotonic_us(). Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_UDP_CLIENTS_H
#define LBSTATE_TRAFFIC_UDP_CLIENTS_H

#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/queue.h"
#include "traffic/clients/replies.h"

#include <jansson.h>

#define UDP_CLIENTS_PORTS_MAX 1024
#define UDP_CLIENTS_PER_PORT  8

/* Another node is told so many ports at a time. */
#define UDP_CLIENTS_PORTS_TOLD_MAX 32

/* Private. */
struct udp_clients {
    struct hash_table table;
    struct queue turns; /* The ports that were told longest ago come first. */
};

void udp_clients_init(struct udp_clients *clients);
void udp_clients_close(struct udp_clients *clients);

/* A port keeps the clients with the latest answers. A port beyond the limit is left out. */
void udp_clients_add(struct udp_clients *clients, const struct known_udp_client *known,
                     uint64_t now_us);

/* Ends the time of each client, before a new sample. The ports keep their turns. */
void udp_clients_expire_all(struct udp_clients *clients);

/* Removes the ports whose clients have all expired. */
void udp_clients_prune(struct udp_clients *clients, uint64_t now_us);

bool udp_clients_are_empty(const struct udp_clients *clients);
bool udp_clients_have(const struct udp_clients *clients, const struct ip *address, uint16_t number,
                      const struct ip *client, uint64_t now_us);
unsigned udp_clients_count(const struct udp_clients *clients, const struct ip *address,
                           uint16_t number, uint64_t now_us);

/* Writes an array with the clients of some ports. The next call goes on with the other ports. */
void udp_clients_write(struct udp_clients *clients, uint64_t now_us, struct json_writer *w);

/* Adds what udp_clients_write() has written. TOLD may be NULL. What is malformed is left out. */
void udp_clients_read(struct udp_clients *clients, const json_t *told, uint64_t now_us);

#endif
