#include "traffic/health/waiting_targets.h"

#include "traffic/kernel/nat.h"
#include "traffic/kernel/nfnetlink.h"
#include "traffic/kernel/rule_text.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/sets.h"
#include "traffic/net/trial_mark.h"

#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <string.h>

#define WAITING_MS 2000 /* As in WAITING_TARGETS_SET. */

/* nft 1.0.6 knows the type of a flow's port only behind these tests. */
#define OF_TCP "    $ version # ct protocol tcp "

#define LISTEN "ct original $ daddr"
#define PORT   LISTEN " . ct original proto-dst"
#define WAY    PORT " . ct reply $ saddr . ct reply proto-src"
#define FLOW   PORT " . ct original $ saddr . ct original proto-src"
#define CLIENT LISTEN " . ct original $ saddr . ct original proto-src"

#define SOURCE     "ct reply $ daddr"
#define SOURCE_WAY SOURCE " . ct original proto-dst . ct reply $ saddr . ct reply proto-src"

// clang-format off

/* OF begins the rules for the flows whose target is noted as KEY. */
#define PROOF_CHAINS(SUFFIX, OF, KEY)                                                              \
    "chain doubts_skip" SUFFIX " {\n"                                                              \
    OF KEY " @proven" SUFFIX "_$ accept\n"                                                         \
    "}\n"                                                                                          \
    "chain doubts_answer" SUFFIX " {\n"                                                            \
    OF LISTEN " @held_$ add @proven" SUFFIX "_$ { " KEY " }\n"                                     \
    OF "delete @doubted_$ { " KEY " }\n"                                                           \
    OF "delete @unanswered_$ { " FLOW " }\n"                                                       \
    OF LISTEN " @retried_ranges_$ update @open_$ { " PORT " }\n"                                   \
    "}\n"

#define TARGET_RULES(OF, KEY)                                                                      \
    PROOF_CHAINS("", OF, KEY)                                                                      \
    PROOF_CHAINS("_own", OF, KEY)                                                                  \
    "chain doubts_note {\n"                                                                        \
    OF "add @doubted_$ { " KEY " }\n"                                                              \
    "}\n"

static const char plain_rules[] = TARGET_RULES(OF_TCP, WAY);

/* A node with source pools has these two instead. */
static const char usual_source_rules[] = TARGET_RULES(OF_TCP SOURCE " != @source_addresses_$ ", WAY);
static const char pool_source_rules[] = TARGET_RULES(OF_TCP SOURCE " @source_addresses_$ ", SOURCE_WAY);

/* These come before the rules of the families, which are appended to their chains.
 *
 * A reset that has ended its flow lets the repeated SYN choose anew. After an ICMP error the flow
 * stays until its target is diverted. An error for an unconfirmed flow is this node's own: it is a
 * target's fault only if there is no route, and otherwise the word of a firewall. */
static const char first_rules[] =
    "chain doubts_select {\n}\n"
    "chain doubts_note {\n}\n"
    "chain doubts_hide {\n}\n"
    "chain doubts_unanswered {\n}\n"

    "chain doubts_request {\n"
    "    jump doubts_unanswered\n"
    "    jump doubts_select\n"
    "    jump doubts_note\n"
    "}\n"

    "chain doubts_refusal {\n"
    "    meta l4proto tcp ct status ! dying accept\n"
    "    ct status ! confirmed icmp code > 1 accept\n"
    "    ct status ! confirmed icmpv6 code != { 0, 3 } accept\n"
    "    jump doubts_select\n"
    "    jump doubts_note\n"
    "}\n";

static const char family_rules[] =
    WAITING_TARGETS_SET("~ . inet_service")
    PROVEN_TARGETS_SET("proven", "~ . inet_service")
    PROVEN_TARGETS_SET("proven_own", "~ . inet_service")

    /* The ports of ranges that have served a client. Any other may rightly be closed. */
    "set open_$ { type ~ . inet_service; flags dynamic, timeout; timeout 1h; size 65536; }\n"

    /* A client's refusals are hidden for 1.5 s, which covers its first two SYNs. So it gets the third
     * one, unless the daemon has just diverted a target: the client may have met a further one. */
    "set hiding_$ { type ~ . ~ . inet_service; flags dynamic, timeout; timeout 1500ms;"
    " size 65536; }\n"
    "set hidden_$ { type ~ . ~ . inet_service; flags dynamic, timeout; timeout 5s; size 65536; }\n"

    /* The SYNs for targets that aren't proven, as no silent one is. Clients pause for up to 4 s
     * between the first SYNs. */
    "set unanswered_$ { type ~ . inet_service . ~ . inet_service; flags dynamic, timeout;"
    " timeout 5s; size 65536; }\n"

    "chain doubts_unanswered {\n"
    OF_TCP LISTEN " @held_$ update @unanswered_$ { " FLOW " }\n"
    "}\n"

    "chain doubts_repeat_$ {\n"
    "    $ daddr . tcp dport . $ saddr . tcp sport @unanswered_$"
    " meta priority set $ daddr . meta priority map @spares_$\n"
    "}\n"

    /* Returns only for a port with the second try. */
    "chain doubts_select {\n"
    OF_TCP PORT " @retried_$ return\n"
    OF_TCP LISTEN " @retried_ranges_$ " PORT " @open_$ return\n"
    "}\n"

    "chain doubts_count_$ {\n"
    OF_TCP LISTEN " . ct reply $ saddr . ct reply proto-src @reset_ports_$ return\n"
    OF_TCP LISTEN " . ct reply $ saddr @reset_hosts_$\n"
    "}\n"

    "chain doubts_hide {\n"
    OF_TCP "tcp flags & rst == rst tcp dport != " TRIAL_PORTS_TEXT " " LISTEN " @second_tries_$"
    " jump doubts_count_$\n"
    "}\n"

    /* A statement that finds its set full ends the rule, and then the refusal passes. */
    "chain doubts_refusal {\n"
    OF_TCP CLIENT " @hiding_$ goto doubts_hide\n"
    OF_TCP CLIENT " @hidden_$ " LISTEN " @excused_$ goto doubts_hide\n"
    OF_TCP CLIENT " @hidden_$ delete @open_$ { " PORT " } accept\n"
    OF_TCP "add @hidden_$ { " CLIENT " } add @hiding_$ { " CLIENT " } goto doubts_hide\n"
    "}\n";

static const char last_rules[] =
    "chain doubts_select {\n    accept\n}\n"
    "chain doubts_hide {\n    drop\n}\n";

// clang-format on

void waiting_targets_write_rules(struct buffer *text, bool has_source_pools)
{
    buffer_append_string(text, first_rules);
    for (size_t i = 0; i < 2; i++) {
        const struct rule_family *family = &rule_families[i];

        rule_text_expand(text, family, family_rules);
        if (has_source_pools) {
            rule_text_expand(text, family, usual_source_rules);
            rule_text_expand(text, family, pool_source_rules);
        } else {
            rule_text_expand(text, family, plain_rules);
        }
    }
    buffer_append_string(text, last_rules);
}

struct reader {
    int family;
    bool is_direct;
    void (*visit)(void *data, const struct waiting_target *waiting);
    void *data;
};

static uint16_t get_port(const uint8_t *bytes)
{
    return (uint16_t)(bytes[0] << 8 | bytes[1]);
}

/* Each field of a key is padded to four bytes. False: KEY has another layout. */
static bool read_key(const struct reader *reader, const struct nlattr *key,
                     struct waiting_target *waiting)
{
    size_t size = reader->family == 4 ? 4 : 16;
    const uint8_t *bytes = mnl_attr_get_payload(key);

    if (mnl_attr_get_payload_len(key) != size + 8 + (reader->is_direct ? 0 : size)) {
        return false;
    }
    memcpy(waiting->address.bytes, bytes, size);
    waiting->port = get_port(bytes + size);
    bytes += size + 4;
    if (reader->is_direct) {
        memcpy(&waiting->target_id, bytes, sizeof waiting->target_id);
    } else {
        memcpy(waiting->target.bytes, bytes, size);
        waiting->target_port = get_port(bytes + size);
    }
    return true;
}

static void read_elements(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    const struct reader *reader = data;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        const struct nlattr *left = nfnetlink_find_nested(item, NFTA_SET_ELEM_EXPIRATION);
        const struct nlattr *key =
            nfnetlink_find_nested(nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);
        struct waiting_target waiting = {.address.family = reader->family,
                                         .target.family = reader->family,
                                         .is_direct = reader->is_direct};

        if (left != NULL && key != NULL && read_key(reader, key, &waiting)) {
            uint64_t left_ms = be64toh(mnl_attr_get_u64(left));

            waiting.waited_ms = left_ms < WAITING_MS ? (uint32_t)(WAITING_MS - left_ms) : 0;
            reader->visit(reader->data, &waiting);
        }
    }
}

int waiting_targets_read(struct mnl_socket *socket, bool is_direct,
                         void (*visit)(void *data, const struct waiting_target *waiting),
                         void *data, struct error *error)
{
    int code = ERROR_NONE;

    for (size_t i = 0; i < 2 && code == ERROR_NONE; i++) {
        alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
        struct nlmsghdr *request =
            nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETSETELEM,
                            is_direct ? NFPROTO_NETDEV : NFPROTO_INET, NLM_F_DUMP);
        struct reader reader = {rule_families[i].number, is_direct, visit, data};

        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, RULESET_TABLE);
        mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET,
                          reader.family == 4 ? "doubted_ip" : "doubted_ip6");
        code = nfnetlink_request(socket, request, read_elements, &reader, error);
    }
    return code;
}

static void add_unanswered(void *data, const struct raw_element *element)
{
    const size_t size = element->family == 4 ? 4 : 16;
    struct flow key = {.protocol = IPPROTO_TCP,
                       .client.family = element->family,
                       .address.family = element->family};

    if (element->key_size == 2 * (size + 4)) {
        memcpy(key.address.bytes, element->key, size);
        key.port = get_port(element->key + size);
        memcpy(key.client.bytes, element->key + size + 4, size);
        key.client_port = get_port(element->key + 2 * size + 4);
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
