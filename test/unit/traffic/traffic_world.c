#include "test/unit/traffic/traffic_world.h"

#include "test/lib/cmocka_all.h"
#include "traffic/control/reactions/second_try.h"
#include "traffic/net/sockets.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct traffic_world world;

struct probe {
    struct ip target;
};

struct pinged {
    struct pinged *next;
    uint64_t member_id;
    bool has_parent;
    bool is_taken;
};

struct ip world_ip(const char *text)
{
    struct ip ip;

    assert_true(ip_parse(text, &ip));
    return ip;
}

/* The text is valid until the next call. */
static const char *text_of(const struct ip *ip)
{
    static char text[IP_TEXT_SIZE];

    ip_format(ip, text);
    return text;
}

static int note(const char *verb, const struct ip *address, const char *rest)
{
    buffer_printf(&world.transcript, "%s %s%s%s\n", verb, text_of(address), rest == NULL ? "" : " ",
                  rest == NULL ? "" : rest);
    return ERROR_NONE;
}

int forwarding_open(const struct forwarding_options *options, struct forwarding **ret_forwarding,
                    struct error *error)
{
    (void)error;
    world.forwarding = *options;
    if (world.adopted != NULL) {
        struct ip address = world_ip(world.adopted);

        options->on_adopted(options->data, &address, "");
    }
    *ret_forwarding = (void *)&world;
    return ERROR_NONE;
}

void forwarding_distrust_adopted(struct forwarding *forwarding)
{
    (void)forwarding;
}

void forwarding_close(struct forwarding *forwarding)
{
    (void)forwarding;
}

/* The line has a character for each check: unknown, online or offline. */
void forwarding_set(struct forwarding *forwarding, const struct plan *plan)
{
    const struct service *service = plan->service;
    char statuses[8] = "";

    (void)forwarding;
    for (size_t i = 0; i < service->n_checks && i < sizeof statuses - 1; i++) {
        const enum target_condition condition = plan->conditions[i];

        statuses[i] = condition_is_offline(condition)                                    ? '-'
                      : condition == CONDITION_UNKNOWN || condition == CONDITION_AWAITED ? '?'
                                                                                         : '+';
    }
    world.last_tag = plan->version;
    note("set", &service->address, service->n_checks == 0 ? NULL : statuses);
}

void forwarding_set_weights(struct forwarding *forwarding, const struct plan *plan)
{
    forwarding_set(forwarding, plan);
}

void forwarding_restart_drains(struct forwarding *forwarding, const struct ip *address)
{
    (void)forwarding;
    (void)address;
}

void forwarding_hold(struct forwarding *forwarding, const struct ip *address, bool is_held)
{
    (void)forwarding;
    note(is_held ? "translate" : "pass", address, NULL);
}

void forwarding_follow_interfaces(struct forwarding *forwarding,
                                  const struct interfaces *interfaces,
                                  const struct own_forwarding_terms *terms)
{
    (void)forwarding;
    (void)interfaces;
    (void)terms;
}

void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges)
{
    (void)forwarding;
    (void)bridges;
}

void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances)
{
    (void)forwarding;
    (void)entrances;
}

void forwarding_remove(struct forwarding *forwarding, const struct ip *address)
{
    (void)forwarding;
    note("remove", address, NULL);
}

uint64_t forwarding_commit(struct forwarding *forwarding)
{
    (void)forwarding;
    buffer_append_string(&world.transcript, "commit\n");
    return ++world.n_commits;
}

int second_try_open(struct vips *vips, struct second_try **ret_second_try, struct error *error)
{
    (void)vips;
    (void)error;
    *ret_second_try = NULL;
    return ERROR_NONE;
}

void second_try_close(struct second_try *second_try)
{
    (void)second_try;
}

void second_try_follow(struct vip *vip)
{
    (void)vip;
}

void second_try_forget(struct vip *vip)
{
    (void)vip;
}

int link_open(const struct link_options *options, struct link **ret_link, struct error *error)
{
    (void)error;
    world.link = *options;
    *ret_link = (void *)&world;
    return ERROR_NONE;
}

void link_close(struct link *link)
{
    (void)link;
    while (world.pinged != NULL) {
        struct pinged *pinged = world.pinged;

        world.pinged = pinged->next;
        free(pinged);
    }
}

int link_check_route(struct link *link, const struct ip_subnet *route, const char *parent,
                     struct error *error)
{
    (void)link;
    (void)parent;
    return world.route_fault == NULL || route->address.family != 4
               ? ERROR_NONE
               : error_set(error, world.lacks_interface ? ERROR_NOT_FOUND : ERROR_UNAVAILABLE, "%s",
                           world.route_fault);
}

const struct interface *link_find_place(const struct link *link, const struct ip *address,
                                        const char *parent)
{
    static struct interface interface = {.name = "eth0"};

    (void)link;
    (void)address;
    interface.index = (int)strlen(parent); /* That tells the tests' parents apart. */
    interface.ipv4 = world.lacks_ipv4 ? (struct ip){0} : world_ip(WORLD_NODE_ADDRESS);
    return &interface;
}

const struct interface *link_locate(const struct link *link, const struct ip_subnet *subnet,
                                    const char *parent)
{
    (void)link;
    (void)subnet;
    (void)parent;
    return NULL;
}

const struct interface *interfaces_next(const struct interfaces *interfaces,
                                        const struct interface *previous)
{
    (void)interfaces;
    (void)previous;
    return NULL;
}

bool link_check_backends(struct link *link, int index)
{
    (void)link;
    (void)index;
    return false;
}

bool link_is_own_address(const struct link *link, const struct ip *address)
{
    struct ip own;

    (void)link;
    return world.own_address != NULL && ip_parse(world.own_address, &own) &&
           ip_compare(&own, address) == 0;
}

const struct interface *link_get_interface(const struct link *link, int index)
{
    (void)link;
    (void)index;
    return NULL;
}

struct ip link_find_own_address(const struct link *link, const struct ip *address,
                                const char *parent)
{
    (void)link;
    (void)address;
    (void)parent;
    return world_ip(WORLD_NODE_ADDRESS);
}

bool link_is_unverified(struct link *link, const struct ip *address)
{
    (void)link;
    (void)address;
    return world.is_unverified;
}

bool link_request_handover(struct link *link, const struct ip *address, int index,
                           bool needs_gateway)
{
    (void)link;
    (void)index;
    return note("offer", address, needs_gateway ? "for the gateway" : NULL) == ERROR_NONE;
}

int addresses_list(struct buffer *all, struct error *error)
{
    (void)error;
    if (world.floating.interface != 0) {
        buffer_append(all, &world.floating, sizeof world.floating);
    }
    return ERROR_NONE;
}

int subnet_routes_list(struct buffer *all, struct error *error)
{
    (void)all;
    (void)error;
    return ERROR_NONE;
}

int subnet_routes_put(const struct subnet_route *route, bool replaces, struct error *error)
{
    (void)error;
    return replaces ? note("route", &route->subnet.address, NULL) : ERROR_NONE;
}

int subnet_routes_remove(const struct ip_subnet *subnet, struct error *error)
{
    (void)error;
    return note("unroute", &subnet->address, NULL);
}

int addresses_add(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    if (world.refuses_addresses) {
        return error_set(error, ERROR_IO, "No room");
    }
    world.floating = *address;
    world.lifetime_s = lifetime_s;
    return note("add", &address->ip, NULL);
}

/* The clock decides when, so it isn't in the transcript. */
int addresses_renew(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    (void)address;
    (void)error;
    world.lifetime_s = lifetime_s;
    return ERROR_NONE;
}

void forwarding_expect_floating(struct forwarding *forwarding)
{
    (void)forwarding;
}

bool forwarding_vouch(struct forwarding *forwarding, const struct ip *address, unsigned vouch_s)
{
    (void)forwarding;
    (void)address;
    world.vouch_s = vouch_s;
    return world.can_mute;
}

int addresses_remove(const struct placed_address *address, struct error *error)
{
    (void)error;
    world.floating = (struct placed_address){0};
    return note("take off", &address->ip, NULL);
}

int sockets_find_flow_follower(bool *ret_is_found, struct error *error)
{
    (void)error;
    *ret_is_found = false;
    return ERROR_NONE;
}

int sockets_find_server(uint8_t protocol, const struct probe_target *target, bool *ret_is_found,
                        struct error *error)
{
    (void)protocol;
    (void)error;
    *ret_is_found =
        world.listener != NULL && (strcmp(world.listener, "*") == 0 ||
                                   strcmp(world.listener, text_of(&target->address)) == 0);
    return ERROR_NONE;
}

void segments_clear_routes(struct segments *segments)
{
    (void)segments;
}

void segments_write(const struct segments *segments, struct json_writer *w)
{
    (void)segments;
    json_write_array_begin(w);
    json_write_array_end(w);
}

void link_start_acd(struct link *link, const struct ip *address, const char *parent, bool is_new)
{
    (void)link;
    if (!world.shows_acd) {
        return;
    }
    world.is_blocked = is_new;
    note(is_new ? "try" : "guard", address, parent[0] == '\0' ? NULL : parent);
}

void link_set_acd_terms(struct link *link, const struct ip *address, struct acd_terms terms)
{
    (void)link;
    (void)address;
    (void)terms;
}

void link_stop_acd(struct link *link, const struct ip *address)
{
    (void)link;
    if (world.shows_acd) {
        note("unguard", address, NULL);
    }
}

void link_inspect(const struct link *link, const struct ip *address, struct link_report *ret_report)
{
    (void)link;
    (void)address;
    *ret_report = world.report;
    ret_report->is_free = !world.is_blocked;
}

size_t link_get_arp_backends(const struct link *link, const struct ip *address,
                             struct mac out[ARP_BACKENDS_MAX])
{
    (void)link;
    (void)address;
    (void)out;
    return 0;
}

void link_probe_soon(struct link *link, const struct ip *address)
{
    (void)link;
    (void)address;
}

void link_set_extra_failover_ms(struct link *link, unsigned extra_failover_ms)
{
    (void)link;
    (void)extra_failover_ms;
}

void link_excuse_forwarding(struct link *link, bool for_ipv4, bool for_ipv6)
{
    (void)link;
    (void)for_ipv4;
    (void)for_ipv6;
}

const char *link_find_excused_fault(const struct link *link, const struct ip *address,
                                    const char *parent)
{
    (void)link;
    (void)address;
    (void)parent;
    return NULL;
}

uint64_t link_get_heard_us(const struct link *link, uint64_t member_id)
{
    (void)link;
    (void)member_id;
    return world.heard_us;
}

/* NULL: no place has ADDRESS. */
static struct held *find_held(const struct ip *address)
{
    for (size_t i = 0; i < sizeof world.held / sizeof *world.held; i++) {
        if (memcmp(&world.held[i].address, address, sizeof *address) == 0) {
            return &world.held[i];
        }
    }
    return NULL;
}

bool world_release(const struct ip *address)
{
    struct held *held = find_held(address);

    if (held != NULL) {
        *held = (struct held){0};
    }
    return held != NULL;
}

/* The transcript has only the calls that change something. */
void link_hold(struct link *link, const struct ip *address, const char *parent,
               struct claim_terms terms)
{
    struct held *held = find_held(address);

    (void)link;
    if (held != NULL && held->is_stand_in == terms.is_stand_in &&
        strcmp(held->parent, parent) == 0) {
        return;
    }
    held = held != NULL ? held : find_held(&(struct ip){0});
    assert_non_null(held);
    *held = (struct held){.address = *address, .is_stand_in = terms.is_stand_in};
    snprintf(held->parent, sizeof held->parent, "%s", parent);
    buffer_append_string(&world.transcript, terms.is_urgent ? "at once " : "");
    buffer_append_string(&world.transcript, terms.is_pulled ? "pulled " : "");
    note(terms.is_stand_in ? "stand in" : "answer", address, parent[0] == '\0' ? NULL : parent);
}

void link_release(struct link *link, const struct ip *address)
{
    (void)link;
    if (world_release(address)) {
        note("release", address, NULL);
    }
}

void link_repeat(struct link *link, const struct ip *address)
{
    (void)link;
    note("repeat", address, NULL);
}

void link_send_report(struct link *link, int index, const struct frame *report)
{
    (void)link;
    (void)index;
    (void)report;
}

void link_confirm(struct link *link, uint64_t until_us)
{
    (void)link;
    world.confirmed_until_us = until_us;
    buffer_append_string(&world.transcript, "confirm\n");
}

uint64_t link_get_confirmed_until_us(const struct link *link)
{
    (void)link;
    return world.confirmed_until_us;
}

void link_set_speaker(struct link *link, const struct speaker *speaker)
{
    (void)link;
    world.speaker = *speaker;
}

void link_observe(struct link *link, struct pinged **pinged, const struct ping_order *order)
{
    (void)link;
    if (*pinged == NULL) {
        *pinged = malloc(sizeof **pinged);
        assert_non_null(*pinged);
        **pinged = (struct pinged){world.pinged, order->member_id, order->parent[0] != '\0',
                                   order->is_taken};
        world.pinged = *pinged;
    }
    world.pings_all = order->is_taken;
    if ((*pinged)->is_taken != order->is_taken) {
        (*pinged)->is_taken = order->is_taken;
        if (!order->restarts) {
            return; /* The transcript shows the takeover itself. */
        }
    }
    buffer_printf(&world.transcript, "observe %" PRIu64 " %s%s%s%s\n", order->member_id,
                  text_of(&order->address), order->is_quick ? " quickly" : "",
                  order->restarts ? " anew" : "", order->is_next ? " next" : "");
}

void pings_remove(struct pinged *pinged)
{
    if (pinged != NULL) {
        buffer_printf(&world.transcript, "observe %" PRIu64 " no more\n", pinged->member_id);
    }
}

bool link_get_silence(const struct link *link, const struct pinged *pinged,
                      struct silence *ret_silence)
{
    (void)link;
    *ret_silence = pinged != NULL && pinged->has_parent ? world.parent_silence : world.silence;
    return pinged != NULL;
}

struct prober *prober_open(uv_loop_t *loop)
{
    (void)loop;
    queue_init(&world.subscribers);
    return (void *)&world;
}

void prober_close(struct prober *prober)
{
    (void)prober;
    assert_true(queue_empty(&world.subscribers));
}

bool prober_takes_source(const struct prober *prober, uint64_t tenant, const struct ip *address)
{
    (void)prober;
    (void)tenant;
    (void)address;
    return true;
}

uint32_t prober_get_interval_ms(const struct prober *prober, const struct check_settings *settings)
{
    (void)prober;
    return settings->interval_ms;
}

void prober_add(struct prober *prober, struct probe_subscriber *subscriber,
                const struct service_check *check, enum check_status known,
                const struct check_settings *settings)
{
    (void)prober;
    world.recovery_ms = (settings->n_successes - 1) * settings->interval_ms;
    subscriber->probe = malloc(sizeof *subscriber->probe);
    assert_non_null(subscriber->probe);
    subscriber->probe->target = check->address;
    subscriber->status = known;
    queue_push(&world.subscribers, &subscriber->link);
    note("probe", &check->address, (char[]){"?+-"[known], '\0'});
}

void prober_remind(struct probe_subscriber *subscriber)
{
    (void)subscriber;
}

void prober_hurry_one(struct probe_subscriber *subscriber)
{
    (void)subscriber;
}

uint32_t prober_get_connect_ms(const struct probe_subscriber *subscriber)
{
    (void)subscriber;
    return 0;
}

struct probe_history prober_get_history(const struct probe_subscriber *subscriber)
{
    return (struct probe_history){.cause = subscriber->cause};
}

bool prober_is_answering(const struct probe_subscriber *subscriber)
{
    return subscriber->outcome == PROBE_ANSWERED;
}

void prober_give_up(struct probe_subscriber *subscriber)
{
    (void)subscriber;
}

void prober_repeat(struct probe_subscriber *subscriber)
{
    (void)subscriber;
}

void prober_renew(struct probe_subscriber *subscriber)
{
    (void)subscriber;
}

void prober_remove(struct prober *prober, struct probe_subscriber *subscriber)
{
    (void)prober;
    note("unprobe", &subscriber->probe->target, NULL);
    queue_remove(&subscriber->link);
    free(subscriber->probe);
}

static void tell(const char *target, enum check_status status, struct probe_reason reason)
{
    struct ip address = world_ip(target);

    for (struct queue *i = world.subscribers.next; i != &world.subscribers; i = i->next) {
        struct probe_subscriber *subscriber = queue_object(i, struct probe_subscriber, link);

        if (ip_compare(&subscriber->probe->target, &address) == 0) {
            subscriber->cause = reason.cause;
            subscriber->outcome = probe_result_outcome(&(struct probe_result){
                .decision = reason.cause == CAUSE_NONE ? PROBE_PASSED : PROBE_FAILED,
                .cause = reason.cause});
            subscriber->status = status;
            subscriber->on_change(subscriber, reason.text);
        }
    }
}

void world_probe(const char *target, enum check_status status, const char *reason)
{
    tell(target, status,
         (struct probe_reason){reason[0] == '\0' ? CAUSE_NONE : CAUSE_OTHER, reason});
}

void world_fail(const char *target, enum probe_cause cause, const char *reason)
{
    tell(target, CHECK_OFFLINE, (struct probe_reason){cause, reason});
}

void target_routes_expect_gateway(struct target_routes *target_routes, int family, uint32_t index)
{
    (void)target_routes;
    (void)family;
    (void)index;
}

void target_routes_repeat(struct target_routes *target_routes)
{
    (void)target_routes;
}

int target_routes_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                       struct target_routes **ret_target_routes, struct error *error)
{
    (void)loop;
    (void)link;
    (void)prober;
    (void)error;
    *ret_target_routes = (void *)&world;
    return ERROR_NONE;
}

void target_routes_close(struct target_routes *target_routes)
{
    (void)target_routes;
}

void target_routes_set(struct target_routes *target_routes, struct service_routes *service_routes,
                       const struct service *service, const char *parent)
{
    (void)target_routes;
    (void)service;
    target_routes_remove(service_routes);
    snprintf(service_routes->parent, sizeof service_routes->parent, "%s", parent);
    world.service_routes = service_routes;
}

uint32_t target_routes_find_link(struct target_routes *target_routes, const struct ip *target)
{
    (void)target_routes;
    (void)target;
    return world.target_link;
}

bool target_routes_has_mac(struct target_routes *target_routes, const struct ip *target,
                           const struct mac *macs, size_t n)
{
    (void)target_routes;
    (void)target;
    (void)macs;
    (void)n;
    return false;
}

void target_routes_remove(struct service_routes *service_routes)
{
    free(service_routes->ways);
    service_routes->ways = NULL;
}

void world_set_ways(const uint8_t *ways, size_t n_ways)
{
    target_routes_remove(world.service_routes);
    if (ways != NULL) {
        world.service_routes->ways = malloc(n_ways);
        assert_non_null(world.service_routes->ways);
        memcpy(world.service_routes->ways, ways, n_ways);
    }
    world.service_routes->on_changed(world.service_routes->data);
}
