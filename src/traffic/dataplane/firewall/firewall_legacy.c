/* Reads the tables of iptables-legacy. The kernel has validated their sizes and offsets. */
#include "base/xalloc.h"
#include "traffic/dataplane/firewall/firewall_rules.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <linux/netfilter_ipv4/ip_tables.h>
#include <linux/netfilter_ipv6/ip6_tables.h>

static const struct table_kind {
    const char *name;
    int32_t priority;
} kinds[] = {{"raw", NF_IP_PRI_RAW},
             {"mangle", NF_IP_PRI_MANGLE},
             {"filter", NF_IP_PRI_FILTER},
             {"security", NF_IP_PRI_SECURITY}};

#define N_KINDS (sizeof(kinds) / sizeof(kinds[0]))

struct table {
    struct firewall *firewall;
    const struct table_kind *kind;
    bool is_ipv4;
    struct ipt_getinfo info; /* IPv6 has the same layout for INFO and for the header of ENTRIES. */
    struct ipt_get_entries *entries;

    size_t first_chain;
    size_t n_chains;
    size_t starts[FIREWALL_CHAINS_MAX]; /* The offset of each chain's first entry. */
};

/* The parts that struct ipt_entry and struct ip6t_entry have in common. */
struct entry {
    const char *start;
    size_t matches_at;
    size_t target_at;
    size_t size;
    bool is_goto;
};

/* Returns a bit for each table in KINDS that exists. For INSISTS, see firewall_read(). */
static unsigned find_tables(bool is_ipv4, bool insists)
{
    FILE *file = fopen(is_ipv4 ? "/proc/net/ip_tables_names" : "/proc/net/ip6_tables_names", "re");
    unsigned found = 0;
    char text[64];

    if (file == NULL && errno != EACCES) {
        return 0;
    }
    if (file == NULL) {
        /* If x_tables is a module, sysfs shows all tables, so don't assume that `filter` exists. */
        insists &= access("/sys/module/x_tables/initstate", F_OK) != 0;
        for (size_t i = 0; i < N_KINDS; i++) {
            snprintf(text, sizeof(text), "/sys/module/ip%stable_%s/initstate", is_ipv4 ? "" : "6",
                     kinds[i].name);
            if (access(text, F_OK) == 0 || (insists && kinds[i].priority == NF_IP_PRI_FILTER)) {
                found |= 1U << i;
            }
        }
        return found;
    }
    while (fgets(text, sizeof(text), file) != NULL) {
        text[strcspn(text, "\n")] = '\0';
        for (size_t i = 0; i < N_KINDS; i++) {
            found |= strcmp(text, kinds[i].name) == 0 ? 1U << i : 0;
        }
    }
    fclose(file);
    return found;
}

bool firewall_finds_legacy(bool insists)
{
    return find_tables(true, insists) != 0 || find_tables(false, insists) != 0;
}

static struct entry get_entry(const struct table *table, size_t offset)
{
    const void *start = (const char *)table->entries->entrytable + offset;
    const struct ipt_entry *ipv4 = start;
    const struct ip6t_entry *ipv6 = start;

    if (table->is_ipv4) {
        return (struct entry){start, sizeof(*ipv4), ipv4->target_offset, ipv4->next_offset,
                              (ipv4->ip.flags & IPT_F_GOTO) != 0};
    }
    return (struct entry){start, sizeof(*ipv6), ipv6->target_offset, ipv6->next_offset,
                          (ipv6->ipv6.flags & IP6T_F_GOTO) != 0};
}

static const struct xt_entry_target *get_target(struct entry entry)
{
    return (const void *)(entry.start + entry.target_at);
}

static void add_ipv4_tests(struct firewall *firewall, const struct ipt_ip *ip)
{
    firewall_add_equality(firewall, IMAGE_AT(in_name), IF_NAMESIZE, ip->iniface, ip->iniface_mask,
                          (ip->invflags & IPT_INV_VIA_IN) != 0);
    firewall_add_equality(firewall, IMAGE_AT(out_name), IF_NAMESIZE, ip->outiface,
                          ip->outiface_mask, (ip->invflags & IPT_INV_VIA_OUT) != 0);
    firewall_add_equality(firewall, IMAGE_AT(network) + IPV4_SOURCE_AT, 4, &ip->src, &ip->smsk,
                          (ip->invflags & IPT_INV_SRCIP) != 0);
    firewall_add_equality(firewall, IMAGE_AT(network) + IPV4_DESTINATION_AT, 4, &ip->dst, &ip->dmsk,
                          (ip->invflags & IPT_INV_DSTIP) != 0);
    if (ip->proto != 0) {
        firewall_add_equality(firewall, IMAGE_AT(protocol), 1, &(uint8_t){(uint8_t)ip->proto}, NULL,
                              (ip->invflags & IPT_INV_PROTO) != 0);
    }
    if ((ip->flags & IPT_F_FRAG) != 0) {
        firewall_add_opaque(firewall, IMAGE_AT(opaque), false);
    }
}

static void add_ipv6_tests(struct firewall *firewall, const struct ip6t_ip6 *ip)
{
    firewall_add_equality(firewall, IMAGE_AT(in_name), IF_NAMESIZE, ip->iniface, ip->iniface_mask,
                          (ip->invflags & IP6T_INV_VIA_IN) != 0);
    firewall_add_equality(firewall, IMAGE_AT(out_name), IF_NAMESIZE, ip->outiface,
                          ip->outiface_mask, (ip->invflags & IP6T_INV_VIA_OUT) != 0);
    firewall_add_equality(firewall, IMAGE_AT(network) + IPV6_SOURCE_AT, 16, &ip->src, &ip->smsk,
                          (ip->invflags & IP6T_INV_SRCIP) != 0);
    firewall_add_equality(firewall, IMAGE_AT(network) + IPV6_DESTINATION_AT, 16, &ip->dst,
                          &ip->dmsk, (ip->invflags & IP6T_INV_DSTIP) != 0);
    if ((ip->flags & IP6T_F_PROTO) != 0 && ip->proto != 0) {
        firewall_add_equality(firewall, IMAGE_AT(protocol), 1, &(uint8_t){(uint8_t)ip->proto}, NULL,
                              (ip->invflags & IP6T_INV_PROTO) != 0);
    }
}

static enum firewall_action get_action(const struct table *table, struct entry entry,
                                       size_t *ret_chain)
{
    const struct xt_entry_target *target = get_target(entry);
    int verdict;

    if (strcmp(target->u.user.name, XT_STANDARD_TARGET) != 0) {
        return firewall_get_xt_action(target->u.user.name, target->data,
                                      target->u.target_size - sizeof(*target));
    }
    memcpy(&verdict, target->data, sizeof(verdict));
    if (verdict < 0) {
        return verdict == -NF_ACCEPT - 1 ? ACTION_ACCEPT
               : verdict == -NF_DROP - 1 ? ACTION_DROP
               : verdict == XT_RETURN    ? ACTION_RETURN
                                         : ACTION_UNKNOWN;
    }
    /* A rule without a target leads to the next one. */
    if ((const char *)table->entries->entrytable + verdict == entry.start + entry.size) {
        return ACTION_NONE;
    }
    for (size_t i = 0; i < table->n_chains; i++) {
        if (table->starts[i] == (size_t)verdict) {
            *ret_chain = table->first_chain + i;
            return entry.is_goto ? ACTION_GOTO : ACTION_JUMP;
        }
    }
    return ACTION_UNKNOWN;
}

static void add_rule(const struct table *table, size_t chain, struct entry entry)
{
    struct firewall *firewall = table->firewall;
    size_t next_chain = 0;
    enum firewall_action action = get_action(table, entry, &next_chain);

    if (table->is_ipv4) {
        add_ipv4_tests(firewall, (const void *)entry.start);
    } else {
        add_ipv6_tests(firewall, (const void *)entry.start);
    }
    for (size_t at = entry.matches_at; at < entry.target_at;) {
        const struct xt_entry_match *match = (const void *)(entry.start + at);

        firewall_add_xt_match(firewall, match->u.user.name, match->u.user.revision, match->data,
                              match->u.match_size - sizeof(*match));
        at += match->u.match_size;
    }
    firewall_end_rule(firewall, chain, action, next_chain);
}

/* Adds the chain whose entries begin at START. HOOK is NF_INET_NUMHOOKS for a user's chain. */
static void add_chain(struct table *table, size_t start, uint32_t hook)
{
    static const char *const names[] = {"PREROUTING", "INPUT",       "FORWARD",
                                        "OUTPUT",     "POSTROUTING", ""};
    struct firewall_chain chain = {.hook = hook,
                                   .priority = table->kind->priority,
                                   .is_base = hook < NF_INET_NUMHOOKS,
                                   .is_legacy = true,
                                   .family = table->is_ipv4 ? NFPROTO_IPV4 : NFPROTO_IPV6};
    size_t chain_index = 0;

    if (table->first_chain + table->n_chains == FIREWALL_CHAINS_MAX) {
        return;
    }
    chain.drops = chain.is_base && get_action(table, get_entry(table, table->info.underflow[hook]),
                                              &chain_index) == ACTION_DROP;
    snprintf(chain.table, sizeof(chain.table), "%s", table->kind->name);
    snprintf(chain.name, sizeof(chain.name), "%s", names[hook]);
    xbuffer_append(&table->firewall->chains, &chain, sizeof(chain));
    table->starts[table->n_chains++] = start;
}

/* True for the ERROR entry that precedes each user-defined chain, and ends the table. */
static bool is_heading(struct entry entry)
{
    return strcmp(get_target(entry)->u.user.name, XT_ERROR_TARGET) == 0;
}

static void add_table(struct table *table)
{
    struct entry entry;

    table->first_chain = firewall_count(table->firewall, chains, firewall_chain);
    for (uint32_t hook = 0; hook < NF_INET_NUMHOOKS; hook++) {
        if ((table->info.valid_hooks & 1U << hook) != 0) {
            add_chain(table, table->info.hook_entry[hook], hook);
        }
    }
    for (size_t at = 0; at < table->info.size; at += entry.size) {
        entry = get_entry(table, at);
        if (is_heading(entry) && at + entry.size < table->info.size) {
            add_chain(table, at + entry.size, NF_INET_NUMHOOKS);
        }
    }
    for (size_t i = 0; i < table->n_chains; i++) {
        const struct firewall_chain *chain =
            firewall_at(table->firewall, chains, firewall_chain, table->first_chain + i);
        size_t end = chain->is_base ? table->info.underflow[chain->hook] : table->info.size;

        for (size_t at = table->starts[i]; at < end; at += entry.size) {
            entry = get_entry(table, at);
            if (is_heading(entry)) {
                break;
            }
            add_rule(table, table->first_chain + i, entry);
        }
    }
}

static int fetch_table(struct table *table, int fd, struct error *error)
{
    int level = table->is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6;
    socklen_t size = sizeof(table->info);
    struct ipt_getinfo after;

    snprintf(table->info.name, sizeof(table->info.name), "%s", table->kind->name);
    if (getsockopt(fd, level, IPT_SO_GET_INFO, &table->info, &size) != 0) {
        return errno == ENOENT ? ERROR_NONE
                               : error_errno(error, ERROR_IO, errno, "iptables-legacy");
    }
    size = (socklen_t)sizeof(*table->entries) + table->info.size;
    table->entries = xcalloc(1, size);
    memcpy(table->entries->name, table->info.name, sizeof(table->entries->name));
    table->entries->size = table->info.size;
    if (getsockopt(fd, level, IPT_SO_GET_ENTRIES, table->entries, &size) != 0) {
        return error_errno(error, errno == EAGAIN ? ERROR_NOT_FOUND : ERROR_IO, errno,
                           "iptables-legacy");
    }
    /* Fail if the table was replaced meanwhile by one of equal size, whose offsets differ. */
    after = table->info;
    size = sizeof(after);
    if (getsockopt(fd, level, IPT_SO_GET_INFO, &after, &size) != 0 ||
        memcmp(&after, &table->info, sizeof(after)) != 0) {
        return error_errno(error, ERROR_NOT_FOUND, EAGAIN, "iptables-legacy");
    }
    return ERROR_NONE;
}

static int read_family(struct firewall *firewall, bool is_ipv4, bool insists, struct error *error)
{
    unsigned found = find_tables(is_ipv4, insists);
    int code = ERROR_NONE;
    int fd;

    if (found == 0) {
        return ERROR_NONE;
    }
    fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno == EAFNOSUPPORT ? ERROR_NONE
                                     : error_errno(error, ERROR_IO, errno, "iptables-legacy");
    }
    firewall->has_legacy = true;
    for (size_t i = 0; i < N_KINDS && code == ERROR_NONE; i++) {
        struct table table = {.firewall = firewall, .kind = &kinds[i], .is_ipv4 = is_ipv4};

        if ((found & 1U << i) != 0) {
            code = fetch_table(&table, fd, error);
        }
        if (code == ERROR_NONE && table.entries != NULL) {
            add_table(&table);
        }
        free(table.entries);
    }
    close(fd);
    return code;
}

int firewall_read_legacy(struct firewall *firewall, bool insists, struct error *error)
{
    int code = read_family(firewall, true, insists, error);

    return code != ERROR_NONE ? code : read_family(firewall, false, insists, error);
}
