#include "traffic/clients/shared_ports.h"

#include "base/clock.h"

#include <assert.h>
#include <netinet/in.h>
#include <sys/param.h>

/* The most addresses in one message to another node. */
#define TOLD_ADDRESSES_MAX 128

/* Caps the time since a port last served, as another node reports it, so that it fits 32 bits. */
#define AGE_MAX_S (365 * 24 * 3600)

static int32_t get_seconds(uint64_t time_us)
{
    return (int32_t)(time_us / 1000000);
}

void shared_ports_init(struct shared_ports *shared, void (*on_first)(struct address_ports *ports))
{
    *shared = (struct shared_ports){.on_first = on_first};
    queue_init(&shared->turns);
}

void shared_ports_close(struct shared_ports *shared)
{
    assert(queue_empty(&shared->turns));
    hash_table_close(&shared->table);
}

bool shared_ports_concern(const struct service *service)
{
    bool has_range = false;

    for (size_t i = 0; i < service->n_ports && !has_range; i++) {
        has_range = service->ports[i].first != service->ports[i].last;
    }
    return service->is_guessed || ((has_range || service->has_default) && !service->is_direct &&
                                   !service_trusts_checks(service));
}

void shared_ports_follow(struct shared_ports *shared, struct address_ports *ports,
                         const struct service *service)
{
    if (!shared_ports_concern(service)) {
        shared_ports_forget(shared, ports);
    } else if (!ports->is_shared) {
        ports->is_shared = true;
        ports->address = service->address;
        hash_table_add(&shared->table, &ports->entry, &ports->address, sizeof ports->address);
        queue_push(&shared->turns, &ports->link);
    }
}

void shared_ports_forget(struct shared_ports *shared, struct address_ports *ports)
{
    if (ports->is_shared) {
        ports->is_shared = false;
        hash_table_remove(&shared->table, &ports->entry);
        queue_remove(&ports->link);
    }
}

bool shared_ports_add_sample(const struct shared_ports *shared, struct address_ports *ports,
                             const struct trace *key, unsigned stages, uint64_t now_us)
{
    bool knew_none = known_ports_are_empty(&ports->known);
    bool counts = known_ports_update(&ports->known, key, stages, get_seconds(now_us));

    if (knew_none && !known_ports_are_empty(&ports->known)) {
        shared->on_first(ports);
    }
    return counts;
}

bool shared_ports_is_guess_unused(const struct address_ports *ports, const struct service *service,
                                  bool has_dropped_clients)
{
    if (!service->is_guessed) {
        return false;
    }
    return known_ports_are_empty(&ports->known)
               ? !has_dropped_clients
               : !known_ports_have(&ports->known, service->ports->protocol, service->ports->first);
}

bool shared_ports_learn(const struct shared_ports *shared, struct address_ports *ports,
                        const struct service *service, bool has_dropped_clients,
                        const struct trace *delivered, uint64_t now_us)
{
    bool was_unused = shared_ports_is_guess_unused(ports, service, has_dropped_clients);

    shared_ports_add_sample(shared, ports, delivered, 1U << TRACE_DELIVERED, now_us);
    return was_unused != shared_ports_is_guess_unused(ports, service, has_dropped_clients);
}

void shared_ports_note_edit(struct address_ports *ports)
{
    known_ports_note_edit(&ports->known, get_seconds(clock_monotonic_us()));
}

bool shared_ports_are_needed(const struct shared_ports *shared)
{
    return !queue_empty(&shared->turns);
}

static void write_ports(const struct address_ports *ports, int32_t now_s, struct json_writer *w)
{
    const struct known_port *known = ports->known.ports;

    json_write_key(w, IP_TEXT(&ports->address));
    json_write_array_begin(w);
    for (size_t i = 0; i < KNOWN_PORTS_MAX && known[i].protocol != 0; i++) {
        json_write_array_begin(w);
        json_write_integer(w, known[i].protocol);
        json_write_integer(w, known[i].number);
        json_write_integer(w, now_s - known[i].served_s);
        json_write_array_end(w);
    }
    json_write_array_end(w);
}

void shared_ports_write(struct shared_ports *shared, struct json_writer *w)
{
    int32_t now_s = get_seconds(clock_monotonic_us());
    struct queue visited;

    queue_init(&visited);
    json_write_object_begin(w);
    for (size_t n = 0; n < TOLD_ADDRESSES_MAX && !queue_empty(&shared->turns);) {
        struct address_ports *ports =
            queue_object(queue_pop(&shared->turns), struct address_ports, link);

        queue_push(&visited, &ports->link);
        if (!known_ports_are_empty(&ports->known)) {
            write_ports(ports, now_s, w);
            n++;
        }
    }
    json_write_object_end(w);
    queue_move(&shared->turns, &visited);
}

static void read_ports(const struct shared_ports *shared, struct address_ports *ports,
                       const json_t *list, int32_t now_s)
{
    bool knew_none = known_ports_are_empty(&ports->known);

    for (size_t i = 0; i < MIN(json_array_size(list), KNOWN_PORTS_MAX); i++) {
        const json_t *item = json_array_get(list, i);
        json_int_t protocol = json_integer_value(json_array_get(item, 0));
        json_int_t number = json_integer_value(json_array_get(item, 1));
        json_int_t age_s = json_integer_value(json_array_get(item, 2));

        if ((protocol == IPPROTO_TCP || protocol == IPPROTO_UDP) && number > 0 &&
            number <= UINT16_MAX && age_s >= 0) {
            known_ports_merge(&ports->known,
                              (struct known_port){(uint8_t)protocol, (uint16_t)number,
                                                  now_s - (int32_t)MIN(age_s, AGE_MAX_S)});
        }
    }
    if (knew_none && !known_ports_are_empty(&ports->known)) {
        shared->on_first(ports);
    }
}

void shared_ports_read(const struct shared_ports *shared, const json_t *told)
{
    int32_t now_s = get_seconds(clock_monotonic_us());
    json_t *object = (json_t *)told; /* jansson's iterators take no const. */

    for (void *i = json_object_iter(object); i != NULL; i = json_object_iter_next(object, i)) {
        struct address_ports *ports = NULL;
        struct ip address;

        if (ip_parse(json_object_iter_key(i), &address)) {
            ports = hash_table_object(hash_table_find(&shared->table, &address, sizeof address),
                                      struct address_ports, entry);
        }
        if (ports != NULL) {
            read_ports(shared, ports, json_object_iter_value(i), now_s);
        }
    }
}
