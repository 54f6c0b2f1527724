#include "traffic/decisions/survey.h"

#include "base/fnv.h"
#include "traffic/checks/prober.h"
#include "traffic/link/link.h"
#include "traffic/net/hops.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The survey takes about a twentieth of a CPU while it runs. */
#define START_DELAY_MS 50
#define SLICE_LOOKUPS  128
#define SLICE_PAUSE_MS 10
#define RETRY_MS       1000

#define MEMO_SIZE 256

/* The kernel's route to one address. */
struct memo {
    struct ip address;  /* Without a family: the entry is empty. */
    uint32_t front;     /* On which the packets arrive. 0: they are this node's own. */
    struct ip next_hop; /* The address itself, or its gateway. */
    enum way way;       /* Not WAY_OTHER_LINK. */
    uint32_t interface; /* 0: unknown, or it doesn't leave this node. */
    bool is_checked;    /* The link was asked whether that interface is cut off. */
    bool is_cut_off;
};

struct survey {
    struct hops *hops;
    struct link *link;
    struct prober *prober;
    uv_poll_t poll;
    uv_timer_t timer;
    unsigned n_handles;

    struct queue due;
    struct queue done;
    bool is_outdated; /* DONE is due again, once DUE is empty. */

    struct memo memos[MEMO_SIZE]; /* Many ports and services have the same targets. */
    unsigned n_lookups;           /* In this slice. */
};

static struct memo *look_up(struct survey *survey, const struct ip *address,
                            const struct ip *listen, uint32_t front)
{
    struct memo *memo = &survey->memos[address->bytes[address->family == 4 ? 3 : 15] % MEMO_SIZE];
    struct hop hop;

    if (ip_compare(&memo->address, address) == 0 && memo->front == front) {
        return memo;
    }
    survey->n_lookups++;
    hop = hops_find_forwarded(survey->hops, address, listen, front);
    *memo = (struct memo){.address = *address,
                          .front = front,
                          .next_hop = hop.gateway.family != 0 ? hop.gateway : *address,
                          .way = WAY_USUAL,
                          .interface = hop.interface.index};
    if (hop.kind == HOP_NONE) {
        memo->way = WAY_NO_ROUTE;
    } else if (hop.is_broadcast) {
        memo->way = WAY_BROADCAST;
    } else if (hop.kind == HOP_INTERFACE && !hop.has_carrier) {
        memo->way = WAY_NO_CARRIER;
    }
    return memo;
}

/* 0: unknown. */
static uint32_t find_listen_interface(struct survey *survey, const struct surveyed *surveyed)
{
    const struct interface *interface =
        link_find_place(survey->link, &surveyed->service->address, surveyed->parent);

    return interface == NULL ? 0 : (uint32_t)interface->index;
}

void survey_expect_gateway(struct survey *survey, int family, uint32_t index)
{
    struct hop hop = hops_find_default(survey->hops, family);

    if (hop.gateway.family != 0 && hop.interface.index == index) {
        link_expect_neighbour(survey->link, (int)index, &hop.gateway);
    }
}

/* Where there are health checks, they find a dead link, and need a route for the node's own packets.
 * False: out of memory. */
static bool find_way(struct survey *survey, const struct service *service, const struct ip *target,
                     bool is_checked, uint32_t listen_interface, uint8_t *ret_way)
{
    struct memo *memo =
        look_up(survey, target, &service->address, is_checked ? 0 : listen_interface);

    if (memo->way == WAY_USUAL && memo->interface == listen_interface) {
        link_expect_neighbour(survey->link, (int)listen_interface, &memo->next_hop);
    }
    if (service->is_direct && memo->way == WAY_USUAL && ip_compare(&memo->next_hop, target) != 0) {
        *ret_way = WAY_ROUTED;
        return true;
    }
    if (memo->way != WAY_USUAL || memo->interface == 0 || listen_interface == 0 ||
        memo->interface == listen_interface) {
        *ret_way = (uint8_t)memo->way;
        return true;
    }
    if (is_checked) {
        *ret_way = WAY_OTHER_LINK;
        return true;
    }
    memo->is_checked = memo->is_checked ||
                       link_check_backends(survey->link, (int)memo->interface, &memo->is_cut_off);
    *ret_way = memo->is_cut_off ? WAY_CUT_OFF : WAY_OTHER_LINK;
    return memo->is_checked;
}

uint32_t survey_find_link(struct survey *survey, const struct ip *target)
{
    const struct memo *memo = look_up(survey, target, NULL, 0);

    return ip_compare(&memo->next_hop, target) == 0 ? memo->interface : 0;
}

static uint64_t hash_odd_links(struct survey *survey, const struct service *service)
{
    uint64_t hash = FNV_START;

    for (size_t i = 0; service->is_direct && i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            const struct ip *target = &service->ports[i].targets[k].address;
            const struct ip_subnet host = {*target, target->family == 4 ? 32 : 128};
            const struct interface *usual = link_locate(survey->link, &host, "");
            uint32_t index = survey_find_link(survey, target);

            if (index != 0 && (usual == NULL || (uint32_t)usual->index != index)) {
                hash = fnv_add(fnv_add(hash, target, sizeof *target), &index, sizeof index);
            }
        }
    }
    return hash - FNV_START;
}

/* False: out of memory. */
static bool find_ways(struct survey *survey, struct surveyed *surveyed, bool *ret_has_changed)
{
    const struct service *service = surveyed->service;
    uint32_t interface = find_listen_interface(survey, surveyed);
    uint64_t odd_links = hash_odd_links(survey, service);
    bool is_usual = true;
    bool has_memory = true;
    uint8_t *ways;
    size_t n = 1;

    for (size_t i = 0; i < service->n_ports; i++) {
        n += service->ports[i].n_targets;
    }
    ways = calloc(n, 1);
    if (ways == NULL) {
        return false;
    }
    for (size_t i = 0, at = 0; i < service->n_ports; i++) {
        for (size_t k = 0; k < service->ports[i].n_targets; k++) {
            has_memory &= find_way(survey, service, &service->ports[i].targets[k].address,
                                   service_port_is_checked(service, &service->ports[i]), interface,
                                   &ways[at++]);
        }
    }
    if (service->has_default) {
        has_memory &=
            find_way(survey, service, &service->default_target, false, interface, &ways[n - 1]);
    }
    survey_expect_gateway(survey, service->address.family,
                          interface); /* Last, so that it is kept. */
    if (!has_memory) {
        free(ways);
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        is_usual &= ways[i] == WAY_USUAL;
    }
    *ret_has_changed = surveyed->ways == NULL ? !is_usual : memcmp(ways, surveyed->ways, n) != 0;
    *ret_has_changed |= odd_links != surveyed->odd_links;
    surveyed->odd_links = odd_links;
    free(surveyed->ways);
    surveyed->ways = is_usual ? NULL : ways;
    if (is_usual) {
        free(ways);
    }
    return true;
}

static void on_slice(uv_timer_t *timer)
{
    struct survey *survey = timer->data;

    survey->n_lookups = 0;
    if (survey->is_outdated && queue_empty(&survey->due)) {
        survey->is_outdated = false;
        queue_move(&survey->due, &survey->done);
    }
    for (; survey->n_lookups < SLICE_LOOKUPS && !queue_empty(&survey->due); survey->n_lookups++) {
        struct surveyed *surveyed = queue_object(survey->due.next, struct surveyed, link);
        bool has_changed;

        if (!find_ways(survey, surveyed, &has_changed)) {
            uv_timer_start(timer, on_slice, RETRY_MS, 0);
            return;
        }
        queue_push(&survey->done, queue_pop(&survey->due));
        if (has_changed) {
            surveyed->on_changed(surveyed->data);
        }
    }
    if (survey->is_outdated || !queue_empty(&survey->due)) {
        uv_timer_start(timer, on_slice, SLICE_PAUSE_MS, 0);
    }
}

static void want_slice(struct survey *survey)
{
    if (!uv_is_active((uv_handle_t *)&survey->timer)) {
        uv_timer_start(&survey->timer, on_slice, START_DELAY_MS, 0);
    }
}

void survey_repeat(struct survey *survey)
{
    memset(survey->memos, 0, sizeof survey->memos);
    survey->is_outdated = true;
    want_slice(survey);
}

static void on_notified(uv_poll_t *poll, int status, int events)
{
    struct survey *survey = poll->data;
    unsigned changes = hops_refresh(survey->hops);

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_notified); /* libuv stops after an overflow. */
    }
    if (changes != 0) {
        survey_repeat(survey);
    }
    if ((changes & HOPS_CHANGED_POLICY) != 0) {
        prober_hurry(survey->prober);
    }
}

int survey_set(struct survey *survey, struct surveyed *surveyed, const struct service *service,
               const char *parent, struct error *error)
{
    bool was_usual = surveyed->ways == NULL;
    uint64_t odd_links = surveyed->odd_links;
    bool has_changed;

    survey_remove(surveyed);
    surveyed->service = service;
    snprintf(surveyed->parent, sizeof surveyed->parent, "%s", parent);
    if (was_usual) {
        queue_push(&survey->due, &surveyed->link);
        want_slice(survey);
        return ERROR_NONE;
    }
    /* Otherwise a finding would end for a moment, in which the leader might act. */
    queue_push(&survey->done, &surveyed->link);
    if (!find_ways(survey, surveyed, &has_changed)) {
        return error_no_memory(error);
    }
    if (surveyed->odd_links != odd_links) {
        surveyed->on_changed(surveyed->data);
    }
    return ERROR_NONE;
}

bool survey_has_mac(struct survey *survey, const struct ip *target, const struct mac *macs,
                    size_t n)
{
    const struct memo *memo = look_up(survey, target, NULL, 0);
    struct mac mac;

    if (memo->interface == 0 || ip_compare(&memo->next_hop, target) != 0 ||
        !hops_find_neighbour(survey->hops, memo->interface, target, mac.bytes)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (mac_equal(&mac, &macs[i])) {
            return true;
        }
    }
    return false;
}

void survey_remove(struct surveyed *surveyed)
{
    if (surveyed->service != NULL) {
        queue_remove(&surveyed->link);
        free(surveyed->ways);
        surveyed->ways = NULL;
        surveyed->service = NULL;
    }
}

static void destroy(struct survey *survey)
{
    hops_close(survey->hops);
    free(survey);
}

int survey_open(uv_loop_t *loop, struct link *link, struct prober *prober,
                struct survey **ret_survey, struct error *error)
{
    struct survey *survey = calloc(1, sizeof *survey);
    int status;

    if (survey == NULL) {
        return error_no_memory(error);
    }
    if (hops_open(&survey->hops, error) != ERROR_NONE) {
        destroy(survey);
        return (int)error->code;
    }
    status = uv_poll_init(loop, &survey->poll, hops_get_fd(survey->hops));
    if (status != 0) {
        destroy(survey);
        return error_errno(error, ERROR_IO, -status, "Can't follow the host's routes");
    }
    survey->link = link;
    survey->prober = prober;
    queue_init(&survey->due);
    queue_init(&survey->done);
    uv_timer_init(loop, &survey->timer);
    survey->timer.data = survey;
    survey->poll.data = survey;
    survey->n_handles = 2;
    uv_poll_start(&survey->poll, UV_READABLE, on_notified);
    *ret_survey = survey;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    struct survey *survey = handle->data;

    if (--survey->n_handles == 0) {
        destroy(survey);
    }
}

void survey_close(struct survey *survey)
{
    if (survey != NULL) {
        uv_close((uv_handle_t *)&survey->poll, on_closed);
        uv_close((uv_handle_t *)&survey->timer, on_closed);
    }
}
