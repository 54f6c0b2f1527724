#include "traffic/clients/trace.h"

#include "base/clock.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/sets.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <net/if.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

static const char *const stage_names[TRACE_STAGES] = {"arrived",  "astray",    "unrouted",
                                                      "admitted", "denied",    "passed",
                                                      "answered", "delivered", "refused"};

static const struct family {
    int number;
    const char *protocol;
} families[] = {{4, "ip"}, {6, "ip6"}};

#define N_FAMILIES (sizeof(families) / sizeof(families[0]))

struct reader {
    uint64_t since_us;
    struct buffer *traces;
    struct trace pattern; /* Has the family and the stage of the set being read. */
    size_t n_elements;
};

static bool has_set(enum trace_stage stage, const struct family *family)
{
    return stage != TRACE_ASTRAY || family->number == 4;
}

static void read_elements(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    struct reader *reader = data;
    struct trace trace = reader->pattern;
    size_t size = trace.address.family == 4 ? 4 : 16;
    size_t target_size = trace.stage >= TRACE_PASSED ? size : 0;
    uint64_t passed_ms = (clock_monotonic_us() - reader->since_us) / 1000;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *left = nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION);
        const struct nlattr *key =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);

        reader->n_elements++;
        /* Each field of a key is padded to four bytes. */
        if (left != NULL && key != NULL &&
            mnl_attr_get_payload_len(key) == size + 8 + target_size &&
            be64toh(mnl_attr_get_u64(left)) + passed_ms >= TRACE_MEMORY_MS) {
            const uint8_t *bytes = mnl_attr_get_payload(key);

            memcpy(trace.address.bytes, bytes, size);
            trace.protocol = bytes[size];
            trace.port = (uint16_t)(bytes[size + 4] << 8 | bytes[size + 5]);
            trace.target = (struct ip){0};
            if (target_size > 0 && memcmp(bytes + size + 8, bytes, size) != 0) {
                trace.target.family = trace.address.family;
                memcpy(trace.target.bytes, bytes + size + 8, size);
            }
            buffer_append(reader->traces, &trace, sizeof(trace));
        }
    }
}

static int read_set(struct mnl_socket *socket, struct reader *reader, const struct family *family,
                    enum trace_stage stage, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM, NFPROTO_INET, NLM_F_DUMP);
    char name[32];

    snprintf(name, sizeof(name), "trace_%s_%s", stage_names[stage], family->protocol);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, name);
    reader->pattern = (struct trace){.address.family = family->number, .stage = (uint8_t)stage};
    reader->n_elements = 0;
    return nfnetlink_request(socket, request, read_elements, reader, error);
}

/* Reads the stages in the order in which a packet passes them, so that no packet seems to stop
 * halfway. A set counts as full at half its size, because expired elements take room for a
 * while. */
static int read_family(struct mnl_socket *socket, struct reader *reader,
                       const struct family *family, struct error *error)
{
    size_t size_before = reader->traces->size;
    size_t n_so_far = 0;
    int code = ERROR_NONE;

    for (enum trace_stage stage = 0; stage < TRACE_STAGES && code == ERROR_NONE; stage++) {
        if (has_set(stage, family)) {
            code = read_set(socket, reader, family, stage, error);
            n_so_far += reader->n_elements;
        }
        if (reader->n_elements >= TRACE_SET_SIZE / 2 ||
            (stage == TRACE_UNROUTED && n_so_far == 0)) {
            reader->traces->size = size_before;
            break;
        }
    }
    return code;
}

int trace_read(uint64_t since_us, struct buffer *traces, struct error *error)
{
    struct reader reader = {.since_us = since_us, .traces = traces};
    struct mnl_socket *socket = NULL;
    int code = nfnetlink_open(&socket, error);

    for (size_t i = 0; i < N_FAMILIES && code == ERROR_NONE; i++) {
        code = read_family(socket, &reader, &families[i], error);
    }
    nfnetlink_close(socket);
    return code == ERROR_NONE && buffer_failed(traces) ? error_no_memory(error) : code;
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
