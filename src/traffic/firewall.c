#include "traffic/firewall.h"

#include "traffic/ruleset.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/xt_conntrack.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>

struct chain {
    uint8_t family;
    char table[NFT_TABLE_MAXNAMELEN];
    char name[NFT_CHAIN_MAXNAMELEN];
    bool is_forward; /* Else it is an input chain. */
    bool drops;
    bool has_exception;
};

static void copy_name(char *out, size_t size, const struct nlattr *attribute)
{
    snprintf(out, size, "%s", attribute == NULL ? "" : mnl_attr_get_str(attribute));
}

static void add_chain(void *data, const struct nlmsghdr *message)
{
    const struct nlattr *hook =
        nfnetlink_find_nested(nfnetlink_find(message, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM);
    struct chain chain = {
        .family = nfnetlink_get_family(message),
        .is_forward = nfnetlink_is_u32(hook, NF_INET_FORWARD),
        .drops = nfnetlink_is_u32(nfnetlink_find(message, NFTA_CHAIN_POLICY), NF_DROP),
    };

    copy_name(chain.table, sizeof(chain.table), nfnetlink_find(message, NFTA_CHAIN_TABLE));
    copy_name(chain.name, sizeof(chain.name), nfnetlink_find(message, NFTA_CHAIN_NAME));
    if ((chain.is_forward || nfnetlink_is_u32(hook, NF_INET_LOCAL_IN)) &&
        (chain.family == NFPROTO_INET || chain.family == NFPROTO_IPV4 ||
         chain.family == NFPROTO_IPV6) &&
        strcmp(chain.table, RULESET_TABLE) != 0) {
        buffer_append(data, &chain, sizeof(chain));
    }
}

static bool is_kind(const struct nlattr *expression, const char *kind)
{
    return nfnetlink_is_text(nfnetlink_find_nested(expression, NFTA_EXPR_NAME), kind);
}

static const struct nlattr *get_argument(const struct nlattr *expression, uint16_t type)
{
    return nfnetlink_find_nested(nfnetlink_find_nested(expression, NFTA_EXPR_DATA), type);
}

static bool is_drop(const struct nlattr *expression)
{
    if (is_kind(expression, "immediate")) {
        const struct nlattr *verdict =
            nfnetlink_find_nested(get_argument(expression, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);

        return nfnetlink_is_u32(nfnetlink_find_nested(verdict, NFTA_VERDICT_CODE), NF_DROP);
    }
    return is_kind(expression, "reject") ||
           (is_kind(expression, "target") &&
            nfnetlink_is_text(get_argument(expression, NFTA_TARGET_NAME), "REJECT"));
}

/* `ct status`, or iptables' `--ctstate DNAT`. */
static bool is_about_translation(const struct nlattr *expression)
{
    const struct nlattr *info = get_argument(expression, NFTA_MATCH_INFO);
    struct xt_conntrack_mtinfo2 match;

    if (is_kind(expression, "ct")) {
        return nfnetlink_is_u32(get_argument(expression, NFTA_CT_KEY), NFT_CT_STATUS);
    }
    if (!is_kind(expression, "match") ||
        !nfnetlink_is_text(get_argument(expression, NFTA_MATCH_NAME), "conntrack") ||
        info == NULL || mnl_attr_get_payload_len(info) < sizeof(match)) {
        return false;
    }
    memcpy(&match, mnl_attr_get_payload(info), sizeof(match));
    return (match.state_mask & XT_CONNTRACK_STATE_DNAT) != 0;
}

static void read_rule(void *data, const struct nlmsghdr *message)
{
    struct chain *chain = data;
    const struct nlattr *list = nfnetlink_find(message, NFTA_RULE_EXPRESSIONS);
    const struct nlattr *expression = NULL;
    bool is_unconditional = true;

    while ((expression = nfnetlink_next(list, expression)) != NULL) {
        chain->has_exception |= is_about_translation(expression);
        chain->drops |= is_unconditional && is_drop(expression);
        is_unconditional &= is_kind(expression, "counter") || is_kind(expression, "log");
    }
}

static int read_rules(struct mnl_socket *socket, struct chain *chain, struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE + sizeof(*chain)];
    struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETRULE, chain->family, NLM_F_DUMP);

    mnl_attr_put_strz(request, NFTA_RULE_TABLE, chain->table);
    mnl_attr_put_strz(request, NFTA_RULE_CHAIN, chain->name);
    return nfnetlink_request(socket, request, read_rule, chain, error);
}

/* The kernel allows any byte in a name. */
static void make_printable(char *name)
{
    for (; *name != '\0'; name++) {
        if (*name < ' ' || *name > '~') {
            *name = '?';
        }
    }
}

static void report_chain(struct buffer *report, struct chain *chain)
{
    const char *family = chain->family == NFPROTO_INET   ? "inet"
                         : chain->family == NFPROTO_IPV4 ? "ip"
                                                         : "ip6";

    make_printable(chain->table);
    make_printable(chain->name);
    buffer_printf(report,
                  "The firewall's chain \"%s %s %s\" drops %s: add the rule \"ct status dnat "
                  "accept\" to it (iptables: \"-m conntrack --ctstate DNAT -j ACCEPT\").\n",
                  family, chain->table, chain->name,
                  chain->is_forward ? "forwarded packets"
                                    : "input, such as pings and packets for backends on this node");
}

int firewall_check(struct mnl_socket *socket, struct buffer *report, unsigned *ret_n_lines,
                   struct error *error)
{
    alignas(struct nlmsghdr) char buffer[NFNETLINK_REQUEST_SIZE];
    const struct nlmsghdr *request =
        nfnetlink_begin(buffer, NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, NFPROTO_UNSPEC, NLM_F_DUMP);
    struct buffer chains = {0};
    int code = nfnetlink_request(socket, request, add_chain, &chains, error);
    unsigned n_lines = 0;

    if (code == ERROR_NONE && buffer_failed(&chains)) {
        code = error_no_memory(error);
    }
    for (size_t i = 0; code == ERROR_NONE && i < chains.size / sizeof(struct chain); i++) {
        struct chain *chain = (struct chain *)(void *)chains.data + i;

        code = read_rules(socket, chain, error);
        if (code == ERROR_NONE && chain->drops && !chain->has_exception) {
            report_chain(report, chain);
            n_lines++;
        }
    }
    buffer_close(&chains);
    if (code == ERROR_NONE) {
        *ret_n_lines = n_lines;
    }
    return code;
}
