#include "traffic/dataplane/samples/served.h"

#include "traffic/dataplane/netlink/sets.h"

#include <netinet/in.h>
#include <string.h>

/* Looks up ADDRESS . PROTOCOL . PORT in SET. */
static int find_in(struct mnl_socket *socket, bool is_direct, const char *set,
                   const struct ip *address, uint8_t protocol, uint16_t port, struct error *error)
{
    size_t size = ip_size(address);
    uint8_t key[16 + 8] = {0}; /* Each field is padded to four bytes. */

    memcpy(key, address->bytes, size);
    key[size] = protocol;
    key[size + 4] = (uint8_t)(port >> 8);
    key[size + 5] = (uint8_t)port;
    return sets_look_up(socket, (struct set_name){is_direct, set, address->family}, key, size + 8,
                        NULL, NULL, error);
}

struct reader {
    unsigned age_ms;
    void (*visit)(void *data, const struct ip *address);
    void *data;
};

static void read_element(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct ip address = {.family = element->family};
    size_t size = element->family == 4 ? 4 : 16;

    if (element->key_size == size + 8 && element->left_ms + reader->age_ms >= SERVED_MEMORY_MS) {
        memcpy(address.bytes, element->key, size);
        reader->visit(reader->data, &address);
    }
}

int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                 void (*visit)(void *data, const struct ip *address), void *data,
                 struct error *error)
{
    int rv = ERROR_NONE;

    for (int is_direct = 0; is_direct <= 1 && rv == ERROR_NONE; is_direct++) {
        rv = sets_look_up(socket, (struct set_name){is_direct, "served", family}, NULL, 0,
                          read_element, &(struct reader){age_ms, visit, data}, error);
        rv = sets_allow_missing(rv, error);
    }
    return rv;
}

int served_find_way_back(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                         uint8_t protocol, uint16_t port, bool is_routed, bool *ret_is_served,
                         struct error *error)
{
    const char *set = is_routed || protocol == IPPROTO_UDP ? "served_routed" : "served";
    int rv = find_in(socket, is_direct, set, address, protocol, port, error);

    *ret_is_served = rv == ERROR_NONE;
    return sets_allow_missing(rv, error);
}

int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                uint8_t protocol, uint16_t port, enum clients *ret_clients, struct error *error)
{
    int rv = is_direct ? find_in(socket, true, "failing", address, protocol, port, error)
                       : ERROR_NOT_FOUND;

    *ret_clients = CLIENTS_FAILING;
    if (rv == ERROR_NOT_FOUND) {
        *ret_clients = CLIENTS_SERVED;
        rv = find_in(socket, is_direct, "served", address, protocol, port, error);
    }
    if (rv != ERROR_NONE) {
        *ret_clients = CLIENTS_UNKNOWN;
    }
    return sets_allow_missing(rv, error);
}
