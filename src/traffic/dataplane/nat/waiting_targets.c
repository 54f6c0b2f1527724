#include "traffic/dataplane/nat/waiting_targets.h"

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/sets.h"

#include <netinet/in.h>
#include <string.h>

struct reader {
    bool is_direct;
    void (*visit)(void *data, const struct waiting_target *waiting);
    void *data;
};

static void read_element(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct waiting_target waiting = {.target.family = element->family,
                                     .is_direct = reader->is_direct};
    size_t size = element->family == 4 ? 4 : 16;
    const uint8_t *bytes;

    if (element->key_size != size + 8 + (reader->is_direct ? 0 : size)) {
        return;
    }
    bytes = sets_parse_endpoint(element->key, element->family, &waiting.address, &waiting.port);
    if (reader->is_direct) {
        memcpy(&waiting.target_id, bytes, sizeof waiting.target_id);
    } else {
        sets_parse_endpoint(bytes, element->family, &waiting.target, &waiting.target_port);
    }
    if (element->left_ms < WAITING_TARGETS_MEMORY_MS) {
        waiting.waited_ms = (uint32_t)(WAITING_TARGETS_MEMORY_MS - element->left_ms);
    }
    reader->visit(reader->data, &waiting);
}

int waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                         void (*visit)(void *data, const struct waiting_target *waiting),
                         void *data, struct error *error)
{
    return sets_read_raw(socket, is_direct, "doubted", read_element,
                         &(struct reader){is_direct, visit, data}, error);
}

static void add_unanswered(void *data, const struct raw_element *element)
{
    const size_t size = element->family == 4 ? 4 : 16;
    struct flow key = {.protocol = IPPROTO_TCP};

    if (element->key_size == 2 * (size + 4)) {
        const uint8_t *client =
            sets_parse_endpoint(element->key, element->family, &key.address, &key.port);

        sets_parse_endpoint(client, element->family, &key.client, &key.client_port);
        buffer_append(data, &key, sizeof key);
    }
}

int waiting_targets_list_unanswered(struct buffer *out, struct error *error)
{
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    if (code == ERROR_NONE) {
        code = sets_read_raw(socket, false, "unanswered", add_unanswered, out, error);
    }
    nfnetlink_close(socket);
    return code == ERROR_NONE && buffer_failed(out) ? error_no_memory(error) : code;
}

size_t waiting_targets_get_size(enum waiting_set set)
{
    return set <= WAITING_SET_DIRECT_TARGETS ? WAITING_TARGETS_MAX : WAITING_TARGETS_SET_MAX;
}

struct visitor {
    void (*visit)(void *data, const struct ip *address);
    void *data;
};

static void visit_address(void *data, const struct raw_element *element)
{
    const struct visitor *visitor = data;
    struct ip address = {.family = element->family};

    if (element->key_size >= ip_size(&address)) {
        memcpy(address.bytes, element->key, ip_size(&address));
        visitor->visit(visitor->data, &address);
    }
}

int waiting_targets_visit_set(enum waiting_set set, int family,
                              void (*visit)(void *data, const struct ip *address), void *data,
                              struct error *error)
{
    static const char *const names[WAITING_SETS] = {[WAITING_SET_TARGETS] = "doubted",
                                                    [WAITING_SET_DIRECT_TARGETS] = "doubted",
                                                    [WAITING_SET_UNANSWERED] = "unanswered",
                                                    [WAITING_SET_HIDDEN] = "hidden",
                                                    [WAITING_SET_OPEN_PORTS] = "open"};
    const struct set_name name = {set == WAITING_SET_DIRECT_TARGETS, names[set], family};
    const bool is_enough = false;
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    if (code == ERROR_NONE) {
        code = sets_dump(&socket, name, visit_address, &(struct visitor){visit, data}, &is_enough,
                         error);
    }
    nfnetlink_close(socket);
    return sets_allow_missing(code, error);
}
