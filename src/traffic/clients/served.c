#include "traffic/clients/served.h"

#include "traffic/kernel/sets.h"

#include <netinet/in.h>
#include <string.h>

/* Looks up ADDRESS . PROTOCOL . PORT . REST in SET. REST has up to 16 bytes, and may be NULL. */
static int find_in(struct mnl_socket *socket, bool is_direct, const char *set,
                   const struct ip *address, uint8_t protocol, uint16_t port, const void *rest,
                   size_t rest_size, struct error *error)
{
    size_t size = ip_size(address);
    uint8_t key[16 + 8 + 16] = {0}; /* Each field is padded to four bytes. */

    memcpy(key, address->bytes, size);
    key[size] = protocol;
    key[size + 4] = (uint8_t)(port >> 8);
    key[size + 5] = (uint8_t)port;
    if (rest != NULL) {
        memcpy(key + size + 8, rest, rest_size);
    }
    return sets_look_up(socket, (struct set_name){is_direct, set, address->family}, key,
                        size + 8 + rest_size, NULL, NULL, error);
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

static int take_presence(int rv, bool *ret_is_present, struct error *error)
{
    *ret_is_present = rv == ERROR_NONE;
    return sets_allow_missing(rv, error);
}

int served_find_way_back(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                         uint8_t protocol, uint16_t port, bool is_routed, bool *ret_is_served,
                         struct error *error)
{
    const char *set = is_routed || protocol == IPPROTO_UDP ? "served_routed" : "served";
    int rv = find_in(socket, is_direct, set, address, protocol, port, NULL, 0, error);

    return take_presence(rv, ret_is_served, error);
}

static int find_client_in(struct mnl_socket *socket, bool is_direct, const char *set,
                          const struct ip *address, uint16_t port, const struct ip *client,
                          bool *ret_is_present, struct error *error)
{
    int rv = find_in(socket, is_direct, set, address, IPPROTO_TCP, port, client->bytes,
                     ip_size(client), error);

    return take_presence(rv, ret_is_present, error);
}

int served_find_client(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                       uint16_t port, const struct ip *client, struct served_client *ret_client,
                       struct error *error)
{
    int rv = find_client_in(socket, is_direct, "known_clients", address, port, client,
                            &ret_client->is_known, error);

    if (rv == ERROR_NONE) {
        rv = find_client_in(socket, is_direct, "routed_clients", address, port, client,
                            &ret_client->is_routed, error);
    }
    if (rv == ERROR_NONE && !ret_client->is_routed) {
        rv = find_client_in(socket, is_direct, "routed_repeaters", address, port, client,
                            &ret_client->is_routed, error);
    }
    return rv;
}

int served_count_groups(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                        uint8_t protocol, uint16_t port, struct served_groups *ret_groups,
                        struct error *error)
{
    bool is_served[2 * SERVED_GROUPS];

    for (uint32_t i = 0; i < 2 * SERVED_GROUPS; i++) {
        int rv = find_in(socket, is_direct, "served_groups", address, protocol, port, &i, sizeof i,
                         error);

        rv = take_presence(rv, &is_served[i], error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    *ret_groups = (struct served_groups){0};
    for (size_t i = 0; i < SERVED_GROUPS; i++) {
        ret_groups->n_all += is_served[i] || is_served[SERVED_GROUPS + i];
        ret_groups->n_routed += is_served[SERVED_GROUPS + i];
    }
    return ERROR_NONE;
}

int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                uint8_t protocol, uint16_t port, enum clients *ret_clients, struct error *error)
{
    int rv = is_direct ? find_in(socket, true, "failing", address, protocol, port, NULL, 0, error)
                       : ERROR_NOT_FOUND;

    *ret_clients = CLIENTS_FAILING;
    if (rv == ERROR_NOT_FOUND) {
        *ret_clients = CLIENTS_SERVED;
        rv = find_in(socket, is_direct, "served", address, protocol, port, NULL, 0, error);
    }
    if (rv != ERROR_NONE) {
        *ret_clients = CLIENTS_UNKNOWN;
    }
    return sets_allow_missing(rv, error);
}
