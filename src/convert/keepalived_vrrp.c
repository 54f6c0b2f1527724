/* VRRP instances and their groups: the VIPs, and what moves them. */
#include "convert/keepalived.h"

#include "convert/argument.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "convert/name_list.h"

#include <string.h>
#include <sys/param.h>

#define ADDRESS_BLOCKS "virtual_ipaddress, virtual_ipaddress_excluded"

/* Of traffic.failover_ms. */
#define FAILOVER_MIN_MS     100
#define FAILOVER_DEFAULT_MS 800
#define FAILOVER_MAX_MS     10000

/* The VIPs of an instance. */
struct vip_list {
    struct vip_entry *vip;
    struct vip_list *next;
};

/* The index has the list of each instance, and its sync group, in this scope. */
static const void *scope_of(const struct directive *instance)
{
    return &instance->children;
}

/* keepalived puts any address on its interface, but lbstate finds the interface by the subnet. The
 * file shows the node's subnet only through the source of the advertisements. */
static void name_other_subnet(struct conversion *c, struct directive *entry, const struct ip *vip)
{
    const struct directive *instance = entry->parent->parent;
    const char *source =
        directive_arg(directive_find(c, instance, "unicast_src_ip, mcast_src_ip"), 0);
    const char *interface = directive_arg(directive_find(c, instance, "interface"), 0);
    const char *device = directive_arg_after(entry, "dev");
    const char *prefix = strchr(entry->keyword, '/');
    struct ip_subnet subnet;

    if (prefix == NULL || name_in_list(prefix, "/32, /128")) {
        prefix = vip->family == 4 ? "/24" : "/64"; /* The usual sizes. */
    }
    if ((device == NULL || strcmp(device, interface) == 0) &&
        ip_subnet_parse(conversion_printf(c, "%s%s", source, prefix), &subnet) &&
        subnet.address.family == vip->family && !ip_is_link_local6(&subnet.address) &&
        !ip_subnet_contains(&subnet, vip)) {
        verdict_give(c, entry, CONVERT_LOST,
                     "It seems to be outside the subnet of the node %s. If so, no node serves it "
                     "until the network's `parent` names the interface.",
                     source);
    }
}

static struct vip_entry *add_address(struct conversion *c, struct directive *entry)
{
    const char *host = conversion_copy(c, entry->keyword, strcspn(entry->keyword, "/"));
    const char *given = convert_option_named(&c->options->hosts, host);
    struct ip ip;

    if (!ip_parse(given != NULL ? given : host, &ip)) {
        argument_refuse(c, entry, entry->keyword, "an address");
        return NULL;
    }
    for (size_t i = 0; i < entry->n_args; i++) {
        if (name_in_list(entry->args[i], "dev, label, brd, broadcast, scope")) {
            i++;
        } else {
            verdict_give(c, entry, CONVERT_LOST,
                         "Only the first address of the line counts, without its options. Give "
                         "each VIP a line.");
        }
    }
    name_other_subnet(c, entry, &ip);
    return vip_table_add(c, verdict_carry(entry), &ip);
}

static void add_instance(struct conversion *c, struct directive *instance)
{
    struct vip_list *vips = NULL;

    verdict_carry(instance);
    FOR_DIRECTIVES(block, instance, ADDRESS_BLOCKS) {
        if (verdict_carry(block)->n_args > 0) {
            argument_refuse(c, block, block->args[0], "a {");
        }
        FOR_DIRECTIVES(entry, block, "*") {
            struct vip_entry *vip =
                directive_is(entry, KEEPALIVED_READER_LINES) ? NULL : add_address(c, entry);

            if (vip != NULL) {
                struct vip_list *item = conversion_alloc(c, sizeof *item);

                vip_entry_tie(vips != NULL ? vips->vip : vip, vip);
                *item = (struct vip_list){vip, vips};
                vips = item;
            }
        }
    }
    conversion_put(c, scope_of(instance), "vips", vips);
}

/* Ties the VIPs of the instance NAME to *FIRST, which is NULL for the first instance of a group. */
static void join_group(struct conversion *c, struct directive *entry, const char *name,
                       struct vip_entry **first)
{
    const struct directive *instance = directive_named(c, entry, "vrrp_instance", name);
    const struct vip_list *vips;

    if (instance == NULL) {
        verdict_give(c, entry, CONVERT_LOST, "No file has the instance %s. Name its file, too.",
                     name);
        return;
    }
    conversion_put(c, scope_of(instance), "group", verdict_carry(entry)->parent->parent);
    vips = conversion_get(c, scope_of(instance), "vips");
    if (vips != NULL) {
        *first = *first != NULL ? *first : vips->vip;
        vip_entry_tie(*first, vips->vip);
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
    FOR_DIRECTIVES(globals, c->keepalived, "global_defs") {
        verdict_carry(globals);
    }
    FOR_DIRECTIVES(instance, c->keepalived, "vrrp_instance") {
        add_instance(c, instance);
    }
    FOR_DIRECTIVES(group, c->keepalived, "vrrp_sync_group") {
        add_group(c, group);
    }
}

static void set_script_times(struct conversion *c, struct vip_entry *vip, struct directive *script)
{
    struct check_times times;

    verdict_take(c, verdict_carry(script), "script, process");
    verdict_take(c, script, "quorum");
    times.interval_s = argument_seconds(c, verdict_take(c, script, "interval"), 1);
    times.timeout_s = argument_seconds(c, verdict_take(c, script, "timeout"), times.interval_s);
    times.fall = argument_number(c, verdict_take(c, script, "fall"), 1);
    times.rise = argument_number(c, verdict_take(c, script, "rise"), 1);
    check_times_to_keys(c, &vip->config, times);
}

/* Translates the ENTRY of track_script or track_process, which names SCRIPT, for one VIP. */
static void track(struct conversion *c, struct vip_entry *vip, struct directive *entry,
                  struct directive *script)
{
    const struct directive *command = directive_find(c, script, "script, process");
    const char *program = directive_arg(command, 0);
    const bool tests_haproxy =
        vip->proxy_port != 0 &&
        (strcasestr(program, "haproxy") != NULL || strcasestr(entry->keyword, "haproxy") != NULL);

    if (name_in_list(program, "ping *, /bin/ping *, /usr/bin/ping *")) {
        verdict_give(c, entry, CONVERT_LOST,
                     "The ping won't run. Each node tracks its default gateway instead.");
    } else if (vip->listeners != NULL && tests_haproxy) {
        verdict_give(c, entry, CONVERT_NEEDLESS,
                     "It tests HAProxy, which a load balancer replaces.");
    } else if (vip->listeners != NULL) {
        verdict_unsafe(
            c, entry, LOSS_OTHER_PORTS,
            "This test won't run. If it is for a service on the nodes, that service no longer "
            "answers at a load balancer's VIP. Add its port, with the nodes as backends.");
    } else if (tests_haproxy || convert_option_of_vip(&c->options->check_ports, &vip->ip) != NULL) {
        set_script_times(c, vip, script);
        verdict_give(c, entry, CONVERT_LOST,
                     "A connection to healthcheck.port replaces this test. To ask for more, set "
                     "healthcheck.http_path or healthcheck.expect.");
    } else {
        verdict_unsafe(
            c, entry, LOSS_SCRIPT,
            "This test won't run. Replace it with --check-port PORT, the service's TCP port. "
            "Without that flag, a floating address stays on a node whose service has failed.");
    }
}

/* OWNER is an instance, or its group. */
static void add_tracking(struct conversion *c, const struct directive *owner,
                         const struct vip_list *vips)
{
    FOR_DIRECTIVES(block, owner, "track_script, track_process") {
        const char *keyword =
            directive_is(block, "track_script") ? "vrrp_script" : "vrrp_track_process";

        if (verdict_carry(block)->n_args > 0) {
            argument_refuse(c, block, block->args[0], "a {");
        }
        FOR_DIRECTIVES(entry, block, "*") {
            struct directive *script = directive_named(c, entry, keyword, entry->keyword);

            for (const struct vip_list *item = vips;
                 item != NULL && !directive_is(entry, KEEPALIVED_READER_LINES); item = item->next) {
                track(c, item->vip, entry, script);
            }
        }
    }
}

static void name_tracked_links(struct conversion *c, const struct directive *instance)
{
    const char *own = directive_arg(directive_find(c, instance, "interface"), 0);

    FOR_DIRECTIVES(block, instance, "track_interface") {
        FOR_DIRECTIVES(entry, block, "*") {
            if (strcmp(entry->keyword, own) != 0) {
                verdict_give(c, block, CONVERT_LOST,
                             "Only the links to clients, backends and the gateway move a VIP. To "
                             "track another one, tie a VIP on it with traffic.with.");
            }
        }
    }
}

static void judge_priority(struct conversion *c, const struct directive *instance,
                           const struct vip_list *vips)
{
    struct directive *priority = directive_find(c, instance, "priority");

    for (; vips != NULL; vips = vips->next) {
        if (convert_option_of_vip(&c->options->preferred, &vips->vip->ip) != NULL) {
            verdict_carry(priority);
            return;
        }
    }
    if (verdict_take(c, instance, "nopreempt") == NULL && priority != NULL) {
        verdict_give(c, priority, CONVERT_LOST,
                     "It names no node, so the VIP stays on any node that works. For preemption, "
                     "give --prefer NODE,NODE.");
    }
}

/* VRRP takes over after three missed advertisements. */
static void set_failover_time(struct conversion *c, const struct directive *instance)
{
    struct directive *advert = directive_find(c, instance, "advert_int");
    uint64_t interval_ms;
    unsigned wait_ms;

    if (advert == NULL) {
        return;
    }
    interval_ms = argument_time_ms(c, advert, directive_arg(advert, 0));
    if (interval_ms <= 1000 && 3 * interval_ms >= FAILOVER_DEFAULT_MS) {
        verdict_give(c, advert, CONVERT_NEEDLESS, "The default of traffic.failover_ms is faster.");
        return;
    }
    wait_ms = (unsigned)MIN(MAX(3 * interval_ms, FAILOVER_MIN_MS), FAILOVER_MAX_MS);
    verdict_carry(advert);
    if (wait_ms != 3 * interval_ms || (c->failover_ms != 0 && c->failover_ms != wait_ms)) {
        verdict_give(c, advert, CONVERT_LOST,
                     "A network has one traffic.failover_ms, from %d to %d. Review it.",
                     FAILOVER_MIN_MS, FAILOVER_MAX_MS);
    }
    c->failover_ms = MAX(c->failover_ms, wait_ms);
}

void keepalived_add_failover(struct conversion *c)
{
    /* At the top level, this only defines what an instance may track. */
    FOR_DIRECTIVES(file, c->keepalived, "track_file") {
        verdict_give(c, file, CONVERT_NEEDLESS, "It only concerns keepalived itself.");
    }
    FOR_DIRECTIVES(instance, c->keepalived, "vrrp_instance") {
        const struct vip_list *vips = conversion_get(c, scope_of(instance), "vips");
        const struct directive *group = conversion_get(c, scope_of(instance), "group");

        if (vips == NULL) {
            verdict_give(c, instance, CONVERT_LOST, "It has no VIP, so it gives no record.");
            continue;
        }
        add_tracking(c, instance, vips);
        if (group != NULL) {
            add_tracking(c, group, vips);
        }
        name_tracked_links(c, instance);
        judge_priority(c, instance, vips);
        set_failover_time(c, instance);
    }
}
