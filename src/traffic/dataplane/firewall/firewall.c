/* Evaluates the firewall's chains for a packet that is only partly known. */
#include "traffic/dataplane/firewall/firewall_rules.h"

#include "traffic/dataplane/netlink/table_names.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/xt_conntrack.h>
#include <linux/rtnetlink.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>

/* The hook priorities of the kernel's DNAT and SNAT. */
#define DESTINATION_PRIORITY (-100)
#define SOURCE_PRIORITY      100

#define DEPTH_MAX 32

/* The source port of the simulated packet. Any will do: no real rule names one ephemeral port. */
#define CLIENT_PORT 54979

/* A partly known packet (struct packet_image). KNOWN masks the valid bits of VALUE, and VARYING the
 * bits that differ between clients. Any other bit is unknown, but equal for all clients. */
struct packet {
    uint8_t value[sizeof(struct packet_image)];
    uint8_t known[sizeof(struct packet_image)];
    uint8_t varying[sizeof(struct packet_image)];
};

/* Which clients' packets can reach a rule or a verdict. */
enum reach {
    REACH_NONE,
    REACH_SOME, /* Only the packets of clients that a rule has singled out. */
    REACH_ANY,
};

/* Which clients a chain may accept, drop or return, if all clients enter it: each an enum reach. */
struct outcome {
    uint8_t accepts;
    uint8_t drops;
    uint8_t returns;
    bool is_selective;
    bool is_known;
};

struct walk {
    const struct firewall *firewall;
    const struct firewall_way *way;
    bool seeks_nat;   /* Look for other programs' DNAT: an outcome's DROPS then means translated. */
    size_t client_at; /* The offset of the client's address in PACKET. */
    struct packet packet;
    struct outcome outcomes[FIREWALL_CHAINS_MAX]; /* A cache, so that each chain is walked once. */
};

/* Which clients' packets can match a test, and which can fail it. */
struct split {
    enum reach matches;
    enum reach fails;
};

static enum reach least(enum reach a, enum reach b)
{
    return a < b ? a : b;
}

static uint8_t most(enum reach a, enum reach b)
{
    return (uint8_t)(a > b ? a : b);
}

/* Sets SIZE bytes of PACKET. VALUE is NULL if the bytes differ between clients. */
static void put(struct packet *packet, size_t offset, const void *value, size_t size)
{
    if (value == NULL) {
        memset(packet->varying + offset, 0xff, size);
    } else {
        memcpy(packet->value + offset, value, size);
        memset(packet->known + offset, 0xff, size);
    }
}

static void put_bits(struct packet *packet, size_t offset, uint32_t value, uint32_t known)
{
    memcpy(packet->value + offset, &value, sizeof(value));
    memcpy(packet->known + offset, &known, sizeof(known));
}

static void put_address(struct packet *packet, size_t offset, const struct ip *address)
{
    if (address->family != 0) {
        put(packet, offset, address->bytes, ip_size(address));
    }
}

static void put_port(struct packet *packet, size_t offset, uint16_t port)
{
    put(packet, offset, port == 0 ? NULL : &(uint16_t){htons(port)}, sizeof(port));
}

static void put_interface(struct packet *packet, bool is_in, const struct hop_interface *interface)
{
    if (interface->index != 0) {
        put(packet, is_in ? IMAGE_AT(in_name) : IMAGE_AT(out_name), interface->name, IF_NAMESIZE);
        put_bits(packet, is_in ? IMAGE_AT(in_index) : IMAGE_AT(out_index), interface->index, ~0U);
    }
}

static size_t locate_address(int family, bool is_source)
{
    if (family == 4) {
        return IMAGE_AT(network) + (is_source ? IPV4_SOURCE_AT : IPV4_DESTINATION_AT);
    }
    return IMAGE_AT(network) + (is_source ? IPV6_SOURCE_AT : IPV6_DESTINATION_AT);
}

static void put_headers(struct packet *packet, const struct firewall_way *way, bool is_answer,
                        bool has_target)
{
    bool is_ipv4 = way->family == 4;
    size_t source_port = IMAGE_AT(transport) + SOURCE_PORT_AT;
    size_t destination_port = IMAGE_AT(transport) + DESTINATION_PORT_AT;

    put(packet, IMAGE_AT(client), NULL, FIREWALL_VALUE_SIZE);
    put(packet, IMAGE_AT(family), &(uint8_t){is_ipv4 ? NFPROTO_IPV4 : NFPROTO_IPV6}, 1);
    put(packet, IMAGE_AT(ether_type), &(uint16_t){htons(is_ipv4 ? ETH_P_IP : ETH_P_IPV6)}, 2);
    put(packet, IMAGE_AT(protocol), &way->protocol, 1);
    put(packet, IMAGE_AT(network) + (is_ipv4 ? IPV4_PROTOCOL_AT : IPV6_PROTOCOL_AT), &way->protocol,
        1);
    put(packet, locate_address(way->family, !is_answer), NULL, is_ipv4 ? 4 : 16);
    put_address(packet, locate_address(way->family, is_answer),
                has_target ? &way->target : &way->listen);
    if (way->protocol == IPPROTO_ICMPV6) {
        put(packet, IMAGE_AT(transport), &way->icmp_type, 1);
        return;
    }
    put_port(packet, is_answer ? destination_port : source_port, CLIENT_PORT);
    put_port(packet, is_answer ? source_port : destination_port,
             has_target ? way->target_port : way->listen_port);
    if (way->protocol == IPPROTO_TCP) {
        packet->value[IMAGE_AT(transport) + TCP_FLAGS_AT] = is_answer ? TH_SYN | TH_ACK : TH_SYN;
        packet->known[IMAGE_AT(transport) + TCP_FLAGS_AT] =
            TH_FIN | TH_SYN | TH_RST | TH_PUSH | TH_ACK | TH_URG;
    }
}

static void put_flow(struct packet *packet, const struct firewall_way *way, bool is_answer,
                     bool is_translated, bool may_be_untracked)
{
    uint32_t state = is_answer ? NF_CT_STATE_BIT(IP_CT_ESTABLISHED) : NF_CT_STATE_BIT(IP_CT_NEW);

    if (may_be_untracked) {
        put_bits(packet, IMAGE_AT(state), 0, ~(state | NF_CT_STATE_UNTRACKED_BIT));
        put_bits(packet, IMAGE_AT(xt_state), 0, ~(state | XT_CONNTRACK_STATE_UNTRACKED));
        put_bits(packet, IMAGE_AT(status), 0, IPS_DST_NAT);
        return;
    }
    put_bits(packet, IMAGE_AT(state), state, ~0U);
    put_bits(packet, IMAGE_AT(xt_state), state | (is_translated ? XT_CONNTRACK_STATE_DNAT : 0),
             ~(uint32_t)XT_CONNTRACK_STATE_SNAT);
    put_bits(packet, IMAGE_AT(status), is_translated ? IPS_DST_NAT : 0, IPS_DST_NAT);
    put(packet, IMAGE_AT(direction), &(uint8_t){is_answer}, 1);
    /* Set all 16 bytes even for IPv4, since a rule compares the address with its zero padding. */
    if (way->listen.family != 0) {
        put(packet, IMAGE_AT(original_address), way->listen.bytes, sizeof(way->listen.bytes));
    }
    put_port(packet, IMAGE_AT(original_port), way->listen_port);
}

static bool is_before(const struct firewall_chain *chain, int32_t priority)
{
    return chain->hook == NF_INET_INGRESS ||
           ((chain->hook == NF_INET_PRE_ROUTING || chain->hook == NF_INET_LOCAL_OUT) &&
            chain->priority < priority);
}

bool firewall_filters_early(const struct firewall *firewall)
{
    for (size_t i = 0; i < firewall_count(firewall, chains, firewall_chain); i++) {
        const struct firewall_chain *chain = firewall_at(firewall, chains, firewall_chain, i);

        if (chain->is_base && !chain->is_nat && chain->hook == NF_INET_PRE_ROUTING &&
            chain->priority <= RULESET_TRACKED_PRIORITY && (chain->drops || chain->n_rules > 0)) {
            return true;
        }
    }
    return false;
}

static bool meets(const struct firewall_chain *chain, const struct firewall_way *way,
                  bool is_answer, const struct hop_interface *in)
{
    if (!chain->is_base || chain->family == (way->family == 4 ? NFPROTO_IPV6 : NFPROTO_IPV4)) {
        return false;
    }
    switch (chain->hook) {
    case NF_INET_INGRESS:
        return (!way->is_local || !is_answer) && strcmp(chain->device, in->name) == 0;
    case NF_INET_PRE_ROUTING:
        return !way->is_local || !is_answer;
    case NF_INET_LOCAL_IN:
        return way->is_local && !is_answer;
    case NF_INET_LOCAL_OUT:
        return way->is_local && is_answer;
    case NF_INET_POST_ROUTING:
        return !way->is_local || is_answer;
    default:
        return !way->is_local;
    }
}

/* Sets WALK's packet to the one that CHAIN sees, after its arrival on the interface IN. */
static void describe(struct walk *walk, const struct firewall_chain *chain, bool is_answer,
                     const struct hop_interface *in)
{
    const struct firewall_way *way = walk->way;
    struct packet *packet = &walk->packet;
    bool is_leaving = chain->hook == NF_INET_POST_ROUTING;
    bool is_translated = !way->is_floating && !way->is_routed &&
                         (is_answer || !is_before(chain, DESTINATION_PRIORITY));
    bool is_restored = is_answer && is_leaving && chain->priority > SOURCE_PRIORITY;

    memset(packet, 0, sizeof(*packet));
    put_headers(packet, way, is_answer, is_translated && !is_restored);
    /* Add conntrack's state if CHAIN runs after conntrack. ICMPv6 may be untracked, as ND is. */
    if (!is_before(chain, FIREWALL_TRACKING_PRIORITY)) {
        put_flow(packet, way, is_answer, is_translated,
                 way->protocol == IPPROTO_ICMPV6 ||
                     (way->is_floating && walk->firewall->has_untracking));
    }
    if (!is_leaving && chain->hook != NF_INET_LOCAL_OUT) {
        put_interface(packet, true, in);
    }
    if (is_leaving || chain->hook == NF_INET_FORWARD) {
        put_interface(packet, false, is_answer ? &way->front : &way->back);
    }
    if (chain->hook == NF_INET_LOCAL_IN || chain->hook == NF_INET_FORWARD) {
        put_bits(packet, IMAGE_AT(route_type), way->is_local ? RTN_LOCAL : RTN_UNICAST, ~0U);
    }
}

/* Returns false if the known bits of VALUE rule out that it is in RANGE. */
static bool may_be_in(const struct firewall_range *range, const uint8_t *value,
                      const uint8_t *unknown, size_t size, bool is_known)
{
    if (is_known) {
        return memcmp(range->low, value, size) <= 0 && memcmp(value, range->high, size) <= 0;
    }
    if (memcmp(range->low, range->high, size) != 0) {
        return true;
    }
    for (size_t i = 0; i < size; i++) {
        if ((range->low[i] & ~unknown[i]) != value[i]) {
            return false;
        }
    }
    return true;
}

static bool may_have_client(const struct walk *walk, const struct firewall_test *test,
                            const struct firewall_range *range)
{
    struct ip first = {.family = walk->way->family};
    struct ip last = first;
    size_t size = ip_size(&first);

    if (walk->way->may_be_client == NULL || test->offset != walk->client_at || test->size > size) {
        return true;
    }
    for (size_t i = 0; i < size; i++) {
        first.bytes[i] = range->low[i];
        last.bytes[i] = i < test->size ? range->high[i] | (uint8_t)~test->mask[i] : 0xff;
    }
    return walk->way->may_be_client(walk->way->data, &first, &last);
}

static struct split apply_test(const struct walk *walk, const struct firewall_test *test)
{
    const struct packet *packet = &walk->packet;
    uint8_t value[FIREWALL_VALUE_SIZE];
    uint8_t unknown[FIREWALL_VALUE_SIZE];
    struct split split = {REACH_NONE, REACH_ANY};
    bool may_match = test->is_opaque;
    bool is_known = !test->is_opaque;
    bool varies = false;

    for (size_t i = 0; i < test->size; i++) {
        value[i] = packet->value[test->offset + i] & test->mask[i];
        unknown[i] = test->mask[i] & (uint8_t)~packet->known[test->offset + i];
        is_known &= unknown[i] == 0;
        varies |= (packet->varying[test->offset + i] & test->mask[i]) != 0;
    }
    for (size_t i = 0; i < test->n_ranges && !may_match; i++) {
        const struct firewall_range *range =
            firewall_at(walk->firewall, ranges, firewall_range, test->first_range + i);

        may_match = may_be_in(range, value, unknown, test->size, is_known) &&
                    (is_known || may_have_client(walk, test, range));
    }
    if (may_match) {
        split = (struct split){varies ? REACH_SOME : REACH_ANY, is_known ? REACH_NONE : REACH_ANY};
    }
    return test->is_inverted ? (struct split){split.fails, split.matches} : split;
}

static struct split apply_tests(const struct walk *walk, const struct firewall_rule *rule)
{
    struct split all = {REACH_ANY, REACH_NONE};

    for (size_t i = 0; i < rule->n_tests && all.matches != REACH_NONE; i++) {
        struct split one = apply_test(
            walk, firewall_at(walk->firewall, tests, firewall_test, rule->first_test + i));

        all.matches = least(all.matches, one.matches);
        all.fails = most(all.fails, one.fails);
    }
    return all;
}

static const struct outcome anything = {REACH_ANY, REACH_ANY, REACH_ANY, false, true};

static struct outcome walk_chain(struct walk *walk, size_t index, unsigned depth);

/* Returns what RULE does to a matching packet. In the result, the member `returns` stands for the
 * clients whose packets RULE neither accepts nor drops. */
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it. */
static struct outcome act(struct walk *walk, const struct firewall_rule *rule, unsigned depth)
{
    switch (rule->action) {
    case ACTION_ACCEPT:
        return (struct outcome){.accepts = REACH_ANY};
    case ACTION_DROP:
        return walk->seeks_nat ? (struct outcome){.accepts = REACH_ANY}
                               : (struct outcome){.drops = REACH_ANY};
    case ACTION_TRANSLATE:
        return (struct outcome){.drops = REACH_ANY};
    case ACTION_UNTRACK:
        return walk->way->is_floating ? (struct outcome){.returns = REACH_ANY}
                                      : (struct outcome){.drops = REACH_ANY};
    case ACTION_RETURN:
    case ACTION_MARK:
        return (struct outcome){.returns = REACH_ANY};
    case ACTION_JUMP:
    case ACTION_GOTO:
        return depth < DEPTH_MAX ? walk_chain(walk, rule->chain, depth + 1) : anything;
    default:
        return anything;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it. */
static struct outcome walk_chain(struct walk *walk, size_t index, unsigned depth)
{
    const struct firewall_chain *chain = firewall_at(walk->firewall, chains, firewall_chain, index);
    struct outcome outcome = {.is_known = true};
    enum reach reach = REACH_ANY;

    if (walk->outcomes[index].is_known) {
        return walk->outcomes[index];
    }
    /* Store a provisional result, so that a cycle of jumps ends. Rules can seem to have a cycle if
     * they have changed while they were read. */
    walk->outcomes[index] = anything;
    for (size_t i = 0; i < chain->n_rules && reach != REACH_NONE; i++) {
        const struct firewall_rule *rule =
            firewall_at(walk->firewall, rules, firewall_rule, chain->first_rule + i);
        struct split split = apply_tests(walk, rule);
        enum reach matching = least(reach, split.matches);
        struct outcome acted;

        if (matching == REACH_NONE) {
            continue;
        }
        acted = act(walk, rule, depth);
        outcome.accepts = most(outcome.accepts, least(matching, acted.accepts));
        outcome.drops = most(outcome.drops, least(matching, acted.drops));
        outcome.is_selective |=
            acted.is_selective || ((matching == REACH_SOME || split.fails == REACH_SOME) &&
                                   (acted.drops != REACH_NONE || rule->action == ACTION_MARK));
        reach = least(reach, split.fails);
        if (rule->action == ACTION_RETURN || rule->action == ACTION_GOTO) {
            outcome.returns = most(outcome.returns, least(matching, acted.returns));
        } else {
            reach = most(reach, least(matching, acted.returns));
        }
    }
    outcome.returns = most(outcome.returns, reach);
    walk->outcomes[index] = outcome;
    return outcome;
}

static enum firewall_effect get_effect(const struct firewall_chain *chain, struct outcome outcome)
{
    enum reach accepts = most(outcome.accepts, chain->drops ? REACH_NONE : outcome.returns);
    enum reach drops = most(outcome.drops, chain->drops ? outcome.returns : REACH_NONE);

    if (accepts != REACH_ANY) {
        return accepts == REACH_NONE ? FIREWALL_BLOCKS : FIREWALL_ADMITS_SOME;
    }
    if (drops != REACH_ANY) {
        return drops == REACH_NONE ? FIREWALL_PASSES : FIREWALL_DENIES_SOME;
    }
    return FIREWALL_MAY_BLOCK;
}

static void write_label(const struct firewall_chain *chain, char out[FIREWALL_LABEL_SIZE])
{
    const char *family = chain->family == NFPROTO_INET   ? "inet"
                         : chain->family == NFPROTO_IPV4 ? "ip"
                         : chain->family == NFPROTO_IPV6 ? "ip6"
                                                         : "netdev";

    snprintf(out, FIREWALL_LABEL_SIZE, "%s%s %.48s %.48s", family,
             chain->is_legacy ? "tables-legacy" : "", chain->table, chain->name);
    /* Replace unprintable bytes, since the kernel allows any byte in a name. */
    for (; *out != '\0'; out++) {
        if (*out < ' ' || *out > '~') {
            *out = '?';
        }
    }
}

/* Tells whether ufw or firewalld manages the table of BASE, by the chains that they add to it. */
static enum firewall_manager find_manager(const struct firewall *firewall,
                                          const struct firewall_chain *base)
{
    for (size_t i = 0; i < firewall_count(firewall, chains, firewall_chain); i++) {
        const struct firewall_chain *chain = firewall_at(firewall, chains, firewall_chain, i);

        if (chain->family != base->family || chain->is_legacy != base->is_legacy ||
            strcmp(chain->table, base->table) != 0) {
            continue;
        }
        if (strcmp(chain->table, "firewalld") == 0 || strcmp(chain->name, "INPUT_ZONES") == 0) {
            return MANAGER_FIREWALLD;
        }
        if (strcmp(chain->name, "ufw-user-input") == 0 ||
            strcmp(chain->name, "ufw6-user-input") == 0) {
            return MANAGER_UFW;
        }
    }
    return MANAGER_UNKNOWN;
}

/* Returns CHAIN's first DNAT rule that may match WAY, whoever the client is, or NULL. */
static const struct firewall_rule *find_translation(const struct firewall *firewall,
                                                    const struct firewall_chain *chain,
                                                    const struct firewall_way *way)
{
    struct walk walk = {
        .firewall = firewall, .way = way, .client_at = locate_address(way->family, true)};

    describe(&walk, chain, false, &way->front);
    for (size_t i = 0; i < chain->n_rules; i++) {
        const struct firewall_rule *rule =
            firewall_at(firewall, rules, firewall_rule, chain->first_rule + i);

        if (rule->action == ACTION_TRANSLATE && apply_tests(&walk, rule).matches == REACH_ANY) {
            return rule;
        }
    }
    return NULL;
}

/* Returns the rule by which Docker forwards the clients of WAY to a container, or NULL. */
static const struct firewall_rule *find_docker_rule(const struct firewall *firewall,
                                                    const struct firewall_way *way)
{
    for (size_t i = 0; i < firewall_count(firewall, chains, firewall_chain); i++) {
        const struct firewall_chain *chain = firewall_at(firewall, chains, firewall_chain, i);

        if (chain->has_published_ports &&
            chain->family == (way->family == 4 ? NFPROTO_IPV4 : NFPROTO_IPV6)) {
            return find_translation(firewall, chain, way);
        }
    }
    return NULL;
}

bool firewall_find_container(const struct firewall *firewall, uint8_t protocol,
                             const struct probe_target *published,
                             struct probe_target *ret_container)
{
    const struct firewall_way way = {.family = published->address.family,
                                     .protocol = protocol,
                                     .listen = published->address,
                                     .listen_port = (uint16_t)published->port,
                                     .is_local = true,
                                     .is_floating = true};
    const struct firewall_rule *rule = find_docker_rule(firewall, &way);

    if (rule == NULL || rule->destination.port == 0) {
        return false;
    }
    *ret_container = rule->destination;
    return true;
}

static void judge_arrival(const struct firewall *firewall, const struct firewall_way *way,
                          bool is_answer, const struct hop_interface *in,
                          struct firewall_verdict *ret_verdict)
{
    size_t n_chains = firewall_count(firewall, chains, firewall_chain);
    bool is_for_container = way->is_floating && find_docker_rule(firewall, way) != NULL;
    struct walk walk;

    walk.firewall = firewall;
    walk.way = way;
    walk.seeks_nat = false;
    walk.client_at = locate_address(way->family, !is_answer);
    *ret_verdict = (struct firewall_verdict){0};
    for (size_t i = 0; i < n_chains; i++) {
        const struct firewall_chain *chain = firewall_at(firewall, chains, firewall_chain, i);
        struct outcome outcome;
        enum firewall_effect effect;

        if (chain->is_nat || !meets(chain, way, is_answer, in) ||
            (is_for_container &&
             (chain->hook == NF_INET_LOCAL_IN || chain->hook == NF_INET_LOCAL_OUT))) {
            continue;
        }
        describe(&walk, chain, is_answer, in);
        memset(walk.outcomes, 0, n_chains * sizeof(walk.outcomes[0]));
        outcome = walk_chain(&walk, i, 0);
        effect = get_effect(chain, outcome);
        ret_verdict->is_selective |= outcome.is_selective || effect == FIREWALL_ADMITS_SOME;
        if (effect > ret_verdict->effect) {
            ret_verdict->effect = effect;
            ret_verdict->is_before_translation =
                is_before(chain, is_answer ? FIREWALL_TRACKING_PRIORITY : DESTINATION_PRIORITY);
            write_label(chain, ret_verdict->chain);
            ret_verdict->manager = find_manager(firewall, chain);
        }
    }
}

void firewall_judge(const struct firewall *firewall, const struct firewall_way *way, bool is_answer,
                    struct firewall_verdict *ret_verdict)
{
    struct firewall_verdict other;
    bool is_blocked;

    judge_arrival(firewall, way, is_answer, is_answer ? &way->back : &way->front, ret_verdict);
    if (!is_answer || !way->may_answer_at_front) {
        return;
    }
    judge_arrival(firewall, way, true, &way->front, &other);
    is_blocked = ret_verdict->effect == FIREWALL_BLOCKS && other.effect == FIREWALL_BLOCKS;
    if (other.effect > ret_verdict->effect) {
        *ret_verdict = other;
    }
    if (ret_verdict->effect == FIREWALL_BLOCKS && !is_blocked) {
        ret_verdict->effect = FIREWALL_MAY_BLOCK;
    }
}

static enum foreign_nat weigh_nat(const struct firewall_chain *chain, struct outcome outcome)
{
    if (outcome.drops == REACH_NONE) {
        return FOREIGN_NAT_NONE;
    }
    if (outcome.accepts != REACH_NONE || outcome.returns != REACH_NONE) {
        return FOREIGN_NAT_POSSIBLE;
    }
    return chain->priority == RULESET_TRANSLATION_PRIORITY ? FOREIGN_NAT_PROBABLE
                                                           : FOREIGN_NAT_CERTAIN;
}

enum foreign_nat firewall_find_foreign_nat(const struct firewall *firewall,
                                           const struct firewall_way *way,
                                           char chain[FIREWALL_LABEL_SIZE])
{
    size_t n_chains = firewall_count(firewall, chains, firewall_chain);
    enum foreign_nat worst = FOREIGN_NAT_NONE;
    struct walk walk;

    walk.firewall = firewall;
    walk.way = way;
    walk.seeks_nat = true;
    walk.client_at = locate_address(way->family, true);
    for (size_t i = 0; i < n_chains; i++) {
        const struct firewall_chain *base = firewall_at(firewall, chains, firewall_chain, i);
        enum foreign_nat found;

        if (!base->is_nat || !meets(base, way, false, &way->front)) {
            continue;
        }
        describe(&walk, base, false, &way->front);
        memset(walk.outcomes, 0, n_chains * sizeof(walk.outcomes[0]));
        found = weigh_nat(base, walk_chain(&walk, i, 0));
        if (found > worst) {
            worst = found;
            write_label(base, chain);
        }
    }
    return worst;
}
