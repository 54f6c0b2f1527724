#include "traffic/control/session/sync_peers.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/copies.h"
#include "traffic/control/vip/flow_sync.h"
#include "traffic/control/vip/vip_rules.h"
#include "traffic/dataplane/direct/note.h"
#include "traffic/dataplane/direct/too_big.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TICK_MS      100
#define SLOW_TICK_MS 1000

#define ASK_US  (400 * 1000)
#define LIST_US (5 * 1000 * 1000)

/* The polling interval for a member that has failed for SILENT_US, e.g. without lbtrafficd. */
#define ASK_SILENT_US (1000 * 1000)

/* How often the other members are polled while no section is urgent. */
#define ASK_RARELY_US (4000 * 1000)

/* After a member has failed for this long, drains no longer wait for its connections. */
#define SILENT_US (5 * 1000 * 1000)

/* If a member hasn't relayed its list of ICMP "too big" errors for this long, this node lowers the
 * MSS of new connections instead (too_big.h). Must exceed ASK_SILENT_US. */
#define UNRELAYED_US (3 * 1000 * 1000)

/* While this node fetches missed connections, it gives up on a member whose request fails. Requests
 * sent in the first 2.5 s of the fetch don't count, because a link may not have been up yet. */
#define ANSWER_TIMEOUT_US (2500 * 1000)

/* The most pending requests. lbstated needs room for the requests of the other members, too. */
#define ASKED_MAX (FLOW_RPCS_MAX / 4)

/* Polling pauses while this many received notes wait to be written to the kernel. */
#define WAITING_MAX (8 * NOTES_PAGE_MAX)

#define PATH_SIZE (96 + RPC_COPIES_QUESTION_SIZE)

/* Another member. Kept after it leaves the cluster: CALLER must live until the loop has ended. */
struct sync_peer {
    struct sync_peers *peers;
    struct queue link;
    int64_t id;
    bool is_member;
    struct caller caller;
    char path[PATH_SIZE];
    uint64_t due_us;
    int64_t cursor;
    int64_t revision; /* The member has sent all its connections from before this revision. */
    int64_t newest_revision;   /* The catalog revision in its last answer, even a partial one. */
    uint64_t failing_since_us; /* 0: the last request was answered. */
    uint64_t relayed_us;       /* When the member last relayed its ICMP "too big" errors. */
    bool has_logged;
    bool has_relay_failed;

    /* IS_DONE and IS_CURRENT are cleared when this node begins to fetch missed connections. */
    bool is_done;    /* The member has sent all its connections, or was given up on. */
    bool is_current; /* The member has sent all its connections, and itself lacks no node's. */
};

static bool is_silent(const struct sync_peer *peer)
{
    return peer->failing_since_us != 0 &&
           clock_monotonic_us() - peer->failing_since_us >= SILENT_US;
}

/* Passes one answer to the connection sync. False: METADATA has no valid connections. */
static bool take_page(struct sync_peer *peer, const json_t *metadata)
{
    struct error error;

    if (!json_is_string(json_object_get(metadata, "flows"))) {
        return false;
    }
    if (conn_sync_receive(peer->peers->conn_sync, metadata, &error) != ERROR_NONE) {
        if (!peer->has_logged) {
            log_event(LOG_LEVEL_WARNING, "sharing", "Can't take the connections of a member",
                      LOG_INTEGER("member_id", peer->id), LOG_TEXT("error", error.message));
        }
        peer->has_logged = true;
        return false;
    }
    peer->has_logged = false;
    peer->cursor = MAX(json_integer_value(json_object_get(metadata, "cursor")), 0);
    peer->newest_revision = json_integer_value(json_object_get(metadata, "revision"));
    return true;
}

static struct sync_peer *find_peer(const struct sync_peers *peers, int64_t id)
{
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (peer->id == id) {
            return peer;
        }
    }
    return NULL;
}

/* -- ICMP "too big" errors --------------------------------------------------- */

/* The nodes relay the errors of too_big.h, so that each reaches the node that has its flow
 * (doc/development/traffic-protocol.md). An error travels as hexadecimal text. */
static const char digits[] = "0123456789abcdef";

/* True: some address has NAT behind BGP, so a router may spread its clients over several nodes. */
static bool needs_relay(const struct vips *vips)
{
    return vips->rules->n_of_kind[KIND_BGP_NAT] > 0;
}

static void write_error(void *data, const struct too_big *too_big)
{
    char text[2 * TOO_BIG_SIZE_6 + 1] = "";

    for (size_t i = 0; i < too_big->size; i++) {
        text[2 * i] = digits[too_big->bytes[i] >> 4];
        text[2 * i + 1] = digits[too_big->bytes[i] & 0xf];
    }
    json_write_string(data, text);
}

/* The array is well-formed even after a failure. */
static void write_too_big(void *data, struct json_writer *w)
{
    struct sync_peers *peers = data;
    struct error error;
    int rv;

    if (!needs_relay(peers->vips)) {
        return;
    }
    rv = peers->relay_socket != NULL ? ERROR_NONE : nfnetlink_open(&peers->relay_socket, &error);
    json_write_key(w, "too_big");
    json_write_array_begin(w);
    rv = rv != ERROR_NONE ? rv : too_big_read(peers->relay_socket, write_error, w, &error);
    json_write_array_end(w);
    if (rv != ERROR_NONE) {
        nfnetlink_close(peers->relay_socket); /* It may hold the unread rest of a dump. */
        peers->relay_socket = NULL;
    }
    if (rv != ERROR_NONE && !peers->has_relay_failed) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't tell other members the errors about the MTU",
                  LOG_TEXT("error", error.message));
    }
    peers->has_relay_failed = rv != ERROR_NONE;
}

static bool read_error(const json_t *item, struct too_big *ret_too_big)
{
    const char *text = json_string_value(item);
    size_t length = json_string_length(item);

    if ((length != 2 * (size_t)TOO_BIG_SIZE_4 && length != 2 * (size_t)TOO_BIG_SIZE_6) ||
        strspn(text, digits) != length) {
        return false;
    }
    *ret_too_big = (struct too_big){.size = length / 2};
    for (size_t i = 0; i < length; i++) {
        uint8_t *byte = &ret_too_big->bytes[i / 2];

        *byte = (uint8_t)(*byte << 4 | (int)(strchr(digits, text[i]) - digits));
    }
    return true;
}

static bool is_translated(const struct vips *vips, const struct too_big *too_big)
{
    const struct ip address = too_big_get_address(too_big);
    const struct vip *vip = vips_find(vips, &address);

    return vip != NULL && vip->rules->kinds[KIND_BGP_NAT] && vip->is_held;
}

/* Passes the errors in TOLD, which may be NULL, to too_big_send(), if they are for a VIP with NAT
 * behind BGP. Skips malformed items. ERROR_IO: a raw socket can't be opened. */
static int pass_errors_on(const struct vips *vips, const json_t *told, struct error *error)
{
    struct buffer all = {0};
    int rv;

    for (size_t i = 0; i < MIN(json_array_size(told), 2 * (size_t)TOO_BIG_MAX); i++) {
        struct too_big too_big;

        if (read_error(json_array_get(told, i), &too_big) && is_translated(vips, &too_big)) {
            xbuffer_append(&all, &too_big, sizeof too_big);
        }
    }
    rv = too_big_send((const void *)all.data, all.size / sizeof(struct too_big), error);
    buffer_close(&all);
    return rv;
}

static void read_too_big(void *data, int64_t member_id, const json_t *metadata)
{
    struct sync_peer *peer = find_peer(data, member_id);
    const json_t *told = json_object_get(metadata, "too_big");
    const char *code = json_string_value(json_object_get(metadata, "code"));
    struct error error = ERROR_INIT;
    bool has_failed = pass_errors_on(peer->peers->vips, told, &error) != ERROR_NONE;

    if (has_failed && !peer->has_relay_failed) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't pass on a member's errors about the MTU",
                  LOG_INTEGER("member_id", peer->id), LOG_TEXT("error", error.message));
    }
    peer->has_relay_failed = has_failed;
    if ((json_is_array(told) && !has_failed) ||
        (code != NULL && strcmp(code, RPC_CODE_NO_DAEMON) == 0)) {
        peer->relayed_us = clock_monotonic_us();
    }
}

static unsigned get_too_big_pause_ms(void *data)
{
    const struct sync_peers *peers = data;

    return needs_relay(peers->vips) ? ASK_US / 1000 : 0;
}

/* -- The sections ------------------------------------------------------------ */

static void write_shortfalls(void *data, struct json_writer *w)
{
    missing_backends_write(data, w);
}

static void read_shortfalls(void *data, int64_t member_id, const json_t *answer)
{
    (void)member_id;
    missing_backends_compare(data, json_object_get(answer, "shortfalls"), clock_monotonic_us());
}

static void expire_shortfalls(void *data)
{
    missing_backends_compare(data, NULL, clock_monotonic_us());
}

static void write_needed_routes(void *data, struct json_writer *w)
{
    aggregates_write(data, w);
}

static void read_needed_routes(void *data, int64_t member_id, const json_t *answer)
{
    (void)member_id;
    aggregates_hear(data, answer, clock_monotonic_us());
}

void sync_peers_add_section(struct sync_peers *peers, const struct sync_section *section)
{
    assert(peers->n_sections < SYNC_SECTIONS_MAX);
    peers->sections[peers->n_sections++] = *section;
}

void sync_peers_write_sections(const struct sync_peers *peers, struct json_writer *w)
{
    assert(peers->vips != NULL);
    for (size_t i = 0; i < peers->n_sections; i++) {
        peers->sections[i].write(peers->sections[i].data, w);
    }
}

/* Returns how often the most urgent section needs an answer. */
static uint64_t get_pause_us(const struct sync_peers *peers)
{
    uint64_t pause_us = ASK_RARELY_US;

    for (size_t i = 0; i < peers->n_sections; i++) {
        const struct sync_section *section = &peers->sections[i];
        const uint64_t ms =
            section->get_pause_ms != NULL ? section->get_pause_ms(section->data) : 0;

        pause_us = ms != 0 ? MIN(pause_us, ms * 1000) : pause_us;
    }
    return pause_us;
}

/* -- The requests ------------------------------------------------------------ */

/* True: some member hasn't relayed its ICMP "too big" errors for UNRELAYED_US. A router may have
 * sent that member errors about this node's flows, which this node then misses. */
static bool lacks_errors(struct sync_peers *peers, uint64_t now_us)
{
    bool lacks = false;

    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (!peer->is_member || !needs_relay(peers->vips)) {
            peer->relayed_us = now_us;
        }
        lacks |= now_us - peer->relayed_us >= UNRELAYED_US;
    }
    return lacks;
}

static void on_page(void *data, const json_t *metadata)
{
    struct sync_peer *peer = data;
    struct sync_peers *peers = peer->peers;
    uint64_t sent_us = peer->caller.sent_us;

    peers->n_asked--;
    copies_take_answer(peers->vips->copies, (uint64_t)peer->id, metadata);
    for (size_t i = 0; i < peers->n_sections; i++) {
        peers->sections[i].read(peers->sections[i].data, peer->id, metadata);
    }
    if (!conn_sync_is_active(peers->conn_sync)) {
        peer->due_us = clock_monotonic_us() + get_pause_us(peers);
        return;
    }
    if (!take_page(peer, metadata)) {
        if (peer->failing_since_us == 0) {
            peer->failing_since_us = clock_monotonic_us();
        }
        peer->is_done |= sent_us >= peers->resync_us + ANSWER_TIMEOUT_US;
        peer->due_us = clock_monotonic_us() + (is_silent(peer) ? ASK_SILENT_US : ASK_US);
        return;
    }
    peer->failing_since_us = 0;
    if (json_is_true(json_object_get(metadata, "more"))) {
        return;
    }
    peer->revision = peer->newest_revision;
    if (sent_us >= peers->resync_us) {
        peer->is_done = true;
        peer->is_current |= json_is_true(json_object_get(metadata, "current"));
        peer->due_us = sent_us + ASK_US;
    }
}

static struct sync_peer *get_peer(struct sync_peers *peers, int64_t id)
{
    struct sync_peer *added = find_peer(peers, id);
    struct caller_options options = {.loop = peers->timer.loop,
                                     .socket = peers->socket,
                                     .method = "GET",
                                     .timeout_ms = RPC_ANSWER_MS,
                                     .quiet_until_us = CLOCK_NEVER_US,
                                     .done = on_page};
    struct error error;

    if (added != NULL) {
        return added;
    }
    added = xcalloc(1, sizeof *added);
    options.path = added->path;
    options.data = added;
    if (caller_open(&added->caller, &options, &error) != ERROR_NONE) {
        free(added);
        return NULL;
    }
    added->peers = peers;
    added->id = id;
    added->relayed_us = clock_monotonic_us();
    queue_push(&peers->all, &added->link);
    return added;
}

static void on_list(void *data, const json_t *metadata)
{
    struct sync_peers *peers = data;

    for (size_t i = 0; i < peers->n_sections; i++) {
        if (peers->sections[i].expire != NULL) {
            peers->sections[i].expire(peers->sections[i].data);
        }
    }
    peers->has_list = json_is_array(metadata);
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        peer->is_member &= !peers->has_list;
    }
    for (size_t i = 0; i < json_array_size(metadata); i++) {
        struct sync_peer *peer = get_peer(peers, json_integer_value(json_array_get(metadata, i)));

        if (peer != NULL) {
            peer->is_member = true;
        }
        peers->has_list &= peer != NULL;
    }
    peers->has_lost_list =
        !peers->has_list && peers->lister.sent_us >= peers->resync_us + ANSWER_TIMEOUT_US;
    peers->list_due_us = clock_monotonic_us() + (peers->has_list ? LIST_US : ASK_US);
}

/* The timer only wakes the loop, which then calls sync_peers_advance(). */
static void on_tick(uv_timer_t *timer)
{
    (void)timer;
}

/* Returns the member that has waited longest, so that silent members can't use up ASKED_MAX. NULL:
 * each member has a pending request. */
static struct sync_peer *find_next(const struct sync_peers *peers, uint64_t *ret_due_us)
{
    struct sync_peer *next = NULL;

    *ret_due_us = CLOCK_NEVER_US;
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (peer->is_member && !peer->caller.is_busy) {
            const uint64_t due_us =
                MIN(peer->due_us, copies_get_due_us(peers->vips->copies, (uint64_t)peer->id));

            next = due_us < *ret_due_us ? peer : next;
            *ret_due_us = MIN(*ret_due_us, due_us);
        }
    }
    return next;
}

static void ask(struct sync_peer *peer)
{
    char question[RPC_COPIES_QUESTION_SIZE];

    copies_ask(peer->peers->vips->copies, (uint64_t)peer->id, question);
    snprintf(peer->path, sizeof peer->path,
             "/internal/traffic/partners/%" PRId64 "/flows/%" PRId64 "?copies=%s", peer->id,
             peer->cursor, question);
    caller_send(&peer->caller);
}

void sync_peers_ask(struct sync_peers *peers)
{
    const uint64_t now_us = clock_monotonic_us();
    struct sync_peer *next;
    uint64_t due_us;

    if (!peers->may_ask) {
        return;
    }
    /* The copies have heard of a member that may be missing from the list. */
    if (peers->n_known != copies_count_peers(peers->vips->copies)) {
        peers->n_known = copies_count_peers(peers->vips->copies);
        peers->list_due_us = 0;
    }
    if (!peers->lister.is_busy && now_us >= peers->list_due_us) {
        caller_send(&peers->lister);
    }
    while (peers->n_asked < ASKED_MAX && conn_sync_count_waiting(peers->conn_sync) < WAITING_MAX &&
           (next = find_next(peers, &due_us)) != NULL) {
        if (due_us > now_us) {
            const uint64_t delay_ms = (uint64_t)clock_poll_timeout_ms(due_us);

            if (delay_ms < uv_timer_get_due_in(&peers->timer)) {
                uv_timer_start(&peers->timer, on_tick, delay_ms,
                               uv_timer_get_repeat(&peers->timer));
            }
            return;
        }
        ask(next);
        peers->n_asked++;
    }
}

/* True: fetching missed connections is over. Each member has sent its own or was given up on, or
 * one member has sent those of all nodes, or the list of members can't be had. */
static bool has_heard_all(const struct sync_peers *peers)
{
    bool are_all_done = peers->has_list;

    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (peer->is_member && peer->is_current) {
            return true;
        }
        are_all_done &= !peer->is_member || peer->is_done;
    }
    return are_all_done || peers->has_lost_list;
}

static int64_t get_horizon(const struct sync_peers *peers)
{
    int64_t horizon = peers->has_list ? INT64_MAX : 0;

    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (peer->is_member && !is_silent(peer)) {
            horizon = MIN(horizon, peer->revision);
        }
    }
    return horizon;
}

/* Returns the highest catalog revision of any member, or INT64_MAX if the members are unknown. */
static int64_t get_newest(const struct sync_peers *peers)
{
    int64_t newest = peers->has_list ? 0 : INT64_MAX;

    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        if (peer->is_member) {
            newest = MAX(newest, peer->newest_revision);
        }
    }
    return newest;
}

static void begin_resync(struct sync_peers *peers, uint64_t now_us)
{
    peers->n_resyncs = peers->vips->flow_sync->n_restarts;
    peers->resync_us = now_us;
    peers->has_lost_list = false;
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        peer->is_done = false;
        peer->is_current = false;
        peer->due_us = 0;
    }
}

/* Stops fetching connections while no service has DSR. The next fetch starts from the beginning. */
static void rest(struct sync_peers *peers)
{
    peers->asks_flows = false;
    conn_sync_set_horizon(peers->conn_sync, 0);
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        peer->cursor = 0;
    }
}

/* Switches between fast and slow polling. A switch to fast makes all requests due at once. */
static void set_pace(struct sync_peers *peers, bool asks_often)
{
    const uint64_t tick_ms = asks_often ? TICK_MS : SLOW_TICK_MS;

    if (asks_often && !peers->asks_often) {
        peers->list_due_us = 0;
        peers->has_list = false;
        QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
            peer->due_us = 0;
        }
    }
    if (asks_often != peers->asks_often || !uv_is_active((uv_handle_t *)&peers->timer)) {
        uv_timer_start(&peers->timer, on_tick, tick_ms, tick_ms);
    }
    peers->asks_often = asks_often;
}

void sync_peers_advance(struct sync_peers *peers)
{
    struct vips *vips = peers->vips;
    bool has_direct = conn_sync_is_active(peers->conn_sync);
    uint64_t now_us = clock_monotonic_us();

    forwarding_clamp(vips->forwarding, lacks_errors(peers, now_us));
    if (!has_direct) {
        rest(peers);
        if (vips->flow_sync->lacks_flows && vips->rules->has_committed) {
            flow_sync_finish(vips);
        }
    }
    set_pace(peers, has_direct || get_pause_us(peers) < ASK_RARELY_US);
    peers->may_ask = peers->asks_often || vips->table.n_entries > 0;
    if (!has_direct) {
        return;
    }
    conn_sync_set_newest(peers->conn_sync, get_newest(peers));
    if (!peers->asks_flows || peers->n_resyncs != vips->flow_sync->n_restarts) {
        peers->asks_flows = true;
        begin_resync(peers, now_us);
    }
    if (vips->flow_sync->lacks_flows && has_heard_all(peers)) {
        /* Pause polling until all received notes are in the kernel, which ends the resync. */
        if (conn_sync_count_waiting(peers->conn_sync) > 0) {
            peers->may_ask = false;
            return;
        }
        flow_sync_finish(vips);
    }
    conn_sync_set_horizon(peers->conn_sync, get_horizon(peers));
}

int sync_peers_open(struct sync_peers *peers, uv_loop_t *loop, const char *socket,
                    struct vips *vips, struct conn_sync *conn_sync, struct error *error)
{
    const struct sync_section sections[] = {
        {peers, write_too_big, read_too_big, get_too_big_pause_ms, NULL},
        {vips, write_shortfalls, read_shortfalls, NULL, expire_shortfalls},
        {&vips->advertisements->aggregates, write_needed_routes, read_needed_routes, NULL, NULL},
    };
    /* Failures aren't logged, because the lease's requests log that lbstated is unreachable. */
    const struct caller_options lister = {.loop = loop,
                                          .socket = socket,
                                          .method = "GET",
                                          .path = "/internal/traffic/partners",
                                          .timeout_ms = RPC_ANSWER_MS,
                                          .quiet_until_us = CLOCK_NEVER_US,
                                          .data = peers,
                                          .done = on_list};

    *peers = (struct sync_peers){.vips = vips, .conn_sync = conn_sync, .socket = socket};
    for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
        sync_peers_add_section(peers, &sections[i]);
    }
    queue_init(&peers->all);
    uv_timer_init(loop, &peers->timer);
    vips->flow_sync->is_running = true;
    flow_sync_restart(vips->flow_sync);
    return caller_open(&peers->lister, &lister, error);
}

void sync_peers_close(struct sync_peers *peers)
{
    if (peers->vips == NULL) {
        return;
    }
    peers->vips = NULL;
    QUEUE_FOR_EACH(struct sync_peer, peer, &peers->all, link) {
        caller_close(&peer->caller);
    }
    caller_close(&peers->lister);
    nfnetlink_close(peers->relay_socket);
    uv_close((uv_handle_t *)&peers->timer, NULL);
}

void sync_peers_free(struct sync_peers *peers)
{
    if (peers->conn_sync == NULL) {
        return;
    }
    QUEUE_FOR_EACH_SAFE(struct sync_peer, peer, &peers->all, link) {
        free(peer);
    }
}
