#include "traffic/dataplane/netlink/element.h"

#include "base/xalloc.h"

#include <assert.h>
#include <string.h>

static_assert(sizeof(struct element) == 2 * sizeof(struct ip) + 12,
              "elements are compared as bytes");

const struct set_layout set_layouts[SET_ID_MAX] = {
    [SET_HELD] = {"held", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_FORWARDED] = {"forwarded", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_CONNECTIONS] = {"connections", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_REFUSED] = {"refused", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_PORTS] = {"ports", {FIELD_ADDRESS, FIELD_PROTOCOL, FIELD_PORT}, {FIELD_CLASSID}},
    /* The key has only the port's high byte, which 256 ports share. Its low byte is always 0. */
    [SET_INTERVALS] = {"intervals", {FIELD_ADDRESS, FIELD_PROTOCOL, FIELD_PORT}, {FIELD_CLASSID}},
    [SET_TCP_TARGETS] = {"tcp_targets",
                         {FIELD_ADDRESS, FIELD_CLASSID, FIELD_SLOT},
                         {FIELD_TARGET, FIELD_PORT}},
    [SET_UDP_TARGETS] = {"udp_targets",
                         {FIELD_ADDRESS, FIELD_CLASSID, FIELD_SLOT},
                         {FIELD_TARGET, FIELD_PORT}},
    [SET_HOSTS] = {"hosts", {FIELD_ADDRESS, FIELD_CLASSID, FIELD_SLOT}, {FIELD_TARGET}},
    [SET_DEFAULTS] = {"defaults", {FIELD_ADDRESS}, {FIELD_TARGET}},
    [SET_GUARDED_DEFAULTS] = {"guarded_defaults", {FIELD_ADDRESS}, {FIELD_CLASSID}},
    [SET_ALLOWED] = {"allowed", {FIELD_ADDRESS, FIELD_TARGET, FIELD_SLOT}, {FIELD_NONE}},
    [SET_DENIED] = {"denied", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_VISITORS] = {"visitors", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_NODE_SOURCE] = {"node_source", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_LENT_SOURCES] = {"lent_sources", {FIELD_ADDRESS}, {FIELD_TARGET}},
    [SET_SOURCE_POOLS] = {"source_pools", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_SOURCE_SLOTS] = {"source_slots", {FIELD_ADDRESS, FIELD_SLOT}, {FIELD_TARGET}},
    [SET_SOURCE_ADDRESSES] = {"source_addresses", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_KEEPS_SOURCE] = {"keeps_source", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_KEPT_PORTS] = {"kept_ports", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_HAIRPINS] = {"hairpins", {FIELD_ADDRESS, FIELD_TARGET, FIELD_TARGET}, {FIELD_NONE}},
    [SET_SENT_PORTS] = {"sent_ports",
                        {FIELD_ADDRESS, FIELD_PROTOCOL, FIELD_TARGET, FIELD_PORT},
                        {FIELD_NONE}},
    [SET_SENT_HOSTS] = {"sent_hosts", {FIELD_ADDRESS, FIELD_TARGET}, {FIELD_NONE}},
    [SET_UNCHECKED] = {"unchecked", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_RETRIED] = {"retried", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_NONE}},
    [SET_RETRIED_RANGES] = {"retried_ranges", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_UNRETRIED] = {"unretried", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_SECOND_TRIES] = {"second_tries", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_RESET_PORTS] = {"reset_ports", {FIELD_ADDRESS, FIELD_TARGET, FIELD_PORT}, {FIELD_NONE}},
    [SET_RESET_HOSTS] = {"reset_hosts", {FIELD_ADDRESS, FIELD_TARGET}, {FIELD_NONE}},
    [SET_SPARES] = {"spares", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NUMBER}},
    [SET_SPARED] = {"spared", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_PARENTS] = {"parents", {FIELD_ADDRESS}, {FIELD_PARENT}},
    [SET_FLOATING] = {"floating_hosts", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_OTHER_PORTS] = {"other_ports", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_OWN_SENDERS] = {"own_senders", {FIELD_ADDRESS, FIELD_ADDRESS, FIELD_PORT}, {FIELD_TARGET}},
    [SET_UNWATCHED] = {"unwatched", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_TRIAL_PORTS] = {"tried", {FIELD_ADDRESS, FIELD_PROTOCOL, FIELD_PORT}, {FIELD_NONE}},
    [SET_PASSED] = {"passed", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_IDLE_TIMEOUTS] = {"idle_timeouts", {FIELD_ADDRESS}, {FIELD_CLASSID}},
    [SET_UDP_TIMEOUTS] = {"udp_timeouts", {FIELD_ADDRESS}, {FIELD_CLASSID}},
    [SET_UDP_PORT_TIMEOUTS] = {"udp_port_timeouts", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_CLASSID}},
    [SET_LONG_LIVED] = {"idle_pools", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_NONE}},
    [SET_USABLE_PORTS] = {"usable_ports",
                          {FIELD_ADDRESS, FIELD_SLOT, FIELD_TARGET, FIELD_PORT},
                          {FIELD_NONE}},
    [SET_USABLE_HOSTS] = {"usable_hosts", {FIELD_ADDRESS, FIELD_TARGET}, {FIELD_NONE}},
    [SET_AFFINITY_SLOT_TABLES] = {"affinity_pools", {FIELD_CLASSID, FIELD_ADDRESS}, {FIELD_NUMBER}},
    [SET_AFFINITY_SLOTS] = {"affinity_slots",
                            {FIELD_ADDRESS, FIELD_CLASSID, FIELD_SLOT},
                            {FIELD_NUMBER}},
    [SET_AFFINITY_TCP] = {"affinity_tcp",
                          {FIELD_ADDRESS, FIELD_SLOT, FIELD_CLASSID},
                          {FIELD_TARGET, FIELD_PORT}},
    [SET_AFFINITY_UDP] = {"affinity_udp",
                          {FIELD_ADDRESS, FIELD_SLOT, FIELD_CLASSID},
                          {FIELD_TARGET, FIELD_PORT}},
    [SET_AFFINITY_INTERVALS] = {"affinity_intervals",
                                {FIELD_ADDRESS, FIELD_PROTOCOL, FIELD_PORT, FIELD_CLASSID},
                                {FIELD_TARGET}},
    [SET_AFFINITY_TIMEOUTS] = {"affinity_timeouts", {FIELD_ADDRESS, FIELD_SLOT}, {FIELD_NONE}},
    [SET_DIRECT_HELD] = {"held", {FIELD_ADDRESS}, {FIELD_CLASSID}},
    [SET_DIRECT_CONNECTIONS] = {"connections", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_DIRECT_REFUSED] = {"refused", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_DIRECT_DENIED] = {"denied", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_DIRECT_SENT_PORTS] = {"sent_ports",
                               {FIELD_ADDRESS, FIELD_CLASSID, FIELD_PORT},
                               {FIELD_NONE}},
    [SET_DIRECT_SENT_HOSTS] = {"sent_hosts", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NONE}},
    [SET_DIRECT_ALLOWED] = {"allowed", {FIELD_ADDRESS, FIELD_TARGET, FIELD_SLOT}, {FIELD_NONE}},
    [SET_DIRECT_UNWATCHED] = {"unwatched", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_DIRECT_PORTS] = {"ports", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_CLASSID}},
    [SET_DIRECT_INTERVALS] = {"intervals", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_CLASSID}},
    [SET_DIRECT_SLOTS] = {"slots", {FIELD_ADDRESS, FIELD_CLASSID, FIELD_SLOT}, {FIELD_NUMBER}},
    [SET_DIRECT_SPARES] = {"spares", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NUMBER}},
    [SET_DIRECT_HOSTS] = {"hosts", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_TARGET}},
    [SET_DIRECT_DEVICES] = {"devices", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_SLOT}},
    [SET_DIRECT_RETRIED] = {"retried", {FIELD_ADDRESS, FIELD_PORT}, {FIELD_NONE}},
    [SET_DIRECT_OWN] = {"own", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NONE}},
    [SET_DIRECT_AWAY] = {"away", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NONE}},
    [SET_DIRECT_STANDBY] = {"standby", {FIELD_ADDRESS}, {FIELD_NONE}},
    [SET_FORMER_HOSTS] = {"former_hosts", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_TARGET}},
    [SET_FORMER_DEVICES] = {"former_devices", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_SLOT}},
    [SET_FORMER_OWN] = {"former_own", {FIELD_ADDRESS, FIELD_CLASSID}, {FIELD_NONE}},
    [SET_EXCUSED] = {"excused", {FIELD_ADDRESS}, {FIELD_NONE}},
};

void elements_add(struct elements *elements, const struct element *element)
{
    xbuffer_append(&elements->buffer, element, sizeof(*element));
}

void elements_clear(struct elements *elements)
{
    buffer_reset(&elements->buffer);
}

void elements_close(struct elements *elements)
{
    buffer_close(&elements->buffer);
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct element));
}

void elements_sort(struct elements *elements)
{
    buffer_sort(&elements->buffer, sizeof(struct element), compare);
    buffer_unique(&elements->buffer, sizeof(struct element), compare);
}

void elements_subtract(const struct elements *a, const struct elements *b, struct elements *out)
{
    size_t j = 0;

    for (size_t i = 0; i < elements_count(a); i++) {
        const struct element *element = elements_at(a, i);

        while (j < elements_count(b) && compare(elements_at(b, j), element) < 0) {
            j++;
        }
        if (j == elements_count(b) || compare(elements_at(b, j), element) != 0) {
            elements_add(out, element);
        }
    }
}

/* Returns the index of the first element whose address isn't before ADDRESS. */
static size_t find(const struct elements *elements, const struct ip *address)
{
    size_t low = 0;
    size_t high = elements_count(elements);

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (memcmp(&elements_at(elements, middle)->address, address, sizeof(*address)) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool has_at(const struct elements *elements, size_t i, const struct ip *address)
{
    return i < elements_count(elements) &&
           ip_compare(&elements_at(elements, i)->address, address) == 0;
}

void elements_select(const struct elements *elements, const struct ip *address,
                     struct elements *out)
{
    for (size_t i = find(elements, address); has_at(elements, i, address); i++) {
        elements_add(out, elements_at(elements, i));
    }
}

bool elements_have_address(const struct elements *elements, const struct ip *address)
{
    return has_at(elements, find(elements, address), address);
}
