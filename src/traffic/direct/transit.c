#include "traffic/direct/transit.h"

#include "traffic/kernel/rule_text.h"
#include "traffic/kernel/sets.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define MEMORY_MS 30000U

static_assert(TRANSIT_MAX == 256 && MEMORY_MS == 30000, "the rules have these numbers");

#define OF_ANSWER "    tcp flags & (syn | ack) == syn | ack $ saddr @passed_$ "

// clang-format off

/* Tracking hasn't seen the SYN, so the SYN-ACK has no flow. The answers to probes are for this node. */
static const char family_rules[] =
    "set transit_passing_$ { type ~; flags dynamic, timeout; timeout 3s; size 65536; }\n"
    "map transit_lost_$ { type ~ : iface_index; flags dynamic, timeout; timeout 30s; size 256; }\n"

    "chain transit_entry {\n"
    OF_ANSWER "iiftype ether $ saddr != @transit_passing_$ fib daddr type unicast"
    " update @transit_lost_$ { $ saddr : iif }\n"
    "}\n"

    "chain transit_exit {\n"
    OF_ANSWER "delete @transit_lost_$ { $ saddr : iif }\n"
    OF_ANSWER "update @transit_passing_$ { $ saddr }\n"
    "}\n";

// clang-format on

void transit_write_rules(struct buffer *text)
{
    rule_text_expand(text, &rule_families[0], family_rules);
    rule_text_expand(text, &rule_families[1], family_rules);
    buffer_append_string(text,
                         "chain screen {\n    ct state invalid,untracked goto transit_entry\n}\n");
}

struct reader {
    void (*visit)(void *data, const struct lost_answer *lost);
    void *data;
};

static void read_element(void *data, const struct raw_element *element)
{
    const struct reader *reader = data;
    struct lost_answer lost = {.address.family = element->family,
                               .age_ms = MEMORY_MS - (uint32_t)MIN(element->left_ms, MEMORY_MS)};

    if (element->key_size == (element->family == 4 ? 4U : 16U) &&
        element->value_size == sizeof lost.interface) {
        memcpy(lost.address.bytes, element->key, element->key_size);
        memcpy(&lost.interface, element->value, sizeof lost.interface);
        reader->visit(reader->data, &lost);
    }
}

int transit_read(struct mnl_socket *socket,
                 void (*visit)(void *data, const struct lost_answer *lost), void *data,
                 struct error *error)
{
    return sets_read_raw(socket, false, "transit_lost", read_element, &(struct reader){visit, data},
                         error);
}
