#include "traffic/sharing/partners.h"

#include "base/clock.h"
#include "base/inquiry.h"
#include "base/log.h"
#include "traffic/sharing/note.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TICK_MS 100

#define ASK_US  (400 * 1000)
#define LIST_US (5 * 1000 * 1000)

/* For a member that has been silent for SILENT_US, such as one without lbtrafficd. */
#define ASK_SILENT_US (1000 * 1000)

/* For a node without direct services, which needs only the open ports. */
#define ASK_PORTS_US (2000 * 1000)

/* Then a drain no longer waits for its connections. */
#define SILENT_US (5 * 1000 * 1000)

/* A node that lacks flows waits for a member until a question fails that it has sent after this time.
 * Earlier ones may have met a link that wasn't up yet. */
#define PATIENCE_US (2500 * 1000)

/* The other members' questions need room, too. */
#define ASKED_MAX (FLOW_INQUIRIES_MAX / 4)

/* No member is asked while so many notes wait for the kernel. */
#define WAITING_MAX (8 * NOTES_PAGE_MAX)

#define PATH_SIZE 96

/* One that has left the cluster stays, because its caller must live until the loop has ended. */
struct partner {
    struct partners *partners;
    struct queue link;
    int64_t id;
    bool is_member;
    struct caller caller;
    char path[PATH_SIZE];
    uint64_t due_us;
    int64_t cursor;
    int64_t revision;          /* The keeper has its connections of older rules. */
    int64_t newest_revision;   /* That of its last page, even if more follow. */
    uint64_t failing_since_us; /* 0: the last question was answered. */
    bool has_logged;

    /* Since the last doubt. */
    bool is_done;    /* It has told all, or is given up. */
    bool is_current; /* It has told all, and lacks no flows itself. */
};

static struct partner *next_partner(const struct partners *partners, const struct partner *partner)
{
    struct queue *next = partner == NULL ? partners->all.next : partner->link.next;

    return next == &partners->all ? NULL : queue_object(next, struct partner, link);
}

static bool is_silent(const struct partner *partner)
{
    return partner->failing_since_us != 0 &&
           clock_monotonic_us() - partner->failing_since_us >= SILENT_US;
}

/* False: there are no flows in METADATA. */
static bool take_page(struct partner *partner, const json_t *metadata)
{
    struct error error;

    if (!json_is_string(json_object_get(metadata, "flows"))) {
        return false;
    }
    if (keeper_receive(partner->partners->keeper, metadata, &error) != ERROR_NONE) {
        if (!partner->has_logged) {
            log_event(LOG_LEVEL_WARNING, "sharing", "Can't take the connections of a member",
                      LOG_INTEGER("member_id", partner->id), LOG_TEXT("error", error.message));
        }
        partner->has_logged = true;
        return false;
    }
    partner->has_logged = false;
    partner->cursor = MAX(json_integer_value(json_object_get(metadata, "cursor")), 0);
    partner->newest_revision = json_integer_value(json_object_get(metadata, "revision"));
    return true;
}

static void on_page(void *data, const json_t *metadata)
{
    struct partner *partner = data;
    struct partners *partners = partner->partners;
    uint64_t sent_us = partner->caller.sent_us;

    partners->n_asked--;
    passage_read_ports(partners->vips->passage, json_object_get(metadata, "ports"));
    if (!keeper_is_active(partners->keeper)) {
        partner->due_us = clock_monotonic_us() + ASK_PORTS_US;
        return;
    }
    if (!take_page(partner, metadata)) {
        if (partner->failing_since_us == 0) {
            partner->failing_since_us = clock_monotonic_us();
        }
        partner->is_done |= sent_us >= partners->doubt_us + PATIENCE_US;
        partner->due_us = clock_monotonic_us() + (is_silent(partner) ? ASK_SILENT_US : ASK_US);
        return;
    }
    partner->failing_since_us = 0;
    if (json_is_true(json_object_get(metadata, "more"))) {
        return;
    }
    partner->revision = partner->newest_revision;
    if (sent_us >= partners->doubt_us) {
        partner->is_done = true;
        partner->is_current |= json_is_true(json_object_get(metadata, "current"));
        partner->due_us = sent_us + ASK_US;
    }
}

/* NULL: out of memory. */
static struct partner *get_partner(struct partners *partners, int64_t id)
{
    struct partner *added;
    struct caller_options options = {.loop = partners->timer.loop,
                                     .socket = partners->socket,
                                     .method = "GET",
                                     .timeout_ms = INQUIRY_ANSWER_MS,
                                     .quiet_until_us = CLOCK_NEVER_US,
                                     .done = on_page};
    struct error error;

    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        if (partner->id == id) {
            return partner;
        }
    }
    added = calloc(1, sizeof *added);
    if (added == NULL) {
        return NULL;
    }
    options.path = added->path;
    options.data = added;
    if (caller_open(&added->caller, &options, &error) != ERROR_NONE) {
        free(added);
        return NULL;
    }
    added->partners = partners;
    added->id = id;
    queue_push(&partners->all, &added->link);
    return added;
}

static void on_list(void *data, const json_t *metadata)
{
    struct partners *partners = data;

    partners->has_list = json_is_array(metadata);
    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        partner->is_member &= !partners->has_list;
    }
    for (size_t i = 0; i < json_array_size(metadata); i++) {
        struct partner *partner =
            get_partner(partners, json_integer_value(json_array_get(metadata, i)));

        if (partner != NULL) {
            partner->is_member = true;
        }
        partners->has_list &= partner != NULL;
    }
    partners->has_lost_list =
        !partners->has_list && partners->lister.sent_us >= partners->doubt_us + PATIENCE_US;
    partners->list_due_us = clock_monotonic_us() + (partners->has_list ? LIST_US : ASK_US);
}

/* The member that has waited longest goes first, so silent ones can't use up all questions. */
static void ask_due(struct partners *partners, uint64_t now_us)
{
    struct error error;

    if (!partners->lister.is_busy && now_us >= partners->list_due_us &&
        caller_send(&partners->lister, &error) != ERROR_NONE) {
        partners->has_list = false;
    }
    while (partners->n_asked < ASKED_MAX && keeper_count_waiting(partners->keeper) < WAITING_MAX) {
        struct partner *first = NULL;

        for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
             partner = next_partner(partners, partner)) {
            if (partner->is_member && !partner->caller.is_busy && partner->due_us <= now_us &&
                (first == NULL || partner->due_us < first->due_us)) {
                first = partner;
            }
        }
        if (first == NULL) {
            return;
        }
        snprintf(first->path, sizeof first->path,
                 "/internal/traffic/partners/%" PRId64 "/flows/%" PRId64, first->id, first->cursor);
        if (caller_send(&first->caller, &error) != ERROR_NONE) {
            return;
        }
        partners->n_asked++;
    }
}

/* Each member passes on what it has heard, so one that lacks nothing is enough. */
static bool has_heard_all(const struct partners *partners)
{
    bool are_all_done = partners->has_list;

    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        if (partner->is_member && partner->is_current) {
            return true;
        }
        are_all_done &= !partner->is_member || partner->is_done;
    }
    return are_all_done || partners->has_lost_list;
}

static int64_t get_horizon(const struct partners *partners)
{
    int64_t horizon = partners->has_list ? INT64_MAX : 0;

    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        if (partner->is_member && !is_silent(partner)) {
            horizon = MIN(horizon, partner->revision);
        }
    }
    return horizon;
}

/* Without the list of members, any of them may be ahead. */
static int64_t get_newest(const struct partners *partners)
{
    int64_t newest = partners->has_list ? 0 : INT64_MAX;

    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        if (partner->is_member) {
            newest = MAX(newest, partner->newest_revision);
        }
    }
    return newest;
}

static void doubt(struct partners *partners, uint64_t now_us)
{
    partners->n_doubts = partners->vips->n_flow_doubts;
    partners->doubt_us = now_us;
    partners->has_lost_list = false;
    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        partner->is_done = false;
        partner->is_current = false;
        partner->due_us = 0;
    }
}

/* The keeper forgets all without a direct service. */
static void rest(struct partners *partners)
{
    partners->asks_flows = false;
    keeper_set_horizon(partners->keeper, 0);
    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        partner->cursor = 0;
    }
}

/* It only wakes the loop. */
static void on_tick(uv_timer_t *timer)
{
    (void)timer;
}

void partners_advance(struct partners *partners)
{
    struct vips *vips = partners->vips;
    bool has_direct = keeper_is_active(partners->keeper);
    uint64_t now_us;

    if (!has_direct) {
        rest(partners);
        if (vips->lacks_flows && vips->has_committed) {
            vips_note_flows(vips);
        }
    }
    if (!has_direct && !passage_shares_ports(vips->passage)) {
        uv_timer_stop(&partners->timer);
        partners->list_due_us = 0;
        partners->has_list = false;
        return;
    }
    now_us = clock_monotonic_us();
    if (!uv_is_active((uv_handle_t *)&partners->timer)) {
        uv_timer_start(&partners->timer, on_tick, TICK_MS, TICK_MS);
    }
    if (!has_direct) {
        ask_due(partners, now_us);
        return;
    }
    keeper_set_newest(partners->keeper, get_newest(partners));
    if (!partners->asks_flows || partners->n_doubts != vips->n_flow_doubts) {
        partners->asks_flows = true;
        doubt(partners, now_us);
    }
    if (vips->lacks_flows && has_heard_all(partners)) {
        /* No further question is sent, so this ends even while connections change all the time. */
        if (keeper_count_waiting(partners->keeper) > 0) {
            return;
        }
        vips_note_flows(vips);
    }
    keeper_set_horizon(partners->keeper, get_horizon(partners));
    ask_due(partners, now_us);
}

int partners_open(struct partners *partners, uv_loop_t *loop, const char *socket, struct vips *vips,
                  struct keeper *keeper, struct error *error)
{
    /* The lease already logs that lbstated is away. */
    const struct caller_options lister = {.loop = loop,
                                          .socket = socket,
                                          .method = "GET",
                                          .path = "/internal/traffic/partners",
                                          .timeout_ms = INQUIRY_ANSWER_MS,
                                          .quiet_until_us = CLOCK_NEVER_US,
                                          .data = partners,
                                          .done = on_list};

    *partners = (struct partners){.vips = vips, .keeper = keeper, .socket = socket};
    queue_init(&partners->all);
    uv_timer_init(loop, &partners->timer);
    vips->shares_flows = true;
    vips_doubt_flows(vips);
    return caller_open(&partners->lister, &lister, error);
}

void partners_close(struct partners *partners)
{
    if (partners->vips == NULL) {
        return;
    }
    partners->vips = NULL;
    for (struct partner *partner = next_partner(partners, NULL); partner != NULL;
         partner = next_partner(partners, partner)) {
        caller_close(&partner->caller);
    }
    caller_close(&partners->lister);
    uv_close((uv_handle_t *)&partners->timer, NULL);
}

void partners_free(struct partners *partners)
{
    struct partner *next;

    if (partners->keeper == NULL) {
        return;
    }
    for (struct partner *partner = next_partner(partners, NULL); partner != NULL; partner = next) {
        next = next_partner(partners, partner);
        free(partner);
    }
}
