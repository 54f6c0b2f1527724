#include "traffic/clients/served_backends.h"

#include "traffic/direct/direct.h"
#include "traffic/kernel/sets.h"

#include <string.h>
#include <sys/param.h>

#define KEY_SIZE_MAX (16 + 8 + 16 + 16)

/* Writes the set key for OF and CLIENT (or NULL) into the zeroed KEY. Returns the key's size. */
static size_t write_key(const struct port_backend *of, const struct ip *client,
                        uint8_t key[KEY_SIZE_MAX])
{
    const size_t address_size = ip_size(&of->address);
    const uint32_t id = direct_target_id(&of->backend);
    const size_t backend_size = of->is_direct ? sizeof id : address_size;
    const size_t size = address_size + 8 + backend_size;

    memcpy(key, of->address.bytes, address_size);
    key[address_size] = of->protocol;
    key[address_size + 4] = (uint8_t)(of->port >> 8);
    key[address_size + 5] = (uint8_t)of->port;
    memcpy(key + address_size + 8, of->is_direct ? (const void *)&id : of->backend.bytes,
           backend_size);
    if (client == NULL) {
        return size;
    }
    memcpy(key + size, client->bytes, address_size);
    return size + address_size;
}

static void read_age(void *data, const struct raw_element *element)
{
    *(uint64_t *)data =
        SERVED_BACKENDS_MEMORY_MS - MIN(element->left_ms, SERVED_BACKENDS_MEMORY_MS);
}

static int get_age(struct mnl_socket *socket, const char *set, const struct port_backend *of,
                   const struct ip *client, uint64_t *ret_age_ms, struct error *error)
{
    const struct set_name name = {of->is_direct, set, of->address.family};
    uint8_t key[KEY_SIZE_MAX] = {0};
    const size_t key_size = write_key(of, client, key);

    *ret_age_ms = SERVED_BACKENDS_NEVER;
    return sets_allow_missing(
        sets_look_up(socket, name, key, key_size, read_age, ret_age_ms, error), error);
}

int served_backends_get_age(struct mnl_socket *socket, const struct port_backend *of,
                            bool is_routed, uint64_t *ret_age_ms, struct error *error)
{
    return get_age(socket, is_routed ? "backends_routed" : "backends_served", of, NULL, ret_age_ms,
                   error);
}

int served_backends_find_client(struct mnl_socket *socket, const struct port_backend *of,
                                const struct ip *client, bool *ret_is_known, struct error *error)
{
    uint64_t age_ms;
    int rv = get_age(socket, "backends_clients", of, client, &age_ms, error);

    *ret_is_known = age_ms != SERVED_BACKENDS_NEVER;
    return rv;
}

int served_backends_find_refusal(struct mnl_socket *socket, const struct port_backend *of,
                                 const struct ip *client, bool *ret_is_refused, struct error *error)
{
    uint64_t age_ms;
    int rv = get_age(socket, "backends_refused", of, client, &age_ms, error);

    *ret_is_refused = age_ms != SERVED_BACKENDS_NEVER;
    return rv;
}
