#include "traffic/host/port_learning.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* The ports of a VIP that are known to be open. Allocated on demand, as few VIPs need them. */
struct wide_ports {
    struct address_ports ports;
    struct host_path_vip *entry;
};

struct address_ports *port_learning_get_ports(struct host_path_vip *entry)
{
    if (entry->wide == NULL) {
        entry->wide = xcalloc(1, sizeof(*entry->wide));
        entry->wide->entry = entry;
    }
    return &entry->wide->ports;
}

struct host_path_vip *port_learning_get_entry(struct address_ports *ports)
{
    return queue_object(ports, struct wide_ports, ports)->entry;
}

void port_learning_follow(struct shared_ports *shared, struct host_path_vip *entry, bool is_edited)
{
    if (is_edited && entry->wide != NULL) {
        shared_ports_note_edit(&entry->wide->ports);
    }
    if (entry->wide != NULL || shared_ports_concern(get_service(entry))) {
        shared_ports_follow(shared, port_learning_get_ports(entry), get_service(entry));
    }
}

void port_learning_forget(struct shared_ports *shared, struct host_path_vip *entry)
{
    if (entry->wide != NULL) {
        shared_ports_forget(shared, &entry->wide->ports);
        free(entry->wide);
    }
}

bool port_learning_is_guess_unused(const struct host_path_vip *entry)
{
    return entry->wide != NULL &&
           shared_ports_is_guess_unused(&entry->wide->ports, get_service(entry),
                                        entry->has_dropped_clients);
}

void port_learning_take_traces(const struct shared_ports *shared, const struct vips *vips,
                               const struct buffer *buffer, uint64_t now_us,
                               void (*on_change)(struct host_path_vip *entry))
{
    const struct trace *traces = (const void *)buffer->data;

    for (size_t i = 0; i < buffer->size / sizeof(*traces); i++) {
        const struct vip *vip =
            traces[i].stage == TRACE_DELIVERED ? vips_find(vips, &traces[i].address) : NULL;
        struct host_path_vip *entry = vip == NULL ? NULL : vip->notes->host_path;

        if (entry != NULL && get_service(entry)->is_guessed &&
            shared_ports_learn(shared, port_learning_get_ports(entry), get_service(entry),
                               entry->has_dropped_clients, &traces[i], now_us)) {
            on_change(entry);
        }
    }
}
