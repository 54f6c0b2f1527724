#include "traffic/dataplane/samples/trace.h"

#include "base/clock.h"
#include "traffic/dataplane/netlink/sets.h"

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

static const char *const stage_names[TRACE_STAGES] = {"arrived",  "astray",    "unrouted",
                                                      "admitted", "denied",    "passed",
                                                      "answered", "delivered", "refused"};

struct reader {
    uint64_t since_us;
    struct buffer *traces;
    enum trace_stage stage; /* The stage of the set being read. */
    size_t n_elements;
};

static void read_element(void *data, const struct raw_element *element)
{
    struct reader *reader = data;
    struct trace trace = {.address.family = element->family, .stage = (uint8_t)reader->stage};
    const uint8_t *bytes = element->key;
    size_t size = element->family == 4 ? 4 : 16;
    size_t target_size = trace.stage >= TRACE_PASSED ? size : 0;
    uint64_t passed_ms = (clock_monotonic_us() - reader->since_us) / 1000;

    reader->n_elements++;
    if (element->key_size == size + 8 + target_size &&
        element->left_ms + passed_ms >= TRACE_MEMORY_MS) {
        memcpy(trace.address.bytes, bytes, size);
        trace.protocol = bytes[size];
        trace.port = (uint16_t)(bytes[size + 4] << 8 | bytes[size + 5]);
        if (target_size > 0 && memcmp(bytes + size + 8, bytes, size) != 0) {
            trace.target.family = trace.address.family;
            memcpy(trace.target.bytes, bytes + size + 8, size);
        }
        buffer_append(reader->traces, &trace, sizeof(trace));
    }
}

static int read_set(struct mnl_socket *socket, struct reader *reader, int family,
                    enum trace_stage stage, struct error *error)
{
    char name[32];

    snprintf(name, sizeof(name), "trace_%s", stage_names[stage]);
    reader->stage = stage;
    reader->n_elements = 0;
    return sets_look_up(socket, (struct set_name){false, name, family}, NULL, 0, read_element,
                        reader, error);
}

/* Appends one family's traces. Appends none if a set lists half its capacity: expired elements take
 * room unlisted, so the set may be full and miss packets. Reads the stages in the order in which a
 * packet passes them, so that a packet on its way doesn't seem to have stopped halfway. */
static int read_family(struct mnl_socket *socket, struct reader *reader, int family,
                       struct error *error)
{
    size_t size_before = reader->traces->size;
    size_t n_so_far = 0;
    int code = ERROR_NONE;

    for (enum trace_stage stage = 0; stage < TRACE_STAGES && code == ERROR_NONE; stage++) {
        code = read_set(socket, reader, family, stage, error);
        /* The rules may lack the family, or the sets for traffic.allow. If a later set is missing,
         * the table was just deleted, and the earlier stages alone would look like a loss. */
        code = stage < TRACE_PASSED ? sets_allow_missing(code, error) : code;
        n_so_far += reader->n_elements;
        if (reader->n_elements >= TRACE_SET_SIZE / 2 ||
            (stage == TRACE_UNROUTED && n_so_far == 0)) {
            reader->traces->size = size_before;
            break;
        }
    }
    return code;
}

static int compare_traces(const void *a, const void *b)
{
    const struct trace *first = a;
    const struct trace *second = b;
    int order = ip_compare(&first->address, &second->address);

    order = order != 0 ? order : first->protocol - second->protocol;
    order = order != 0 ? order : first->port - second->port;
    order = order != 0 ? order : ip_compare(&first->target, &second->target);
    return order != 0 ? order : first->stage - second->stage;
}

int trace_read(uint64_t since_us, struct buffer *traces, struct error *error)
{
    struct reader reader = {.since_us = since_us, .traces = traces};
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    for (int family = 4; family <= 6 && code == ERROR_NONE; family += 2) {
        code = read_family(socket, &reader, family, error);
    }
    nfnetlink_close(socket);
    if (code == ERROR_NONE && buffer_failed(traces)) {
        return error_no_memory(error);
    }
    buffer_sort(traces, sizeof(struct trace), compare_traces);
    return code;
}

enum outcome_kind trace_get_outcome(uint8_t protocol, unsigned stages)
{
    if (trace_has(stages, TRACE_DELIVERED)) {
        return OUTCOME_CONNECTED;
    }
    if (!trace_has(stages, TRACE_ARRIVED) || trace_are_all_denied(stages)) {
        return OUTCOME_OPEN;
    }
    if (!trace_has(stages, TRACE_PASSED) || trace_has(stages, TRACE_ANSWERED)) {
        return OUTCOME_UNCLEAR;
    }
    if (trace_has(stages, TRACE_REFUSED)) {
        return OUTCOME_REFUSED;
    }
    return protocol == IPPROTO_TCP ? OUTCOME_NOT_ACCEPTED : OUTCOME_NO_DATAGRAM;
}

struct asymmetric_reader {
    void (*visit)(void *data, const char *entry, const struct ip *client);
    void *data;
};

static void read_asymmetric(void *data, const struct raw_element *element)
{
    const struct asymmetric_reader *reader = data;
    struct ip client = {.family = 4};
    char entry[IF_NAMESIZE];

    if (element->key_size == sizeof entry + 4) {
        memcpy(entry, element->key, sizeof entry);
        entry[sizeof entry - 1] = '\0';
        memcpy(client.bytes, element->key + sizeof entry, 4);
        reader->visit(reader->data, entry, &client);
    }
}

int trace_read_asymmetric(struct mnl_socket *socket,
                          void (*visit)(void *data, const char *entry, const struct ip *client),
                          void *data, struct error *error)
{
    return sets_read_raw(socket, false, "trace_detours", read_asymmetric,
                         &(struct asymmetric_reader){visit, data}, error);
}
