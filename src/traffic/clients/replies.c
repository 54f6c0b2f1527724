#include "traffic/clients/replies.h"

#include "traffic/clients/served.h"
#include "traffic/clients/served_backends.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/kernel/sets.h"

#include <assert.h>
#include <string.h>

static_assert(REPLIES_MEMORY_MS == 3000 && REPLIES_UDP_MEMORY_MS == 300000 && SERVED_GROUPS == 8,
              "The rules have these numbers");

/* The keys of a client's packet, and those of a reply. */
#define PORT            "$ daddr . meta l4proto . th dport"
#define CLIENT          PORT " . $ saddr"
#define FLOW            CLIENT " . th sport"
#define PORT_OF_REPLY   "$ saddr . meta l4proto . th sport"
#define CLIENT_OF_REPLY PORT_OF_REPLY " . $ daddr"
#define FLOW_OF_REPLY   CLIENT_OF_REPLY " . th dport"

#define GREETED "$ daddr . tcp dport . $ saddr . tcp sport"

/* A repeated SYN has the same key. */
#define SYN "$ saddr . tcp sport . tcp sequence"

/* See struct served_groups. The numbers of routed clients follow those of the others. */
#define GROUP(ADDRESS) " . jhash $ " ADDRESS " mod 8 seed 1"

/* A packet with one of the usual first TTLs has passed no router, or one that keeps the TTL. */
#define IS_ROUTED "* != { 64, 128, 255 }"

#define CLIENT_TYPE "type ~ . inet_proto . inet_service . ~"

// clang-format off

#define ATTEMPT_SET(NAME)                                                                          \
    "set " NAME "_$ { " CLIENT_TYPE " . inet_service; flags dynamic, timeout; timeout 3s;"         \
    " size 4096; }\n"

#define TCP_CLIENT_SET(NAME)                                                                       \
    "set " NAME "_$ { " CLIENT_TYPE "; flags dynamic, timeout; timeout 1h; gc-interval 1m;"        \
    " size 65536; }\n"

#define SYN_SET(NAME, TIMEOUT)                                                                     \
    "set " NAME "_$ { typeof " SYN "; flags dynamic, timeout; timeout " TIMEOUT "; size 2048; }\n"

/* A deleted element takes room until the next collection. */
#define UDP_CLIENT_SET(NAME)                                                                       \
    "set " NAME "_$ { " CLIENT_TYPE "; flags dynamic, timeout; timeout 5m; gc-interval 5s;"        \
    " size 16384; }\n"

/* A statement that finds its set full ends the rule. So the size of the set `sampled_clients` limits the
 * followed connections to about a thousand a second. Its timeout lets a repeated SYN through. */
static const char shared_rules[] =
    TCP_CLIENT_SET("known_clients")
    TCP_CLIENT_SET("routed_clients")
    "set sampled_clients_$ { " CLIENT_TYPE "; flags dynamic, timeout; timeout 900ms; size 1024; }\n"
    ATTEMPT_SET("attempts")
    SERVED_SET("served_routed")
    "set served_groups_$ { typeof " PORT " . numgen random mod 1; flags dynamic, timeout;"
    " timeout 1h; gc-interval 1m; size 65536; }\n"

    "chain replies_request {\n"
    "    " CLIENT " @known_clients_$ " CLIENT " != @sampled_clients_$"
    " add @sampled_clients_$ { " CLIENT " } update @known_clients_$ { " CLIENT " }"
    " add @attempts_$ { " FLOW " }\n"
    "}\n"

    "chain replies_completion {\n"
    "    update @known_clients_$ { " CLIENT " }\n"
    "}\n"

    "chain replies_routed {\n"
    "    update @served_routed_$ { " PORT " } update @routed_clients_$ { " CLIENT " }\n"
    "    update @served_groups_$ { " PORT GROUP("saddr") " offset 8 }\n"
    "}\n"

    "chain replies_unrouted {\n"
    "    delete @routed_clients_$ { " CLIENT " }\n"
    "    update @served_groups_$ { " PORT GROUP("saddr") " }\n"
    "}\n";

/* While a port serves nobody with the same way back, any client may show that replies are lost. A real one
 * offers an MSS, and repeats its SYN after a pause. The sizes limit the followed SYNs to 500 a second. */
static const char repetition_rules[] =
    SYN_SET("syns", "4s")
    SYN_SET("fresh_syns", "500ms")
    "set routed_repeaters_$ { " CLIENT_TYPE "; flags dynamic, timeout; timeout 4s; size 4096; }\n"

    "chain replies_unserved {\n"
    "    " SYN " @fresh_syns_$ update @fresh_syns_$ { " SYN " } return\n"
    "    " SYN " @syns_$ goto replies_repetition\n"
    "    tcp option maxseg exists add @fresh_syns_$ { " SYN " } add @syns_$ { " SYN " }\n"
    "}\n";

/* The set `routed_clients` has the clients whose success would show in `served_routed`. These rules come
 * last in their chains. */
static const char routed_rules[] =
    "chain replies_completion {\n"
    "    " IS_ROUTED " goto replies_routed\n"
    "}\n"

    "chain replies_request {\n"
    "    " PORT " != @served_$ goto replies_listening\n"
    "    " IS_ROUTED " " PORT " != @served_routed_$ goto replies_listening\n"
    "}\n"

    "chain replies_repetition {\n"
    "    " IS_ROUTED " update @routed_repeaters_$ { " CLIENT " }\n"
    "}\n";

/* `answered_N` has the clients of which N followed flows in a row were answered; any answer counts as the
 * first. Only answers renew them. `awaited` has the clients whose last followed flow is unanswered, and
 * `questions` has those flows. A client that is answered again after a gap must begin anew. */
static const char udp_rules[] =
    UDP_CLIENT_SET("answered_1")
    UDP_CLIENT_SET("answered_2")
    UDP_CLIENT_SET("answered_3")
    UDP_CLIENT_SET("answered_4")
    UDP_CLIENT_SET("awaited")
    ATTEMPT_SET("questions")
    "set silent_port_clients_$ { " CLIENT_TYPE "; flags dynamic, timeout; timeout 3s; size 4096; }\n"

    "chain replies_silent_port {\n"
    "    $ daddr @held_$ add @silent_port_clients_$ { " CLIENT " } return\n"
    "    $ daddr @floating_hosts_$ add @silent_port_clients_$ { " CLIENT " }\n"
    "}\n"

    "chain replies_udp_request {\n"
    "    " PORT " != @served_routed_$ jump replies_silent_port\n"
    "    " CLIENT " @answered_1_$ " CLIENT " != @sampled_clients_$"
    " add @sampled_clients_$ { " CLIENT " } goto replies_question\n"
    "}\n"

    "chain replies_question {\n"
    "    " CLIENT " @awaited_$"
    " delete @answered_2_$ { " CLIENT " } delete @answered_3_$ { " CLIENT " }\n"
    "    update @awaited_$ { " CLIENT " } add @questions_$ { " FLOW " }"
    " " CLIENT " @answered_4_$ add @attempts_$ { " FLOW " }\n"
    "}\n"

    "chain replies_datagram {\n"
    "    update @served_routed_$ { " PORT_OF_REPLY " }\n"
    "}\n"

    "chain replies_client_datagram {\n"
    "    update @answered_1_$ { " CLIENT_OF_REPLY " }\n"
    "    " FLOW_OF_REPLY " @questions_$ goto replies_answer\n"
    "}\n"

    "chain replies_answer {\n"
    "    delete @questions_$ { " FLOW_OF_REPLY " } delete @attempts_$ { " FLOW_OF_REPLY " }"
    " delete @awaited_$ { " CLIENT_OF_REPLY " }\n"
    "    " CLIENT_OF_REPLY " != @answered_3_$ delete @answered_4_$ { " CLIENT_OF_REPLY " }\n"
    "    " CLIENT_OF_REPLY " @answered_3_$ update @answered_4_$ { " CLIENT_OF_REPLY " }\n"
    "    " CLIENT_OF_REPLY " @answered_2_$ update @answered_3_$ { " CLIENT_OF_REPLY " }\n"
    "    update @answered_2_$ { " CLIENT_OF_REPLY " }\n"
    "    update @served_groups_$ { " PORT_OF_REPLY GROUP("daddr") " }\n"
    "    " CLIENT_OF_REPLY " @answered_4_$ goto backends_known\n"
    "}\n";

static const char translated_first_rules[] =
    "chain replies_request {\n"
    "    meta l4proto udp goto replies_udp_request\n"
    "}\n";

/* Only an element of served.c's set `greeted` lets the ACK be seen. Without room for one, as in a flood, the
 * attempt is forgotten. */
static const char translated_rules[] =
    ATTEMPT_SET("replied")

    "chain replies_syn_ack {\n"
    "    " FLOW_OF_REPLY " @attempts_$ delete @attempts_$ { " FLOW_OF_REPLY " }"
    " update @greeted_$ { $ saddr . th sport . $ daddr . th dport }"
    " add @replied_$ { " FLOW_OF_REPLY " }\n"
    "}\n"

    "chain replies_listening {\n"
    "    $ daddr @held_$ goto replies_unserved\n"
    "    $ daddr @floating_hosts_$ goto replies_unserved\n"
    "}\n"

    "chain replies_repetition {\n"
    "    " GREETED " @greeted_$ update @greeted_$ { " GREETED " } add @replied_$ { " FLOW " }\n"
    "}\n"

    "chain replies_completion {\n"
    "    delete @replied_$ { " FLOW " }\n"
    "}\n"

    "chain replies_reset {\n"
    "    delete @replied_$ { " FLOW " }\n"
    "}\n";

/* A try ends with a reset, and is no client. */
static const char direct_first_rules[] =
    "chain replies_request {\n"
    "    % return\n"
    "}\n";

static const char direct_rules[] =
    "chain replies_listening {\n"
    "    goto replies_unserved\n"
    "}\n"

    "chain replies_repetition {\n"
    "    add @attempts_$ { " FLOW " }\n"
    "}\n"

    "chain replies_completion {\n"
    "    delete @attempts_$ { " FLOW " }\n"
    "}\n"

    /* Clients on the link may keep all targets proven, and must not hide that routed ones are served. */
    "chain replies_ack {\n"
    "    " FLOW " @attempts_$ goto replies_completion\n"
    "    " IS_ROUTED " " PORT " != @served_routed_$ goto replies_completion\n"
    "}\n"

    "chain replies_reset {\n"
    "    delete @attempts_$ { " FLOW " }\n"
    "}\n";

// clang-format on

static void write_both_families(struct buffer *text, const char *rules)
{
    rule_text_expand(text, &rule_families[0], rules);
    rule_text_expand(text, &rule_families[1], rules);
}

static void write_last_rules(struct buffer *text)
{
    write_both_families(text, routed_rules);
    buffer_append_string(text, "chain replies_completion {\n    goto replies_unrouted\n}\n");
}

void replies_write_rules(struct buffer *text)
{
    served_backends_write_rules(text, false);
    buffer_append_string(text, translated_first_rules);
    write_both_families(text, shared_rules);
    write_both_families(text, translated_rules);
    write_both_families(text, udp_rules);
    buffer_append_string(text, "chain replies_datagram {\n    goto replies_client_datagram\n}\n");
    write_both_families(text, repetition_rules);
    write_last_rules(text);
}

void replies_write_direct_rules(struct buffer *text)
{
    served_backends_write_rules(text, true);
    write_both_families(text, direct_first_rules);
    write_both_families(text, shared_rules);
    write_both_families(text, direct_rules);
    write_both_families(text, repetition_rules);
    write_last_rules(text);
}

struct reader {
    enum attempt_stage stage;
    void (*visit)(void *data, const struct open_attempt *attempt);
    void *data;
};

/* Reads a key of the form CLIENT or FLOW. Each field is padded to four bytes. False: it has neither form. */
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
