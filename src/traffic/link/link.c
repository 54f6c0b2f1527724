#include "traffic/link/link.h"

#include "base/xalloc.h"
#include "traffic/link/link_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define RELOAD_DELAY_MS 10 /* Reread the interfaces this late, to gather a series of changes. */
#define RELOAD_RETRY_MS 200

#define PACE_BURST 2

#define BURST_PERIOD_US (CLAIMS_PERIOD_MS * UINT64_C(1000))
#define LATENESS_MAX_US (3 * BURST_PERIOD_US)

/* The most batches of frames that one call reads, so that a flood leaves time for other work. The
 * timer's limit is enough for a full socket, because an unread answer would count as missing. */
#define BATCHES_MAX         8
#define BATCHES_BEFORE_TURN 256

static bool send_frame(void *data, const struct interface *interface, const struct frame *frame,
                       bool is_paced)
{
    struct link *link = data;
    struct frame marked = *frame;
    struct error error;
    int code;

    if (frame->is_private) {
        marked.speaker = link->speaker;
        marked.speaker.is_confirmed = link_is_confirmed(link);
        for (int family = 4; family <= 6 && link->options.gateways != NULL; family += 2) {
            marked.speaker.reaches_gateway[family == 6] =
                gateways_answer(link->options.gateways, interface->index, family);
        }
    }
    if (is_paced && frame->address.family == 4) {
        uint64_t now_us = clock_monotonic_us();

        if (now_us < pace_due_us(&link->pace, PACE_BURST)) {
            return false;
        }
        pace_count(&link->pace, now_us);
    }
    code = frame_socket_send(link->fds[SOCKET_PRIVATE], interface->index, &marked, &error);
    if (code != ERROR_NONE && code != ERROR_UNAVAILABLE) {
        link_warn(link, "Could not send on the link", LOG_TEXT("error", error.message));
    }
    /* A hello or request counts as sent even if sending fails. It then stays unanswered, so an
     * interface that can't send is found dead. */
    return code == ERROR_NONE || frame->kind == FRAME_HELLO || frame->kind == FRAME_REQUEST;
}

static void on_unjoined(void *data, const struct error *error)
{
    link_warn(data, "Neighbours may not find an address", LOG_TEXT("error", error->message));
}

static void on_announcing(void *data, const struct ip *address)
{
    struct link *link = data;

    link->options.on_announcing(link->options.data, address);
}

static void on_verification_changed(void *data, const struct ip *address, bool is_unverified)
{
    struct link *link = data;

    if (link->options.on_verification_changed != NULL) {
        link->options.on_verification_changed(link->options.data, address, is_unverified);
    }
}

static void on_acd_changed(void *data, const struct acd *acd)
{
    struct link *link = data;

    if (acd->terms.gives_way && !acd->is_free) {
        /* A defence, or a due announcement, would draw the clients from the other machine. */
        holdings_remove(&link->holdings, &acd->place.address);
    } else if (!acd->has_conflict) {
        holdings_repeat(&link->holdings, &acd->place.address, clock_monotonic_us());
    }
    link->options.on_acd_changed(link->options.data, &acd->place.address);
}

static bool is_backend(void *data, const struct ip *address, const struct mac *mac)
{
    const struct link *link = data;

    return link->options.is_backend != NULL &&
           link->options.is_backend(link->options.data, address, mac);
}

static bool is_listen_address(void *data, const struct ip *address)
{
    const struct link *link = data;

    return link->options.is_listen_address != NULL &&
           link->options.is_listen_address(link->options.data, address);
}

static void on_burst_due(uv_timer_t *timer);

static void schedule_burst(struct link *link)
{
    uint64_t claims_us = holdings_due_us(&link->holdings);
    uint64_t probes_us = conflicts_due_us(&link->conflicts);
    uint64_t due_us = MIN(claims_us, probes_us);

    if (due_us != CLOCK_NEVER_US && !link->is_closing) {
        uv_update_time(link->options.loop);
        uv_timer_start(&link->burst_timer, on_burst_due,
                       (uint64_t)clock_poll_timeout_ms(MAX(due_us, link->next_burst_us)), 0);
    }
}

/* Returns how many new addresses on_burst_due() may probe for conflicts now. If the timer has fired
 * late, it may probe more, so that a busy loop doesn't lower the rate of probes. */
static unsigned count_probes(const struct link *link, uint64_t now_us)
{
    uint64_t late_us = now_us - MIN(now_us, link->next_burst_us);

    return CLAIMS_BURST +
           (unsigned)(CLAIMS_BURST * MIN(late_us, LATENESS_MAX_US) / BURST_PERIOD_US);
}

static void on_burst_due(uv_timer_t *timer)
{
    struct link *link = timer->data;

    for (size_t i = 0; i < N_FRAME_SOCKETS; i++) {
        link_receive(link, link->fds[i], BATCHES_MAX);
    }
    if (!link->is_closing) {
        uint64_t now_us = link_wake_up(link);

        holdings_run(&link->holdings, now_us);
        conflicts_run(&link->conflicts, count_probes(link, now_us), now_us);
        link->next_burst_us = now_us + BURST_PERIOD_US;
        schedule_burst(link);
    }
}

static void on_frames(uv_poll_t *poll, int status, int events)
{
    struct link *link = poll->data;

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_frames); /* libuv stops polling on an error. */
    }
    link_receive(link, link->fds[poll - link->polls], BATCHES_MAX);
    schedule_burst(link);
}

static void ask_gateways(struct link *link, bool has_heard_all)
{
    const struct gateways_turn turn = {link->interfaces, &link->segments, &link->speaker,
                                       &link->holdings.outlet, has_heard_all};

    if (link->options.gateways != NULL && gateways_turn(link->options.gateways, &turn)) {
        holdings_refresh(&link->holdings);
    }
}

/* Runs the modules' periodic work. They share the ARP rate limit, so the most urgent runs first. */
static void on_tick(uv_timer_t *timer)
{
    struct link *link = timer->data;
    const struct outlet *outlet = &link->holdings.outlet;
    bool ends_turn = link->turn_left_ms == 0;
    bool has_heard_all[N_FRAME_SOCKETS];
    bool have_faults_changed = false;
    bool has_reunion;
    unsigned delay_ms;

    for (size_t i = 0; i < N_FRAME_SOCKETS; i++) {
        bool is_drained = link_receive(link, link->fds[i], BATCHES_BEFORE_TURN);

        link->has_missed[i] |=
            (i < N_PACKET_SOCKETS && frame_socket_has_dropped(link->fds[i])) || !is_drained;
        has_heard_all[i] = !link->has_missed[i];
        link->has_missed[i] &= !ends_turn;
    }
    if (link->is_closing) {
        return;
    }
    if (ends_turn) {
        link->turn_left_ms = PINGS_INTERVAL_MS;
        have_faults_changed = segments_turn(&link->segments, has_heard_all, outlet);
    }
    delay_ms = pings_tick(&link->pings, ends_turn, has_heard_all, outlet) ? PINGS_QUICK_MS
                                                                          : link->turn_left_ms;
    link->turn_left_ms -= delay_ms;
    if (ends_turn) {
        conflicts_turn(&link->conflicts, clock_monotonic_us());
        conflicts_watch_arp_backends(&link->conflicts, link->interfaces, clock_monotonic_us());
        ask_gateways(link, has_heard_all[SOCKET_ARP] && has_heard_all[SOCKET_ND]);
    }
    has_reunion = segments_take_reunion(&link->segments);
    if (has_reunion && link->options.on_reunion != NULL) {
        link->options.on_reunion(link->options.data);
    }
    if (has_reunion || have_faults_changed) {
        /* A stand-in may have had the addresses while the link was down, so announce them again. */
        holdings_refresh(&link->holdings);
    }
    schedule_burst(link);
    uv_update_time(link->options.loop);
    uv_timer_start(timer, on_tick, delay_ms, 0);
    link->options.on_silence(link->options.data);
    if (have_faults_changed) {
        link->options.on_interfaces(link->options.data);
    }
    if (ends_turn) {
        lookups_turn(&link->lookups, outlet);
    }
}

static void on_reload_due(uv_timer_t *timer)
{
    struct link *link = timer->data;
    struct error error;
    bool has_changed;
    int code = interfaces_reload(link->interfaces, &has_changed, &error);

    if (code != ERROR_NONE) {
        if (code != ERROR_UNAVAILABLE) {
            link_warn(link, "Could not follow the interfaces", LOG_TEXT("error", error.message));
        }
        uv_timer_start(timer, on_reload_due,
                       code == ERROR_UNAVAILABLE ? RELOAD_DELAY_MS : RELOAD_RETRY_MS, 0);
        return;
    }
    if (!has_changed) {
        return;
    }
    holdings_locate(&link->holdings, link->interfaces, clock_monotonic_us());
    conflicts_locate(&link->conflicts, link->interfaces, clock_monotonic_us());
    segments_locate(&link->segments, link->interfaces);
    pings_locate(&link->pings, link->interfaces);
    lookups_locate(&link->lookups, link->interfaces);
    schedule_burst(link);
    link->options.on_interfaces(link->options.data);
}

static void schedule_reload(struct link *link)
{
    if (!uv_is_active((uv_handle_t *)&link->reload_timer)) {
        uv_timer_start(&link->reload_timer, on_reload_due, RELOAD_DELAY_MS, 0);
    }
}

void link_note_routes(struct link *link)
{
    if (interfaces_depend_on_routes(link->interfaces)) {
        schedule_reload(link);
    }
}

static void on_notifications(uv_poll_t *poll, int status, int events)
{
    struct link *link = poll->data;

    (void)events;
    if (status < 0) {
        uv_poll_start(poll, UV_READABLE, on_notifications); /* libuv stops polling on overflow. */
    }
    if (interfaces_read_notifications(link->interfaces)) {
        schedule_reload(link);
    }
}

static void link_free(struct link *link)
{
    holdings_close(&link->holdings);
    conflicts_close(&link->conflicts);
    pings_close(&link->pings);
    segments_close(&link->segments);
    for (size_t i = 0; i < N_FRAME_SOCKETS; i++) {
        if (link->fds[i] >= 0) {
            close(link->fds[i]);
        }
    }
    interfaces_close(link->interfaces);
    free(link);
}

static void init_timer(struct link *link, uv_timer_t *timer)
{
    uv_timer_init(link->options.loop, timer);
    timer->data = link;
    link->n_handles++;
}

static int start_poll(struct link *link, uv_poll_t *poll, int fd, uv_poll_cb callback,
                      struct error *error)
{
    int result = uv_poll_init(link->options.loop, poll, fd);

    if (result == 0) {
        poll->data = link;
        link->n_handles++;
        result = uv_poll_start(poll, UV_READABLE, callback);
    }
    return result == 0 ? ERROR_NONE : error_errno(error, ERROR_IO, -result, "Cannot poll a socket");
}

static int open_sockets(struct link *link, struct error *error)
{
    int code = ERROR_NONE;

    for (size_t i = 0; i < N_FRAME_SOCKETS; i++) {
        link->fds[i] = -1;
        code = code != ERROR_NONE ? code
                                  : frame_socket_open((enum socket_kind)i, &link->fds[i], error);
    }
    return code != ERROR_NONE ? code : interfaces_open(&link->interfaces, error);
}

int link_open(const struct link_options *options, struct link **ret_link, struct error *error)
{
    struct link *link = xcalloc(1, sizeof *link);
    const struct outlet outlet = {link, send_frame};
    int code;

    link->options = *options;
    link->last_awake_us = clock_monotonic_us();
    link->holdings = (struct holdings){.outlet = outlet,
                                       .segments = &link->segments,
                                       .on_unjoined = on_unjoined,
                                       .on_announcing = on_announcing,
                                       .on_verification_changed = on_verification_changed};
    link->pings = (struct pings){.segments = &link->segments, .own = &link->speaker};
    pings_init(&link->pings);
    link->conflicts = (struct conflicts){.outlet = outlet,
                                         .segments = &link->segments,
                                         .on_changed = on_acd_changed,
                                         .is_backend = is_backend};
    holdings_init(&link->holdings);
    conflicts_init(&link->conflicts);
    link->segments.is_listen_address = is_listen_address;
    segments_init(&link->segments);
    queue_init(&link->lookups);
    code = open_sockets(link, error);
    if (code != ERROR_NONE) {
        link_free(link);
        return code;
    }
    init_timer(link, &link->reload_timer);
    init_timer(link, &link->burst_timer);
    init_timer(link, &link->turn_timer);
    code = start_poll(link, &link->notifications, interfaces_fd(link->interfaces), on_notifications,
                      error);
    for (size_t i = 0; i < N_PACKET_SOCKETS && code == ERROR_NONE; i++) {
        code = start_poll(link, &link->polls[i], link->fds[i], on_frames, error);
    }
    if (code != ERROR_NONE) {
        link_close(link);
        return code;
    }
    uv_timer_start(&link->turn_timer, on_tick, PINGS_INTERVAL_MS, 0);
    *ret_link = link;
    return ERROR_NONE;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct link *link = handle->data;

    if (--link->n_handles == 0) {
        link_free(link);
    }
}

void link_close(struct link *link)
{
    uv_handle_t *handles[] = {
        (uv_handle_t *)&link->reload_timer,     (uv_handle_t *)&link->burst_timer,
        (uv_handle_t *)&link->turn_timer,       (uv_handle_t *)&link->polls[SOCKET_ARP],
        (uv_handle_t *)&link->polls[SOCKET_ND], (uv_handle_t *)&link->polls[SOCKET_PRIVATE],
        (uv_handle_t *)&link->notifications,
    };

    link->is_closing = true;
    for (size_t i = 0; i < sizeof handles / sizeof *handles; i++) {
        if (handles[i]->data != NULL) {
            uv_close(handles[i], on_handle_closed);
        }
    }
}

void link_set_extra_failover_ms(struct link *link, unsigned extra_failover_ms)
{
    link->segments.extra_failover_ms = extra_failover_ms;
}

void link_excuse_forwarding(struct link *link, bool for_ipv4, bool for_ipv6)
{
    link->excuses_forwarding[0] = for_ipv4;
    link->excuses_forwarding[1] = for_ipv6;
}

static bool is_excused(const struct link *link, const struct ip *address)
{
    return link->excuses_forwarding[address->family == 6];
}

const char *link_find_excused_fault(const struct link *link, const struct ip *address,
                                    const char *parent)
{
    const struct ip_subnet host = ip_host_subnet(address);
    const struct interface *interface =
        is_excused(link, address) ? interfaces_find(link->interfaces, &host, parent) : NULL;

    return interface == NULL ? NULL : interfaces_find_forwarding_fault(interface, address->family);
}

int link_check_route(struct link *link, const struct ip_subnet *route, const char *parent,
                     struct error *error)
{
    int code = link_check_interface(link, route, parent, error);
    const struct interface *interface;

    if (code != ERROR_NONE) {
        return code;
    }
    interface = interfaces_find(link->interfaces, route, parent);
    segments_add_route(&link->segments, interface, route, parent);
    if (segments_fault(&link->segments, interface->index) == SEGMENT_CUT_OFF) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "The interface %s has a carrier, but is cut off from the other members: "
                         "check its cable, switch port and VLAN",
                         interface->name);
    }
    return ERROR_NONE;
}

bool link_check_backends(struct link *link, int index)
{
    const struct interface *interface = interfaces_get(link->interfaces, index);
    const struct ip_subnet *subnet = interfaces_get_subnet(link->interfaces, index);
    const bool is_cut_off = segments_fault(&link->segments, index) == SEGMENT_CUT_OFF;

    if (interface != NULL && interface_may_be_chosen(interface) && subnet != NULL) {
        segments_add_backends(&link->segments, interface, subnet);
    }
    return is_cut_off;
}

int link_check_interface(const struct link *link, const struct ip_subnet *route, const char *parent,
                         struct error *error)
{
    return interfaces_check(link->interfaces, route, parent, !is_excused(link, &route->address),
                            error);
}

const struct interfaces *link_get_interfaces(const struct link *link)
{
    return link->interfaces;
}

struct segments *link_get_segments(struct link *link)
{
    return &link->segments;
}

void link_start_acd(struct link *link, const struct ip *address, const char *parent, bool is_new)
{
    conflicts_add(&link->conflicts, link->interfaces, address, parent, is_new,
                  clock_monotonic_us());
    schedule_burst(link);
}

void link_set_acd_terms(struct link *link, const struct ip *address, struct acd_terms terms)
{
    const struct acd_terms before = conflicts_find(&link->conflicts, address)->terms;

    if (terms.gives_way != before.gives_way || terms.is_local != before.is_local ||
        terms.was_contested != before.was_contested ||
        terms.waits_until_us != before.waits_until_us) {
        conflicts_set_terms(&link->conflicts, address, terms, clock_monotonic_us());
        schedule_burst(link);
    }
}

void link_stop_acd(struct link *link, const struct ip *address)
{
    conflicts_remove(&link->conflicts, address);
}

void link_inspect(const struct link *link, const struct ip *address, struct link_report *ret_report)
{
    const struct acd *acd = conflicts_find(&link->conflicts, address);

    assert(acd != NULL);
    *ret_report =
        (struct link_report){.is_free = acd->is_free, .free_since_us = acd->free_since_us};
    if (acd->has_conflict && acd->conflict.is_named) {
        mac_format(&acd->conflict.mac, ret_report->conflict);
    }
    if (acd->place.interface != NULL) {
        memcpy(ret_report->interface, acd->place.interface->name, sizeof ret_report->interface);
        ret_report->fault = segments_fault(&link->segments, acd->place.interface->index);
    }
}

size_t link_get_arp_backends(const struct link *link, const struct ip *address,
                             struct mac out[ARP_BACKENDS_MAX])
{
    size_t n = 0;

    for (uint64_t set = conflicts_find(&link->conflicts, address)->arp_backends; set != 0;
         set &= set - 1) {
        out[n++] = link->conflicts.arp_backends.all[__builtin_ctzll(set)].mac;
    }
    return n;
}

void link_probe_soon(struct link *link, const struct ip *address)
{
    conflicts_hurry(&link->conflicts, address);
}

void link_hold(struct link *link, const struct ip *address, const char *parent,
               struct claim_terms terms)
{
    holdings_add(&link->holdings, link->interfaces, address, parent, terms, clock_monotonic_us());
    schedule_burst(link);
}

void link_release(struct link *link, const struct ip *address)
{
    holdings_remove(&link->holdings, address);
}

void link_repeat(struct link *link, const struct ip *address)
{
    holdings_repeat(&link->holdings, address, clock_monotonic_us());
    schedule_burst(link);
}

bool link_is_unverified(struct link *link, const struct ip *address)
{
    link_wake_up(link);
    return holdings_is_unverified(&link->holdings, address);
}

/* Broadcasts FRAME, of which the caller has set the content, as a private frame. False: it wasn't
 * sent, or INTERFACE is NULL. */
static bool send_private(struct link *link, const struct interface *interface, struct frame frame)
{
    if (interface == NULL) {
        return false;
    }
    frame.sender = interface->mac;
    frame.is_private = true;
    return send_frame(link, interface, &frame, false);
}

static const struct interface *get_ethernet(const struct link *link, int index)
{
    const struct interface *interface = interfaces_get(link->interfaces, index);

    return interface != NULL && interface->is_ethernet ? interface : NULL;
}

bool link_request_handover(struct link *link, const struct ip *address, int index,
                           bool needs_gateway)
{
    const struct frame frame = {
        .kind = FRAME_HANDOVER, .address = *address, .needs_gateway = needs_gateway};

    return !link_is_confirmed(link) &&
           send_private(link, interfaces_get(link->interfaces, index), frame);
}

void link_send_report(struct link *link, int index, const struct frame *report)
{
    send_private(link, get_ethernet(link, index), *report);
}

void link_confirm(struct link *link, uint64_t until_us)
{
    link->conflicts.confirmed_until_us = until_us;
    holdings_confirm(&link->holdings, until_us, clock_monotonic_us());
    schedule_burst(link);
}

uint64_t link_get_confirmed_until_us(const struct link *link)
{
    return link->conflicts.confirmed_until_us;
}

void link_set_speaker(struct link *link, const struct speaker *speaker)
{
    bool begins_stop = speaker->is_stopping && !link->speaker.is_stopping;

    link->speaker = *speaker;
    link->holdings.is_anonymous = speaker->member_id == 0;
    if (begins_stop) {
        segments_broadcast_hello(&link->segments, &link->holdings.outlet);
    }
}

void link_observe(struct link *link, struct pinged **pinged, const struct ping_order *order)
{
    pings_set(&link->pings, link->interfaces, pinged, order);
}

bool link_get_silence(const struct link *link, const struct pinged *pinged,
                      struct silence *ret_silence)
{
    return pings_get_silence(&link->pings, pinged, ret_silence);
}

uint64_t link_get_heard_us(const struct link *link, uint64_t member_id)
{
    return pings_get_heard_us(&link->pings, member_id);
}

void link_look_up(struct link *link, struct lookup *lookup, const struct ip *address,
                  const char *parent)
{
    const struct acd *acd = conflicts_find(&link->conflicts, address);

    lookups_add(&link->lookups, lookup, link->interfaces, address, parent);
    lookup->is_cut_off =
        lookup->place.interface != NULL &&
        segments_fault(&link->segments, lookup->place.interface->index) == SEGMENT_CUT_OFF;
    lookup->is_answered = holdings_answer_for(&link->holdings, address);
    if (acd != NULL) {
        lookup->proxy = acd->proxy;
    }
}

void link_cancel_lookup(struct lookup *lookup)
{
    queue_remove(&lookup->link);
}
