/* Reads nftables: filter chains, nat chains that may precede lbstate's, and their jump targets.
 * firewall_legacy.c then adds the rules of iptables-legacy. */
#include "base/xalloc.h"
#include "traffic/dataplane/firewall/firewall_rules.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/dataplane/netlink/table_names.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

#define N_REGISTERS  16
#define REQUEST_SIZE (NFNETLINK_REQUEST_SIZE + 2 * FIREWALL_NAME_SIZE)

struct reader {
    struct firewall *firewall;
    struct mnl_socket *socket;
    struct mnl_socket *inner; /* For requests while SOCKET is in a dump. */
    struct error error;       /* The first error of a request on the socket INNER. */
    size_t chain;

    /* The rule being parsed. REGISTERS says which packet field each nft register holds. */
    struct firewall_test registers[N_REGISTERS];
    enum firewall_action action;
    size_t next_chain;
};

struct member {
    uint8_t low[FIREWALL_VALUE_SIZE];
    uint8_t high[FIREWALL_VALUE_SIZE];
    bool is_end; /* The element ends an interval, and LOW is the first value after that. */
    enum firewall_action action;
    size_t next_chain;
};

struct set {
    struct reader *reader;
    uint32_t flags;
    uint32_t key_size;
    bool is_opaque;
    struct buffer members;
};

static uint32_t get_u32(const struct nlattr *attribute)
{
    return attribute == NULL || mnl_attr_get_payload_len(attribute) != sizeof(uint32_t)
               ? 0
               : ntohl(mnl_attr_get_u32(attribute));
}

static uint32_t get_number(const struct nlattr *nest, uint16_t type)
{
    return get_u32(nfnetlink_find_nested(nest, type));
}

static const char *get_text(const struct nlattr *attribute)
{
    return attribute == NULL ? "" : mnl_attr_get_str(attribute);
}

/* Copies the value of NEST's attribute TYPE. Returns its size, or 0 if missing or too long. */
static size_t get_value(const struct nlattr *nest, uint16_t type, uint8_t out[FIREWALL_VALUE_SIZE])
{
    const struct nlattr *value =
        nfnetlink_find_nested(nfnetlink_find_nested(nest, type), NFTA_DATA_VALUE);
    size_t size = value == NULL ? 0 : mnl_attr_get_payload_len(value);

    memset(out, 0, FIREWALL_VALUE_SIZE);
    if (size == 0 || size > FIREWALL_VALUE_SIZE) {
        return 0;
    }
    memcpy(out, mnl_attr_get_payload(value), size);
    return size;
}

static struct firewall_chain *get_chain(const struct reader *reader, size_t i)
{
    return firewall_at(reader->firewall, chains, firewall_chain, i);
}

/* Sends the request TYPE for the object NAME in CHAIN's table, or for the table if NAME is NULL. In
 * all these requests, attribute 1 names the table and attribute 2 the object. */
static int ask(struct mnl_socket *socket, unsigned type, const struct firewall_chain *chain,
               const char *name, void (*on_message)(void *data, const struct nlmsghdr *message),
               void *data, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[REQUEST_SIZE];
    bool is_dump = type == NFT_MSG_GETRULE || type == NFT_MSG_GETSETELEM;
    struct nlmsghdr *request = nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, type, chain->family,
                                               is_dump ? NLM_F_DUMP : NLM_F_ACK);

    mnl_attr_put_strz(request, NFTA_RULE_TABLE, chain->table);
    if (name != NULL) {
        mnl_attr_put_strz(request, NFTA_RULE_CHAIN, name);
    }
    return nfnetlink_request(socket, request, on_message, data, error);
}

/* Finds or adds the chain NAME of the current table. Returns false if there is no room. */
static bool find_chain(struct reader *reader, const char *name, size_t *ret_index)
{
    const struct firewall_chain *current = get_chain(reader, reader->chain);
    size_t n = firewall_count(reader->firewall, chains, firewall_chain);
    struct firewall_chain chain = {.family = current->family};

    for (*ret_index = 0; *ret_index < n; ++*ret_index) {
        const struct firewall_chain *other = get_chain(reader, *ret_index);

        if (strcmp(other->name, name) == 0 && other->family == current->family &&
            strcmp(other->table, current->table) == 0) {
            return true;
        }
    }
    if (n == FIREWALL_CHAINS_MAX) {
        return false;
    }
    memcpy(chain.table, current->table, sizeof(chain.table));
    snprintf(chain.name, sizeof(chain.name), "%s", name);
    xbuffer_append(&reader->firewall->chains, &chain, sizeof(chain));
    return true;
}

static enum firewall_action read_verdict(struct reader *reader, const struct nlattr *data,
                                         size_t *ret_chain)
{
    const struct nlattr *verdict = nfnetlink_find_nested(data, NFTA_DATA_VERDICT);
    int32_t code = (int32_t)get_number(verdict, NFTA_VERDICT_CODE);

    if (verdict == NULL || code == NFT_CONTINUE) {
        return ACTION_NONE;
    }
    if ((code == NFT_JUMP || code == NFT_GOTO) &&
        find_chain(reader, get_text(nfnetlink_find_nested(verdict, NFTA_VERDICT_CHAIN)),
                   ret_chain)) {
        return code == NFT_JUMP ? ACTION_JUMP : ACTION_GOTO;
    }
    return code == NF_ACCEPT    ? ACTION_ACCEPT
           : code == NF_DROP    ? ACTION_DROP
           : code == NFT_RETURN ? ACTION_RETURN
                                : ACTION_UNKNOWN;
}

/* Returns the register that DATA's attribute TYPE names, as an index into the reader's REGISTERS.
 * Those have 4 bytes each, so the number of a 16-byte register is converted. */
static size_t get_register(const struct nlattr *data, uint16_t type)
{
    uint32_t number = get_number(data, type);

    return (number >= NFT_REG32_00 ? number - NFT_REG32_00 : (number - NFT_REG_1) * 4) %
           N_REGISTERS;
}

static struct firewall_test make_opaque(size_t offset)
{
    struct firewall_test test = firewall_make_test(offset, 1);

    test.is_opaque = true;
    return test;
}

static void forget_registers(struct reader *reader)
{
    for (size_t i = 0; i < N_REGISTERS; i++) {
        reader->registers[i] = make_opaque(IMAGE_AT(opaque));
    }
}

#define MEMBER(name) firewall_make_test(IMAGE_AT(name), sizeof(((struct packet_image *)NULL)->name))

static struct firewall_test load_payload(const struct nlattr *data)
{
    uint32_t base = get_number(data, NFTA_PAYLOAD_BASE);
    size_t offset = get_number(data, NFTA_PAYLOAD_OFFSET);
    size_t size = get_number(data, NFTA_PAYLOAD_LEN);
    size_t start = base == NFT_PAYLOAD_NETWORK_HEADER ? IMAGE_AT(network) : IMAGE_AT(transport);
    size_t end = base == NFT_PAYLOAD_NETWORK_HEADER ? IMAGE_AT(transport) : IMAGE_AT(in_name);

    if (base == NFT_PAYLOAD_LL_HEADER) {
        return make_opaque(IMAGE_AT(client));
    }
    if (base > NFT_PAYLOAD_TRANSPORT_HEADER || size > FIREWALL_VALUE_SIZE || offset > end - start ||
        size > end - start - offset) {
        return make_opaque(IMAGE_AT(opaque));
    }
    return firewall_make_test(start + offset, size);
}

static struct firewall_test load_meta(const struct nlattr *data)
{
    switch (get_number(data, NFTA_META_KEY)) {
    case NFT_META_PROTOCOL:
        return MEMBER(ether_type);
    case NFT_META_NFPROTO:
        return MEMBER(family);
    case NFT_META_L4PROTO:
        return MEMBER(protocol);
    case NFT_META_IIF:
        return MEMBER(in_index);
    case NFT_META_OIF:
        return MEMBER(out_index);
    case NFT_META_IIFNAME:
        return MEMBER(in_name);
    case NFT_META_OIFNAME:
        return MEMBER(out_name);
    default:
        return make_opaque(IMAGE_AT(opaque));
    }
}

static struct firewall_test load_flow(const struct nlattr *data)
{
    const struct nlattr *direction = nfnetlink_find_nested(data, NFTA_CT_DIRECTION);
    bool is_original = direction == NULL || mnl_attr_get_u8(direction) == 0;
    struct firewall_test opaque = make_opaque(IMAGE_AT(opaque));

    switch (get_number(data, NFTA_CT_KEY)) {
    case NFT_CT_STATE:
        return MEMBER(state);
    case NFT_CT_STATUS:
        return MEMBER(status);
    case NFT_CT_DIRECTION:
        return MEMBER(direction);
    case NFT_CT_PROTOCOL:
        return MEMBER(protocol);
    case NFT_CT_PROTO_DST:
        return is_original ? MEMBER(original_port) : opaque;
    case NFT_CT_DST_IP:
        return is_original ? firewall_make_test(IMAGE_AT(original_address), 4) : opaque;
    case NFT_CT_DST_IP6:
        return is_original ? MEMBER(original_address) : opaque;
    case NFT_CT_SRC:
    case NFT_CT_SRC_IP:
    case NFT_CT_SRC_IP6:
        return is_original ? make_opaque(IMAGE_AT(client)) : opaque;
    default:
        return opaque;
    }
}

static struct firewall_test load_route(const struct nlattr *data)
{
    uint32_t flags = get_number(data, NFTA_FIB_FLAGS);

    if (flags == NFTA_FIB_F_DADDR && get_number(data, NFTA_FIB_RESULT) == NFT_FIB_RESULT_ADDRTYPE) {
        return MEMBER(route_type);
    }
    return make_opaque((flags & NFTA_FIB_F_SADDR) != 0 ? IMAGE_AT(client) : IMAGE_AT(opaque));
}

static struct firewall_test load_masked(const struct reader *reader, const struct nlattr *data)
{
    struct firewall_test test = reader->registers[get_register(data, NFTA_BITWISE_SREG)];
    uint8_t mask[FIREWALL_VALUE_SIZE];
    uint8_t flipped[FIREWALL_VALUE_SIZE];

    test.is_opaque |= get_value(data, NFTA_BITWISE_MASK, mask) == 0;
    test.is_opaque |= get_value(data, NFTA_BITWISE_XOR, flipped) == 0;
    for (size_t i = 0; i < FIREWALL_VALUE_SIZE && !test.is_opaque; i++) {
        test.mask[i] &= mask[i];
        test.is_opaque = flipped[i] != 0;
    }
    return test;
}

/* Stores TEST in the register that DATA's attribute TYPE names. Without that attribute, the
 * expression writes to the packet or its flow instead, which counts as ACTION_MARK. */
static void store(struct reader *reader, const struct nlattr *data, uint16_t type,
                  struct firewall_test test)
{
    size_t first = get_register(data, type);

    if (nfnetlink_find_nested(data, type) == NULL) {
        reader->action = ACTION_MARK;
        return;
    }
    /* A value may span up to four registers, so forget the next three. Later loads refill them. */
    for (size_t i = first; i < first + FIREWALL_VALUE_SIZE / 4 && i < N_REGISTERS; i++) {
        reader->registers[i] = i == first ? test : make_opaque(IMAGE_AT(opaque));
    }
}

static struct firewall_test begin_test(const struct reader *reader, size_t index, size_t size)
{
    struct firewall_test test = reader->registers[index];

    if (size == 0 || size > test.size) {
        test.is_opaque = true;
    } else {
        test.size = (uint8_t)size;
    }
    return test;
}

static void add_comparison(struct reader *reader, const struct nlattr *data)
{
    uint32_t operation = get_number(data, NFTA_CMP_OP);
    uint8_t low[FIREWALL_VALUE_SIZE];
    uint8_t high[FIREWALL_VALUE_SIZE];
    struct firewall_test test =
        begin_test(reader, get_register(data, NFTA_CMP_SREG), get_value(data, NFTA_CMP_DATA, low));

    memcpy(high, low, sizeof(high));
    if (operation == NFT_CMP_LTE || operation == NFT_CMP_GT) {
        memset(low, 0, sizeof(low));
    } else if (operation == NFT_CMP_GTE || operation == NFT_CMP_LT) {
        memset(high, 0xff, sizeof(high));
    }
    test.is_inverted =
        operation == NFT_CMP_NEQ || operation == NFT_CMP_GT || operation == NFT_CMP_LT;
    firewall_add_range(reader->firewall, &test, low, high);
    firewall_add_test(reader->firewall, &test);
}

static void add_range(struct reader *reader, const struct nlattr *data)
{
    uint8_t low[FIREWALL_VALUE_SIZE];
    uint8_t high[FIREWALL_VALUE_SIZE];
    struct firewall_test test = begin_test(reader, get_register(data, NFTA_RANGE_SREG),
                                           get_value(data, NFTA_RANGE_FROM_DATA, low));

    test.is_opaque |= get_value(data, NFTA_RANGE_TO_DATA, high) == 0;
    test.is_inverted = get_number(data, NFTA_RANGE_OP) == NFT_RANGE_NEQ;
    firewall_add_range(reader->firewall, &test, low, high);
    firewall_add_test(reader->firewall, &test);
}

static void on_set(void *data, const struct nlmsghdr *message)
{
    struct set *set = data;

    set->flags = get_u32(nfnetlink_find(message, NFTA_SET_FLAGS));
    set->key_size = get_u32(nfnetlink_find(message, NFTA_SET_KEY_LEN));
}

static void on_members(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *item = NULL;
    struct set *set = data;

    while ((item = nfnetlink_next(list, item)) != NULL) {
        struct member member = {
            .is_end = (get_number(item, NFTA_SET_ELEM_FLAGS) & NFT_SET_ELEM_INTERVAL_END) != 0};

        set->is_opaque |= get_value(item, NFTA_SET_ELEM_KEY, member.low) == 0 ||
                          nfnetlink_find_nested(item, NFTA_SET_ELEM_KEY_END) != NULL;
        memcpy(member.high, member.low, sizeof(member.high));
        member.action = read_verdict(set->reader, nfnetlink_find_nested(item, NFTA_SET_ELEM_DATA),
                                     &member.next_chain);
        xbuffer_append(&set->members, &member, sizeof(member));
    }
}

/* Orders set elements by value. At equal values, an interval's end precedes the next's start. */
static int compare_members(const void *a, const void *b)
{
    const struct member *first = a;
    const struct member *second = b;
    int order = memcmp(first->low, second->low, sizeof(first->low));

    return order != 0 ? order : second->is_end - first->is_end;
}

/* Sets HIGH of each of the sorted MEMBERS to the value before the next member. */
static void close_intervals(struct member *members, size_t n, size_t key_size)
{
    for (size_t i = 0; i < n; i++) {
        size_t at = key_size;

        memset(members[i].high, 0, key_size);
        if (i + 1 < n) {
            memcpy(members[i].high, members[i + 1].low, key_size);
        }
        do {
            members[i].high[--at]--;
        } while (at > 0 && members[i].high[at] == 0xff);
    }
}

/* Reads SET's elements if it is anonymous. A named set isn't read: it may be huge, or change. */
static void read_set(struct set *set, const char *name)
{
    struct reader *reader = set->reader;
    const struct firewall_chain chain = *get_chain(reader, reader->chain);

    set->is_opaque = reader->error.code != ERROR_NONE ||
                     ask(reader->inner, NFT_MSG_GETSET, &chain, name, on_set, set,
                         &reader->error) != ERROR_NONE ||
                     (set->flags & NFT_SET_ANONYMOUS) == 0 || set->key_size > FIREWALL_VALUE_SIZE;
    if (set->is_opaque || ask(reader->inner, NFT_MSG_GETSETELEM, &chain, name, on_members, set,
                              &reader->error) != ERROR_NONE) {
        return;
    }
    buffer_sort(&set->members, sizeof(struct member), compare_members);
    if ((set->flags & NFT_SET_INTERVAL) != 0) {
        close_intervals((void *)set->members.data, set->members.size / sizeof(struct member),
                        set->key_size);
    }
}

/* Returns the test for a set lookup. A key of several fields can't be evaluated. If such a key has
 * a field that differs between clients, the test counts as matching only some clients. */
static struct firewall_test begin_lookup(const struct reader *reader, size_t first, size_t key_size)
{
    struct firewall_test test = begin_test(reader, first, key_size);

    for (size_t i = first; key_size > test.size && i < first + key_size / 4 && i < N_REGISTERS;
         i++) {
        size_t offset = reader->registers[i].offset;

        if (offset == IMAGE_AT(client) || offset == IMAGE_AT(network) + IPV4_SOURCE_AT ||
            offset == IMAGE_AT(network) + IPV6_SOURCE_AT) {
            return make_opaque(IMAGE_AT(client));
        }
    }
    return test;
}

/* Makes a rule of one MEMBER of a verdict map, with the tests that precede the map. Then adds those
 * tests again, for the next member's rule. */
static void add_branch(struct reader *reader, struct firewall_test test,
                       const struct member *member)
{
    struct firewall *firewall = reader->firewall;
    size_t first = firewall->n_ended_tests;
    size_t end = firewall_count(firewall, tests, firewall_test);

    firewall_add_range(firewall, &test, member->low, member->high);
    firewall_add_test(firewall, &test);
    firewall_end_rule(firewall, reader->chain, member->action, member->next_chain);
    for (size_t i = first; i < end; i++) {
        struct firewall_test copy = *firewall_at(firewall, tests, firewall_test, i);

        firewall_add_test(firewall, &copy);
    }
}

static void add_lookup(struct reader *reader, const struct nlattr *data)
{
    const struct nlattr *result = nfnetlink_find_nested(data, NFTA_LOOKUP_DREG);
    bool is_verdict = nfnetlink_is_u32(result, NFT_REG_VERDICT);
    struct set set = {.reader = reader};
    struct firewall_test test;

    read_set(&set, get_text(nfnetlink_find_nested(data, NFTA_LOOKUP_SET)));
    test = begin_lookup(reader, get_register(data, NFTA_LOOKUP_SREG), set.key_size);
    test.is_opaque |= set.is_opaque;
    test.is_inverted = (get_number(data, NFTA_LOOKUP_FLAGS) & NFT_LOOKUP_F_INV) != 0;
    for (size_t at = 0; at < set.members.size && !set.is_opaque; at += sizeof(struct member)) {
        const struct member *member = (const void *)(set.members.data + at);

        if (member->is_end) {
            continue;
        }
        if (!is_verdict) {
            firewall_add_range(reader->firewall, &test, member->low, member->high);
        } else if (member->action != ACTION_NONE) {
            add_branch(reader, test, member);
        }
    }
    if (!is_verdict || set.is_opaque) {
        firewall_add_test(reader->firewall, &test);
    }
    if (is_verdict) {
        reader->action = set.is_opaque ? ACTION_UNKNOWN : ACTION_NONE;
    } else if (result != NULL) {
        store(reader, data, NFTA_LOOKUP_DREG, make_opaque(IMAGE_AT(opaque)));
    }
    buffer_close(&set.members);
}

static_assert((int)NFTA_TARGET_NAME == NFTA_MATCH_NAME && (int)NFTA_TARGET_INFO == NFTA_MATCH_INFO,
              "a target is read as a match");

static void add_extension(struct reader *reader, const struct nlattr *data, bool is_target)
{
    const char *name = get_text(nfnetlink_find_nested(data, NFTA_MATCH_NAME));
    const struct nlattr *info = nfnetlink_find_nested(data, NFTA_MATCH_INFO);
    const void *bytes = info == NULL ? "" : mnl_attr_get_payload(info);
    size_t size = info == NULL ? 0 : mnl_attr_get_payload_len(info);

    if (is_target) {
        reader->action = firewall_get_xt_action(name, bytes, size);
        if (reader->action == ACTION_TRANSLATE) {
            reader->firewall->destination =
                firewall_get_xt_destination(get_chain(reader, reader->chain)->family, bytes, size);
        }
    } else {
        firewall_add_xt_match(reader->firewall, name, get_number(data, NFTA_MATCH_REV), bytes,
                              size);
    }
}

/* Parses an expression that loads a register. Returns false if KIND is no such expression. */
static bool read_load(struct reader *reader, const char *kind, const struct nlattr *data)
{
    if (strcmp(kind, "payload") == 0) {
        store(reader, data, NFTA_PAYLOAD_DREG, load_payload(data));
    } else if (strcmp(kind, "meta") == 0) {
        store(reader, data, NFTA_META_DREG, load_meta(data));
    } else if (strcmp(kind, "ct") == 0) {
        store(reader, data, NFTA_CT_DREG, load_flow(data));
    } else if (strcmp(kind, "fib") == 0) {
        store(reader, data, NFTA_FIB_DREG, load_route(data));
    } else if (strcmp(kind, "bitwise") == 0) {
        store(reader, data, NFTA_BITWISE_DREG, load_masked(reader, data));
    } else if (strcmp(kind, "immediate") == 0 &&
               get_number(data, NFTA_IMMEDIATE_DREG) != NFT_REG_VERDICT) {
        store(reader, data, NFTA_IMMEDIATE_DREG, make_opaque(IMAGE_AT(opaque)));
    } else {
        return false;
    }
    return true;
}

static void read_expression(struct reader *reader, const char *kind, const struct nlattr *data)
{
    struct firewall *firewall = reader->firewall;

    if (read_load(reader, kind, data) || strcmp(kind, "counter") == 0 || strcmp(kind, "log") == 0) {
        return;
    }
    if (strcmp(kind, "cmp") == 0) {
        add_comparison(reader, data);
    } else if (strcmp(kind, "range") == 0) {
        add_range(reader, data);
    } else if (strcmp(kind, "lookup") == 0) {
        add_lookup(reader, data);
    } else if (strcmp(kind, "immediate") == 0) {
        reader->action = read_verdict(reader, nfnetlink_find_nested(data, NFTA_IMMEDIATE_DATA),
                                      &reader->next_chain);
    } else if (strcmp(kind, "reject") == 0) {
        reader->action = ACTION_DROP;
    } else if (strcmp(kind, "nat") == 0 || strcmp(kind, "redir") == 0) {
        reader->action = ACTION_TRANSLATE;
    } else if (strcmp(kind, "notrack") == 0) {
        /* Set the flag now: a later verdict in the same rule may overwrite ACTION_UNTRACK. */
        firewall->has_untracking = true;
        if (get_chain(reader, reader->chain)->priority < FIREWALL_TRACKING_PRIORITY) {
            reader->action = ACTION_UNTRACK;
        } else {
            firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
        }
    } else if (strcmp(kind, "match") == 0 || strcmp(kind, "target") == 0) {
        add_extension(reader, data, strcmp(kind, "target") == 0);
    } else if (strcmp(kind, "limit") == 0) {
        /* A rate limit treats some clients differently: those that exceed it. */
        firewall_add_opaque(firewall, IMAGE_AT(client),
                            (get_number(data, NFTA_LIMIT_FLAGS) & NFT_LIMIT_F_INV) == 0);
    } else if (strcmp(kind, "dynset") == 0 || strcmp(kind, "connlimit") == 0) {
        firewall_add_opaque(firewall, IMAGE_AT(client), false);
    } else if (strcmp(kind, "queue") == 0 || strcmp(kind, "synproxy") == 0) {
        reader->action = ACTION_UNKNOWN;
    } else {
        firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
        forget_registers(reader);
    }
}

static void on_rule(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *list = nfnetlink_find(message, NFTA_RULE_EXPRESSIONS);
    const struct nlattr *expression = NULL;
    struct reader *reader = data;

    forget_registers(reader);
    reader->action = ACTION_NONE;
    reader->next_chain = 0;
    while ((expression = nfnetlink_next(list, expression)) != NULL) {
        read_expression(reader, get_text(nfnetlink_find_nested(expression, NFTA_EXPR_NAME)),
                        nfnetlink_find_nested(expression, NFTA_EXPR_DATA));
    }
    firewall_end_rule(reader->firewall, reader->chain, reader->action, reader->next_chain);
}

static void on_table(void *data, const struct nlmsghdr *message)
{
    *(bool *)data = (get_u32(nfnetlink_find(message, NFTA_TABLE_FLAGS)) & NFT_TABLE_F_DORMANT) != 0;
}

static bool is_for_ip(const struct firewall_chain *chain)
{
    return chain->family == NFPROTO_INET || chain->family == NFPROTO_IPV4 ||
           chain->family == NFPROTO_IPV6 ||
           (chain->family == NFPROTO_NETDEV && chain->hook == NF_NETDEV_INGRESS);
}

/* Adds CHAIN, with DEVICE if not NULL. An ingress chain needs a device, or else is skipped. */
static void append_chain(struct reader *reader, struct firewall_chain chain,
                         const struct nlattr *device)
{
    snprintf(chain.device, sizeof(chain.device), "%s", get_text(device));
    if ((chain.hook != NF_INET_INGRESS || device != NULL) &&
        firewall_count(reader->firewall, chains, firewall_chain) < FIREWALL_CHAINS_MAX) {
        xbuffer_append(&reader->firewall->chains, &chain, sizeof(chain));
    }
}

static void on_chain(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *hook = nfnetlink_find(message, NFTA_CHAIN_HOOK);
    const struct nlattr *devices = nfnetlink_find_nested(hook, NFTA_HOOK_DEVS);
    const struct nlattr *device = NULL;
    struct reader *reader = data;
    struct firewall_chain chain = {
        .hook = get_number(hook, NFTA_HOOK_HOOKNUM),
        .priority = (int32_t)get_number(hook, NFTA_HOOK_PRIORITY),
        .drops = nfnetlink_is_u32(nfnetlink_find(message, NFTA_CHAIN_POLICY), NF_DROP),
        .is_base = true,
        .family = nfnetlink_get_family(message),
    };
    bool is_dormant = false;

    snprintf(chain.table, sizeof(chain.table), "%s",
             get_text(nfnetlink_find(message, NFTA_CHAIN_TABLE)));
    snprintf(chain.name, sizeof(chain.name), "%s",
             get_text(nfnetlink_find(message, NFTA_CHAIN_NAME)));
    if (hook == NULL && strcmp(chain.table, "nat") == 0 && strcmp(chain.name, "DOCKER") == 0) {
        chain.is_base = false;
        chain.has_published_ports = reader->firewall->has_docker = true;
        chain.hook = NF_INET_PRE_ROUTING;
        append_chain(reader, chain, NULL);
    }
    if (hook == NULL || !is_for_ip(&chain) || strcmp(chain.table, RULESET_TABLE) == 0 ||
        reader->error.code != ERROR_NONE ||
        ask(reader->inner, NFT_MSG_GETTABLE, &chain, NULL, on_table, &is_dormant, &reader->error) !=
            ERROR_NONE ||
        is_dormant) {
        return;
    }
    if (nfnetlink_is_text(nfnetlink_find(message, NFTA_CHAIN_TYPE), "nat")) {
        reader->firewall->has_nat[0] |= chain.family != NFPROTO_IPV6;
        reader->firewall->has_nat[1] |= chain.family != NFPROTO_IPV4;
        chain.is_nat = true;
        /* Skip nat chains after lbstate's, such as the large ones of Docker and Kubernetes. */
        if (chain.hook != NF_INET_PRE_ROUTING || chain.priority > RULESET_TRANSLATION_PRIORITY) {
            return;
        }
    }
    if (chain.family == NFPROTO_NETDEV) {
        chain.hook = NF_INET_INGRESS;
    }
    if (devices == NULL) {
        append_chain(reader, chain, nfnetlink_find_nested(hook, NFTA_HOOK_DEV));
    }
    while ((device = nfnetlink_next(devices, device)) != NULL) {
        append_chain(reader, chain, device);
    }
}

static bool has_generation(uint32_t generation)
{
    struct error error = ERROR_INIT;
    struct mnl_socket *socket = NULL;
    uint32_t now = 0;
    bool is_known = nfnetlink_open(&socket, &error) == ERROR_NONE &&
                    nfnetlink_get_generation(socket, &now, &error) == ERROR_NONE;

    nfnetlink_close(socket);
    return is_known && now == generation;
}

static int read_chains(struct reader *reader, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, NFPROTO_UNSPEC, NLM_F_DUMP);
    int code = nfnetlink_request(reader->socket, request, on_chain, reader, error);

    /* The list grows during this loop, because each jump appends its chain. */
    for (; code == ERROR_NONE &&
           reader->chain < firewall_count(reader->firewall, chains, firewall_chain);
         reader->chain++) {
        const struct firewall_chain chain = *get_chain(reader, reader->chain);

        code = ask(reader->socket, NFT_MSG_GETRULE, &chain, chain.name, on_rule, reader, error);
    }
    if (code == ERROR_NONE && reader->error.code != ERROR_NONE) {
        *error = reader->error;
        code = (int)error->code;
    }
    return code;
}

int firewall_read(struct firewall *firewall, bool insists, struct error *error)
{
    struct reader reader = {.firewall = firewall, .error = ERROR_INIT};
    int code = nfnetlink_open(&reader.socket, error);

    code = code != ERROR_NONE ? code : nfnetlink_open(&reader.inner, error);
    code = code != ERROR_NONE
               ? code
               : nfnetlink_get_generation(reader.socket, &firewall->generation, error);
    code = code != ERROR_NONE ? code : read_chains(&reader, error);
    nfnetlink_close(reader.inner);
    nfnetlink_close(reader.socket);
    return code != ERROR_NONE ? code : firewall_read_legacy(firewall, insists, error);
}

bool firewall_may_differ(const struct firewall *firewall, bool insists)
{
    return firewall->has_legacy || firewall_finds_legacy(insists) ||
           !has_generation(firewall->generation);
}
