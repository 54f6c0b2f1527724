/* VRRP instances and their groups: the VIPs, and what moves them. */
#include "convert/keepalived.h"

#include "base/utf8.h"
#include "convert/argument.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "convert/name_list.h"
#include "rules/keys/config_rule.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/ties.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ADDRESS_BLOCKS "virtual_ipaddress, virtual_ipaddress_excluded"

/* Of traffic.failover_ms. */
#define FAILOVER_MIN_MS     100
#define FAILOVER_DEFAULT_MS 800
#define FAILOVER_MAX_MS     10000

#define PRIORITY_DEFAULT 100
#define PREEMPT_WAIT_MS  10000 /* Of traffic.prefer. */

/* NULL: BLOCK has no VIP. */
static struct vrrp_instance *instance_of(const struct conversion *c, const struct directive *block)
{
    return conversion_get(c, &block->children, "instance");
}

enum subnet_guess { SUBNET_UNKNOWN, SUBNET_OWN, SUBNET_OTHER };

/* keepalived puts any address on its interface, but lbstate finds the interface by the subnet. The
 * file shows the node's subnet only through the source of the advertisements. */
static enum subnet_guess guess_subnet(struct conversion *c, const struct vip_list *item)
{
    const struct directive *instance = item->entry->parent->parent;
    const char *source =
        directive_arg(directive_find(c, instance, "unicast_src_ip, mcast_src_ip"), 0);
    const char *interface = directive_arg(directive_find(c, instance, "interface"), 0);
    const char *prefix = strchr(item->entry->keyword, '/');
    const struct ip *vip = &item->vip->ip;
    struct ip_subnet subnet;

    if (prefix == NULL || name_in_list(prefix, "/32, /128")) {
        prefix = vip->family == 4 ? "/24" : "/64"; /* The usual sizes. */
    }
    if (strcmp(item->interface, interface) != 0 ||
        !ip_subnet_parse(conversion_printf(c, "%s%s", source, prefix), &subnet) ||
        subnet.address.family != vip->family || ip_is_link_local6(&subnet.address)) {
        return SUBNET_UNKNOWN;
    }
    return ip_subnet_contains(&subnet, vip) ? SUBNET_OWN : SUBNET_OTHER;
}

/* Of several lengths, the shortest counts, because its route has the others. */
static void set_prefix_length(struct conversion *c, struct directive *entry, struct vip_entry *vip)
{
    const char *slash = strchr(entry->keyword, '/');
    const unsigned full = 8 * (unsigned)ip_size(&vip->ip);
    const bool has_route = slash != NULL && directive_arg_after(entry, "noprefixroute") == NULL;
    unsigned length = has_route ? prefix_length_read(slash + 1, &vip->ip) : full;

    if (length == 0) {
        verdict_give(c, entry, CONVERT_LOST,
                     "Its prefix is invalid or too short, so the VIP brings no route. Add the "
                     "route to the nodes' network configuration.");
        length = full;
    }
    if (vip->prefix_length != 0 && vip->prefix_length != length) {
        verdict_give(c, entry, CONVERT_LOST,
                     "The files give the VIP different prefixes. All nodes get the shortest.");
    }
    vip->prefix_length = vip->prefix_length != 0 ? MIN(vip->prefix_length, length) : length;
    if (vip->prefix_length != full) {
        conversion_set(c, &vip->config, PREFIX_LENGTH_KEY,
                       conversion_printf(c, "%u", vip->prefix_length));
    }
}

static struct vip_entry *add_address(struct conversion *c, struct directive *entry)
{
    const char *host = conversion_copy(c, entry->keyword, strcspn(entry->keyword, "/"));
    const char *given = convert_option_named(&c->options->hosts, host);
    struct vip_entry *vip;
    struct ip ip;

    if (!ip_parse(given != NULL ? given : host, &ip)) {
        argument_refuse(c, entry, entry->keyword, "an address");
        return NULL;
    }
    for (size_t i = 0; i < entry->n_args; i++) {
        if (name_in_list(entry->args[i], "dev, label, brd, broadcast, scope")) {
            i++;
        } else if (strcmp(entry->args[i], "noprefixroute") != 0) {
            verdict_give(c, entry, CONVERT_LOST,
                         "Only the first address of the line counts, without its options. Give "
                         "each VIP a line.");
        }
    }
    if (directive_arg_after(entry, "label") != NULL) {
        verdict_on_option(c, entry, "label", "The address has no label. `ip address` shows it.");
    }
    vip = vip_table_add(c, verdict_carry(entry), &ip);
    if (vip != NULL) {
        set_prefix_length(c, entry, vip);
    }
    return vip;
}

static void add_vip(struct conversion *c, struct vrrp_instance *instance, struct directive *entry)
{
    const char *device = directive_arg_after(entry, "dev");
    struct vip_entry *vip = add_address(c, entry);
    struct vip_list *item;

    if (vip == NULL || (vip->n_instances > 0 && vip->instances[vip->n_instances - 1] == instance)) {
        return;
    }
    if (vip->n_instances == CONVERT_NODES_MAX) {
        verdict_give(c, entry, CONVERT_ERROR, "More than %d instances have the address.",
                     CONVERT_NODES_MAX);
        return;
    }
    vip->instances[vip->n_instances++] = instance;
    vip_entry_tie(instance->vips != NULL ? instance->vips->vip : vip, vip);
    device =
        device != NULL ? device : directive_arg(directive_find(c, instance->block, "interface"), 0);
    item = conversion_alloc(c, sizeof *item);
    *item = (struct vip_list){vip, entry, device, instance->vips};
    instance->vips = item;
}

/* Returns the statement that makes BLOCK follow the RFCs, or NULL. */
static struct directive *find_strict(const struct conversion *c, const struct directive *block)
{
    struct directive *d = directive_find(c, block, "strict_mode");

    d = d != NULL ? d
                  : directive_find(c, directive_named(c, block, "global_defs", ""), "vrrp_strict");
    return argument_is_on(d) ? d : NULL;
}

/* keepalived ignores `nopreempt` if the instance starts as the master. */
static void read_priority(struct conversion *c, struct vrrp_instance *instance)
{
    const struct directive *block = instance->block;
    const unsigned number = argument_number(c, directive_find(c, block, "priority"), 0);
    const bool is_owner = number == VRRP_PRIORITY_OWNER;

    instance->priority = number >= 1 && number <= VRRP_PRIORITY_OWNER ? number : PRIORITY_DEFAULT;
    instance->starts_as_master =
        is_owner || (find_strict(c, block) == NULL &&
                     strcmp(directive_arg(directive_find(c, block, "state"), 0), "MASTER") == 0);
    instance->preempts = instance->starts_as_master ||
                         !directive_is(directive_find(c, block, "preempt, nopreempt"), "nopreempt");
}

/* With no_accept, keepalived's firewall rules drop all packets for the VIPs. That is the default of
 * the strict mode, where only VRRP 3 can change it. */
static void read_accept(struct conversion *c, const struct vrrp_instance *instance)
{
    const struct directive *block = instance->block;
    const struct directive *accept = directive_find(c, block, "accept, no_accept");
    const struct directive *version = directive_find(c, block, "version");
    struct directive *strict = find_strict(c, block);
    bool refuses = directive_is(accept, "no_accept");

    if (version == NULL) {
        version = directive_find(c, directive_named(c, block, "global_defs", ""), "vrrp_version");
    }
    if (!refuses && strict != NULL && instance->priority != VRRP_PRIORITY_OWNER &&
        (accept == NULL ||
         (instance->vips->vip->ip.family == 4 && strcmp(directive_arg(version, 0), "3") != 0))) {
        refuses = true;
        verdict_give(c, strict, CONVERT_LOST,
                     "In this mode, keepalived's firewall rules drop the packets for a VIP. Now "
                     "clients reach a floating address, and the ports of a load balancer.");
    }
    for (const struct vip_list *item = instance->vips; item != NULL; item = item->next) {
        item->vip->refuses_clients |= refuses;
    }
}

/* NULL: BLOCK has no VIP. */
static struct vrrp_instance *make_instance(struct conversion *c, struct directive *block)
{
    struct vrrp_instance *instance = conversion_alloc(c, sizeof *instance);

    *instance = (struct vrrp_instance){.block = verdict_carry(block)};
    FOR_DIRECTIVES(addresses, block, ADDRESS_BLOCKS) {
        if (verdict_carry(addresses)->n_args > 0) {
            argument_refuse(c, addresses, addresses->args[0], "a {");
        }
        FOR_DIRECTIVES(entry, addresses, "*") {
            if (!directive_is(entry, KEEPALIVED_READER_LINES)) {
                add_vip(c, instance, entry);
            }
        }
    }
    if (instance->vips == NULL) {
        verdict_give(c, block, CONVERT_LOST, "It has no VIP, so it gives no record.");
        return NULL;
    }
    read_priority(c, instance);
    read_accept(c, instance);
    conversion_put(c, &block->children, "instance", instance);
    return instance;
}

/* Ties the VIPs of the instance NAME to *FIRST, which is NULL for the first instance of a group. */
static void join_group(struct conversion *c, struct directive *entry, const char *name,
                       struct vip_entry **first)
{
    const struct directive *block = directive_named(c, entry, "vrrp_instance", name);
    struct vrrp_instance *instance;

    if (block == NULL) {
        verdict_give(c, entry, CONVERT_LOST, "No file has the instance %s. Name its file, too.",
                     name);
        return;
    }
    verdict_carry(entry);
    instance = instance_of(c, block);
    if (instance != NULL) {
        instance->group = entry->parent->parent;
        *first = *first != NULL ? *first : instance->vips->vip;
        vip_entry_tie(*first, instance->vips->vip);
    }
}

static void add_group(struct conversion *c, struct directive *group)
{
    const struct directive *members = verdict_take(c, verdict_carry(group), "group");
    struct vip_entry *first = NULL;

    if (members == NULL) {
        return;
    }
    FOR_DIRECTIVES(entry, members, "*") {
        if (!directive_is(entry, KEEPALIVED_READER_LINES)) {
            join_group(c, entry, entry->keyword, &first);
        }
        for (size_t i = 0; i < entry->n_args; i++) {
            join_group(c, entry, entry->args[i], &first);
        }
    }
}

void keepalived_add_vips(struct conversion *c)
{
    struct vrrp_instance **end = &c->instances;

    FOR_DIRECTIVES(globals, c->keepalived, "global_defs") {
        verdict_carry(globals);
    }
    FOR_DIRECTIVES(block, c->keepalived, "vrrp_instance") {
        *end = make_instance(c, block);
        end = *end != NULL ? &(*end)->next : end;
    }
    FOR_DIRECTIVES(group, c->keepalived, "vrrp_sync_group") {
        add_group(c, group);
    }
    keepalived_read_tracking(c);
}

/* The highest priority comes first. */
static int compare_instances(const void *left, const void *right)
{
    const struct vrrp_instance *a = *(const struct vrrp_instance *const *)left;
    const struct vrrp_instance *b = *(const struct vrrp_instance *const *)right;

    if (a->full_priority != b->full_priority) {
        return a->full_priority > b->full_priority ? -1 : 1;
    }
    return a->block->number < b->block->number ? -1 : a->block->number > b->block->number;
}

/* Returns the statement for a note about the priority of INSTANCE. */
static struct directive *find_priority(const struct conversion *c,
                                       const struct vrrp_instance *instance)
{
    struct directive *priority = directive_find(c, instance->block, "priority");

    return priority != NULL ? priority : instance->block;
}

static void ask_for_nodes(struct conversion *c, struct directive *priority)
{
    verdict_give(
        c, priority, CONVERT_LOST,
        "The nodes' order is unknown, so the VIP stays on any node that works. For "
        "preemption, name the files of all nodes as NODE=FILE, or give --prefer NODE,NODE.");
}

/* Returns the value of traffic.prefer for the N instances in ORDER, or NULL. A node only takes the
 * VIP from one with a lower priority, so `nopreempt` means nothing at the lowest. */
static const char *derive_preferred(struct conversion *c, struct vrrp_instance *const *order,
                                    size_t n)
{
    struct buffer names = {0};
    size_t n_preempting = 0;
    size_t n_higher = 0;
    unsigned nodes = 0;

    for (; order[n_higher]->full_priority > order[n - 1]->full_priority; n_higher++) {
        n_preempting += order[n_higher]->preempts;
    }
    for (size_t i = 0; i < n_higher && n_preempting > 0; i++) {
        struct directive *priority = find_priority(c, order[i]);

        if (order[i]->block->node == 0) {
            ask_for_nodes(c, priority);
            return NULL;
        }
        if (n_preempting < n_higher && order[i]->preempts) {
            verdict_give(c, priority, CONVERT_LOST,
                         "Another node has `nopreempt`, but a VIP has one rule. So no node "
                         "preempts. To change that, give --prefer NODE,NODE.");
        } else if (n_preempting == n_higher && i > 0 &&
                   order[i]->full_priority == order[i - 1]->full_priority) {
            verdict_give(c, priority, CONVERT_LOST,
                         "%s has the same priority, but now takes the VIP from this node.",
                         c->nodes[order[i - 1]->block->node]);
        }
    }
    if (n_preempting == 0 || n_preempting < n_higher) {
        return NULL;
    }
    /* The nodes that the list leaves out are equal. */
    for (size_t i = 0; i < (n_higher + 1 == n ? n : n_higher); i++) {
        const unsigned node = order[i]->block->node;

        if (node != 0 && (nodes & 1U << node) == 0) {
            buffer_printf(&names, "%s%s", i > 0 ? "," : "", c->nodes[node]);
        }
        nodes |= 1U << node;
    }
    return conversion_take(c, &names);
}

static void judge_preemption(struct conversion *c, const struct vrrp_instance *instance,
                             bool preempts_others)
{
    struct directive *nopreempt = verdict_take(c, instance->block, "nopreempt");
    struct directive *delay = directive_find(c, instance->block, "preempt_delay");

    verdict_take(c, instance->block, "priority");
    if (nopreempt != NULL && instance->starts_as_master) {
        verdict_on_option(c, nopreempt, "nopreempt",
                          "keepalived ignores it with `state MASTER`, or at the priority 255.");
    }
    if (delay == NULL) {
        return;
    }
    if (!preempts_others || instance->starts_as_master || find_strict(c, instance->block) != NULL) {
        verdict_give(c, delay, CONVERT_NEEDLESS,
                     "The node doesn't preempt, or keepalived ignores the delay, as it does with "
                     "`state MASTER`.");
    } else if (argument_time_ms(c, delay, directive_arg(delay, 0)) == PREEMPT_WAIT_MS) {
        verdict_carry(delay);
    } else {
        verdict_give(c, delay, CONVERT_LOST,
                     "Preemption always waits 10 s. If that is too short, remove " TIES_PREFER_KEY
                     ", and move the VIP back by hand.");
    }
}

static void set_preferred(struct conversion *c, struct vip_entry *vip)
{
    const char *preferred = convert_option_of_vip(&c->options->preferred, &vip->ip);
    struct vrrp_instance *order[CONVERT_NODES_MAX];
    const size_t n = vip->n_instances;

    memcpy(order, vip->instances, sizeof order);
    qsort(order, n, sizeof(struct vrrp_instance *), compare_instances);
    if (preferred == NULL && n > 1) {
        preferred = derive_preferred(c, order, n);
    } else if (preferred == NULL && order[0]->preempts &&
               find_priority(c, order[0]) != order[0]->block) {
        ask_for_nodes(c, find_priority(c, order[0]));
    }
    if (preferred != NULL) {
        argument_set(c, vip->origin, &vip->config, TIES_PREFER_KEY, preferred);
        verdict_note_once(c, find_priority(c, order[0]),
                          "The VIP goes back to a preferred node only after that has worked for "
                          "10 s, and only with a quorum.");
    }
    for (size_t i = 0; i < n; i++) {
        judge_preemption(c, order[i],
                         preferred != NULL &&
                             (n == 1 || order[i]->full_priority > order[n - 1]->full_priority));
    }
}

static void compare_with_group(struct conversion *c, struct vip_entry *vip)
{
    const struct vip_entry *first = vip_entry_first_tied(vip);

    if (c->options->preferred.n_items == 0 &&
        strcmp(string_map_get_or_empty(&vip->config, TIES_PREFER_KEY),
               string_map_get_or_empty(&first->config, TIES_PREFER_KEY)) != 0) {
        verdict_give(c, vip->origin, CONVERT_LOST,
                     "It moves with %s, whose priorities differ. Give both one " TIES_PREFER_KEY
                     ".",
                     first->text);
    }
}

static void compare_nodes(struct conversion *c, const struct vip_entry *vip)
{
    const char *lacking;
    unsigned nodes = 0;

    for (size_t i = 0; i < vip->n_instances; i++) {
        nodes |= 1U << vip->instances[i]->block->node;
        for (size_t k = 0; k < vip->n_instances && vip->instances[i]->group != NULL; k++) {
            if (vip->instances[k]->group == NULL) {
                verdict_give(c, vip->instances[k]->block, CONVERT_LOST,
                             "Another node has it in a sync group, which now holds for all nodes.");
            }
        }
    }
    lacking = conversion_find_other_node(c, DIALECT_KEEPALIVED, nodes);
    if (lacking != NULL) {
        verdict_give(c, vip->origin, CONVERT_LOST,
                     "The files of %s lack this VIP, but any node of the cluster may get it. To "
                     "keep it from a node, give it a check that fails there.",
                     lacking);
    }
}

/* Returns the interface that the files give all VIPs, or NULL. */
static const char *find_common_interface(const struct conversion *c)
{
    const char *name = c->instances != NULL ? vrrp_instance_vips(c->instances)->interface : "";
    struct error error = ERROR_INIT;

    for (size_t i = 0; i < c->n_vips; i++) {
        if (c->vips[i]->n_instances == 0) {
            return NULL;
        }
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (const struct vip_list *item = i->vips; item != NULL; item = item->next) {
            if (strcmp(item->interface, name) != 0) {
                return NULL;
            }
        }
    }
    return name[0] != '\0' && strchr(name, '$') == NULL && utf8_valid(name, strlen(name)) &&
                   config_rule_check(keys_find(OF_LAN, "parent"), name, &error) == ERROR_NONE
               ? name
               : NULL;
}

static void name_missing_parent(struct conversion *c, const struct vip_list *item)
{
    const enum subnet_guess guess = guess_subnet(c, item);

    if (guess == SUBNET_OTHER) {
        verdict_give(c, item->entry, CONVERT_LOST,
                     "It seems to be outside the subnet of its node. If so, no node serves it "
                     "until the network's `parent` names the interface.");
    } else if (guess == SUBNET_UNKNOWN && item->interface[0] != '\0') {
        verdict_give(c, item->entry, CONVERT_CARRIED,
                     "Each node uses its interface in the VIP's subnet. If keepalived's interface "
                     "has no address there, make it the `parent` of the VIP's network.");
    }
}

/* The interface may have another name on a node whose file is missing. So it then becomes the parent
 * only if the file suggests that the VIP's subnet doesn't lead to it. */
static void set_parent(struct conversion *c)
{
    struct directive *cause = NULL;
    bool knows_nodes = true;

    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (const struct vip_list *item = i->vips; item != NULL; item = item->next) {
            const enum subnet_guess guess = guess_subnet(c, item);

            knows_nodes &= i->block->node != 0 && item->vip->n_instances > 1;
            if (guess == SUBNET_OTHER ||
                (guess == SUBNET_UNKNOWN && directive_arg_after(item->entry, "dev") != NULL)) {
                cause = item->entry;
            }
        }
    }
    c->parent = knows_nodes || cause != NULL ? find_common_interface(c) : NULL;
    if (c->parent != NULL && !knows_nodes) {
        verdict_give(c, cause, CONVERT_CARRIED,
                     "The network gets parent=%s. All nodes need an interface with that name.",
                     c->parent);
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        for (const struct vip_list *item = i->vips; item != NULL; item = item->next) {
            if (c->parent != NULL) {
                verdict_take(c, i->block, "interface");
            } else {
                name_missing_parent(c, item);
            }
        }
    }
}

/* Without a program that routes them, keepalived has moved the VIPs by ARP, too. */
static void judge_peers(struct conversion *c, const struct vrrp_instance *instance)
{
    FOR_DIRECTIVES(peers, instance->block, "unicast_peer") {
        if (keepalived_notifies(c, instance) && peers->children != NULL) {
            verdict_give(c, peers, CONVERT_CARRIED,
                         "The nodes must share a link, and answer ARP there. If the notify program "
                         "routes the VIP instead, as at a hoster, set the network's "
                         "traffic.announce=notify, and follow doc/how-to/hoster.md.");
        }
    }
}

/* VRRP takes over after three missed advertisements. */
static uint64_t read_wait_ms(struct conversion *c, struct directive *advert)
{
    return 3 * (advert == NULL ? 1000 : argument_time_ms(c, advert, directive_arg(advert, 0)));
}

static bool is_default_faster(uint64_t wait_ms)
{
    return wait_ms >= FAILOVER_DEFAULT_MS && wait_ms <= 3000;
}

static void judge_failover_time(struct conversion *c, struct directive *instance)
{
    struct directive *advert = directive_find(c, instance, "advert_int");
    const uint64_t wait_ms = read_wait_ms(c, advert);

    if (c->failover_ms > wait_ms) {
        verdict_give(c, advert != NULL ? advert : instance, CONVERT_LOST,
                     "Its failover takes longer. A network has one traffic.failover_ms, of at "
                     "least %d. Review it.",
                     FAILOVER_MIN_MS);
    } else if (wait_ms > FAILOVER_MAX_MS) {
        verdict_give(c, advert, CONVERT_CARRIED,
                     "A dead node is replaced sooner, because traffic.failover_ms is at its limit "
                     "of %d.",
                     FAILOVER_MAX_MS);
    } else if (!is_default_faster(wait_ms)) {
        verdict_carry(advert);
    } else if (advert != NULL) {
        verdict_give(c, advert, CONVERT_NEEDLESS, "The default of traffic.failover_ms is faster.");
    }
}

static void set_failover_time(struct conversion *c)
{
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        const uint64_t wait_ms = read_wait_ms(c, directive_find(c, i->block, "advert_int"));

        if (!is_default_faster(wait_ms)) {
            c->failover_ms =
                MAX(c->failover_ms, (unsigned)MIN(MAX(wait_ms, FAILOVER_MIN_MS), FAILOVER_MAX_MS));
        }
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        judge_failover_time(c, i->block);
    }
}

void keepalived_add_failover(struct conversion *c)
{
    /* At the top level, this only defines what an instance may track. */
    FOR_DIRECTIVES(file, c->keepalived, "track_file") {
        verdict_give(c, file, CONVERT_NEEDLESS, "It only concerns keepalived itself.");
    }
    for (size_t i = 0; i < c->n_vips; i++) {
        if (c->vips[i]->n_instances > 0) {
            set_preferred(c, c->vips[i]);
            compare_nodes(c, c->vips[i]);
        }
    }
    for (size_t i = 0; i < c->n_vips; i++) {
        compare_with_group(c, c->vips[i]);
    }
    for (const struct vrrp_instance *i = c->instances; i != NULL; i = i->next) {
        judge_peers(c, i);
    }
    set_failover_time(c);
    set_parent(c);
    keepalived_add_tracking(c);
    keepalived_add_notify(c);
    keepalived_add_stop_check(c);
}
