#include "traffic/clients/udp_clients.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Hashed byte by byte, so it must have no padding. */
struct udp_port_key {
    struct ip address;
    uint32_t number;
};

struct udp_client {
    struct ip address;
    uint64_t until_us;
};

struct udp_port {
    struct hash_entry entry;
    struct queue link;
    struct udp_port_key key;
    struct udp_client clients[UDP_CLIENTS_PER_PORT];
};

void udp_clients_init(struct udp_clients *clients)
{
    *clients = (struct udp_clients){0};
    queue_init(&clients->turns);
}

void udp_clients_close(struct udp_clients *clients)
{
    udp_clients_prune(clients, UINT64_MAX);
    hash_table_close(&clients->table);
}

static struct udp_port *find_port(const struct udp_clients *clients, const struct ip *address,
                                  uint16_t number)
{
    const struct udp_port_key key = {*address, number};

    return hash_table_object(hash_table_find(&clients->table, &key, sizeof key), struct udp_port,
                             entry);
}

static struct udp_client *find_entry(struct udp_port *port, const struct ip *address)
{
    struct udp_client *oldest = port->clients;

    for (struct udp_client *i = port->clients; i < port->clients + UDP_CLIENTS_PER_PORT; i++) {
        if (ip_compare(&i->address, address) == 0) {
            return i;
        }
        oldest = i->until_us < oldest->until_us ? i : oldest;
    }
    return oldest;
}

static unsigned count_current(const struct udp_port *port, uint64_t now_us)
{
    unsigned n = 0;

    for (size_t i = 0; i < UDP_CLIENTS_PER_PORT; i++) {
        n += port->clients[i].until_us > now_us;
    }
    return n;
}

void udp_clients_add(struct udp_clients *clients, const struct known_udp_client *known,
                     uint64_t now_us)
{
    const struct udp_client client = {known->client, now_us + known->left_ms * UINT64_C(1000)};
    struct udp_port *port = find_port(clients, &known->address, known->port);
    struct udp_client *entry;

    if (port == NULL) {
        if (clients->table.n_entries >= UDP_CLIENTS_PORTS_MAX) {
            return;
        }
        port = xcalloc(1, sizeof *port);
        port->key = (struct udp_port_key){known->address, known->port};
        hash_table_add(&clients->table, &port->entry, &port->key, sizeof port->key);
        queue_push(&clients->turns, &port->link);
    }
    entry = find_entry(port, &client.address);
    if (entry->until_us < client.until_us) {
        *entry = client;
    }
}

void udp_clients_expire_all(struct udp_clients *clients)
{
    QUEUE_FOR_EACH(struct udp_port, port, &clients->turns, link) {
        memset(port->clients, 0, sizeof port->clients);
    }
}

void udp_clients_prune(struct udp_clients *clients, uint64_t now_us)
{
    QUEUE_FOR_EACH_SAFE(struct udp_port, port, &clients->turns, link) {
        if (count_current(port, now_us) == 0) {
            hash_table_remove(&clients->table, &port->entry);
            queue_remove(&port->link);
            free(port);
        }
    }
}

bool udp_clients_are_empty(const struct udp_clients *clients)
{
    return clients->table.n_entries == 0;
}

bool udp_clients_have(const struct udp_clients *clients, const struct ip *address, uint16_t number,
                      const struct ip *client, uint64_t now_us)
{
    struct udp_port *port = find_port(clients, address, number);
    const struct udp_client *entry = port == NULL ? NULL : find_entry(port, client);

    return entry != NULL && ip_compare(&entry->address, client) == 0 && entry->until_us > now_us;
}

unsigned udp_clients_count(const struct udp_clients *clients, const struct ip *address,
                           uint16_t number, uint64_t now_us)
{
    const struct udp_port *port = find_port(clients, address, number);

    return port == NULL ? 0 : count_current(port, now_us);
}

/* The nodes' clocks differ, so the expiry is sent as the milliseconds that remain. */
static void write_client(const struct udp_port_key *key, const struct udp_client *client,
                         uint64_t now_us, struct json_writer *w)
{
    json_write_array_begin(w);
    json_write_string(w, IP_TEXT(&key->address));
    json_write_integer(w, key->number);
    json_write_string(w, IP_TEXT(&client->address));
    json_write_integer(w, (int64_t)((client->until_us - now_us) / 1000));
    json_write_array_end(w);
}

void udp_clients_write(struct udp_clients *clients, uint64_t now_us, struct json_writer *w)
{
    json_write_array_begin(w);
    for (size_t i = 0; i < MIN(clients->table.n_entries, UDP_CLIENTS_PORTS_TOLD_MAX); i++) {
        struct udp_port *port = queue_object(queue_pop(&clients->turns), struct udp_port, link);

        queue_push(&clients->turns, &port->link);
        for (size_t j = 0; j < UDP_CLIENTS_PER_PORT; j++) {
            if (port->clients[j].until_us > now_us) {
                write_client(&port->key, &port->clients[j], now_us, w);
            }
        }
    }
    json_write_array_end(w);
}

void udp_clients_read(struct udp_clients *clients, const json_t *told, uint64_t now_us)
{
    for (size_t i = 0; i < json_array_size(told); i++) {
        struct known_udp_client known;
        const char *address;
        const char *client;
        json_int_t port;
        json_int_t left_ms;

        if (json_unpack(json_array_get(told, i), "[sIsI]", &address, &port, &client, &left_ms) ==
                0 &&
            ip_parse(address, &known.address) && ip_parse(client, &known.client) && port > 0 &&
            port <= UINT16_MAX && left_ms > 0 && left_ms <= REPLIES_UDP_MEMORY_MS) {
            known.port = (uint16_t)port;
            known.left_ms = (uint32_t)left_ms;
            udp_clients_add(clients, &known, now_us);
        }
    }
}
