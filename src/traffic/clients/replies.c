#include "traffic/clients/replies.h"

#include "traffic/kernel/sets.h"

#include <string.h>

struct reader {
    enum attempt_stage stage;
    void (*visit)(void *data, const struct open_attempt *attempt);
    void *data;
};

/* Parses a key of the form $client or $flow (replies.nft), whose fields are padded to four bytes.
 * Returns false for any other key. */
static bool read_key(const struct raw_element *element, struct open_attempt *ret_attempt)
{
    const size_t size = element->family == 4 ? 4 : 16;
    const bool is_flow = element->key_size == 2 * size + 12;
    struct open_attempt attempt = {.address.family = element->family,
                                   .client.family = element->family};

    if (!is_flow && element->key_size != 2 * size + 8) {
        return false;
    }
    memcpy(attempt.address.bytes, element->key, size);
    attempt.protocol = element->key[size];
    attempt.port = (uint16_t)(element->key[size + 4] << 8 | element->key[size + 5]);
    memcpy(attempt.client.bytes, element->key + size + 8, size);
    if (is_flow) {
        attempt.client_port =
            (uint16_t)(element->key[2 * size + 8] << 8 | element->key[2 * size + 9]);
    }
    *ret_attempt = attempt;
    return true;
}

static void read_attempt(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct open_attempt attempt;

    if (element->left_ms <= REPLIES_MEMORY_MS && read_key(element, &attempt)) {
        attempt.stage = reader->stage;
        attempt.age_ms = (uint32_t)(REPLIES_MEMORY_MS - element->left_ms);
        reader->visit(reader->data, &attempt);
    }
}

int replies_read(struct mnl_socket *socket,
                 void (*visit)(void *data, const struct open_attempt *attempt), void *data,
                 struct error *error)
{
    static const char *const sets[] = {[ATTEMPT_ARRIVED] = "attempts",
                                       [ATTEMPT_REPLIED] = "replied",
                                       [ATTEMPT_PASSED_ON] = "attempts"};
    int rv = ERROR_NONE;

    for (enum attempt_stage stage = 0; stage <= ATTEMPT_PASSED_ON && rv == ERROR_NONE; stage++) {
        rv = sets_read_raw(socket, stage == ATTEMPT_PASSED_ON, sets[stage], read_attempt,
                           &(struct reader){stage, visit, data}, error);
    }
    return rv;
}

int replies_read_questions(struct mnl_socket *socket,
                           void (*visit)(void *data, const struct open_attempt *attempt),
                           void *data, struct error *error)
{
    return sets_read_raw(socket, false, "questions", read_attempt,
                         &(struct reader){ATTEMPT_ARRIVED, visit, data}, error);
}

int replies_read_silent_ports(struct mnl_socket *socket,
                              void (*visit)(void *data, const struct open_attempt *attempt),
                              void *data, struct error *error)
{
    return sets_read_raw(socket, false, "silent_port_clients", read_attempt,
                         &(struct reader){ATTEMPT_ARRIVED, visit, data}, error);
}

struct client_reader {
    void (*visit)(void *data, const struct known_udp_client *known);
    void *data;
};

static void read_udp_client(void *data, const struct raw_element *element)
{
    const struct client_reader *reader = data;
    struct open_attempt key;

    if (element->left_ms <= REPLIES_UDP_MEMORY_MS && read_key(element, &key)) {
        reader->visit(reader->data, &(struct known_udp_client){key.address, key.port, key.client,
                                                               (uint32_t)element->left_ms});
    }
}

int replies_read_udp_clients(struct mnl_socket *socket,
                             void (*visit)(void *data, const struct known_udp_client *known),
                             void *data, struct error *error)
{
    return sets_read_raw(socket, false, "answered_4", read_udp_client,
                         &(struct client_reader){visit, data}, error);
}
