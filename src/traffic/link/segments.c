#include "traffic/link/segments.h"

#include "base/xalloc.h"
#include "rules/traffic/failover.h"
#include "traffic/link/neighbours.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* In turns: the time between hellos, between broadcast hellos, and until a verdict expires. */
#define HELLO_GAP     2
#define BROADCAST_GAP 4
#define VERDICT_LIFE  20 /* A verdict must outlast the election of a new leader. */

/* The node is isolated if all these turns, as bits of unanswered_turns, had no answer. */
#define ISOLATED_TURNS                                                                             \
    (((UINT32_C(1) << FAILOVER_ISOLATED_MS / PINGS_INTERVAL_MS) - 1)                               \
     << FAILOVER_ISOLATED_SKIP_MS / PINGS_INTERVAL_MS)

/* After so many hellos, another daemon counts as deaf (it sends frames, but answers no hello),
 * silent (no answers), quiet (no frames at all) or gone (no answers for long). */
#define DEAF_AFTER   2 /* Not 1: a working daemon misses a hello sent just before a repair. */
#define SILENT_AFTER (FAILOVER_SILENT_MS / (HELLO_GAP * PINGS_INTERVAL_MS))
/* Longer than the gap between broadcast hellos, which may be all that a deaf daemon sends. */
#define QUIET_AFTER (BROADCAST_GAP / HELLO_GAP + 1)
#define GONE_AFTER  50 /* After so many unanswered hellos, a daemon gets only broadcast ones. */

struct daemon {
    struct mac mac;
    bool is_private;        /* The daemon has sent a private frame. */
    struct speaker speaker; /* The daemon's state in its last private frame. */
    bool awaits_answer;
    unsigned n_unanswered; /* Unanswered hellos in a row. */
    /* For how long the daemon has answered no hello. UINT64_MAX: it has never answered. */
    uint64_t silent_ms;
    unsigned n_quiet; /* Hellos since the daemon's last private frame, up to QUIET_AFTER. */
    /* Hellos that the daemon hasn't answered, although it has spoken after each. */
    unsigned n_ignored;
};

struct segment {
    struct queue link;
    const struct interface *interface;
    int index;
    uint64_t n_turns;
    /* A bit for each turn without an answer. The lowest bit is the present turn. */
    uint32_t unanswered_turns;

    /* With HAS_ROUTE, NAME identifies the link in leases. Of several routes on the link, the one
     * whose text sorts first gives the name, so that all members choose the same. */
    bool has_route;
    char name[LEASE_LINK_NAME_SIZE];
    /* The link's name in leases if it has no route, but leads to backends. "": it never did. */
    char back_name[LEASE_LINK_NAME_SIZE];
    bool has_address; /* segments_add_address() was called, so the node sends hellos here. */

    struct daemon daemons[LEASE_HEARD_MAX];
    size_t n_daemons;
    bool has_lost_daemon;       /* A daemon has fallen silent, and nobody has answered since. */
    bool has_answer_after_loss; /* A machine has answered after a daemon fell silent. */

    enum split_status verdict;
    unsigned verdict_life; /* Turns until VERDICT lapses. */
    enum segment_fault fault;

    /* Tests the link by ARP or ND while it has a verdict or a fault, or no daemon answers. */
    struct neighbours neighbours;
};

void segments_init(struct segments *segments)
{
    queue_init(&segments->all);
}

void segments_close(struct segments *segments)
{
    QUEUE_FOR_EACH_SAFE(struct segment, i, &segments->all, link) {
        free(i);
    }
    queue_init(&segments->all);
}

static struct segment *find(const struct segments *segments, int index)
{
    QUEUE_FOR_EACH(struct segment, i, &segments->all, link) {
        if (i->index == index) {
            return i;
        }
    }
    return NULL;
}

static struct segment *find_or_add(struct segments *segments, const struct interface *interface)
{
    struct segment *segment = find(segments, interface->index);

    if (segment == NULL) {
        segment = xcalloc(1, sizeof *segment);
        segment->interface = interface;
        segment->index = interface->index;
        queue_push(&segments->all, &segment->link);
    }
    return segment;
}

void segments_clear_routes(struct segments *segments)
{
    QUEUE_FOR_EACH(struct segment, i, &segments->all, link) {
        i->has_route = i->has_address = false;
    }
}

void segments_add_address(struct segments *segments, const struct interface *interface)
{
    find_or_add(segments, interface)->has_address = true;
}

void segments_add_route(struct segments *segments, const struct interface *interface,
                        const struct ip_subnet *route, const char *parent)
{
    struct segment *segment = find_or_add(segments, interface);
    char name[LEASE_LINK_NAME_SIZE];

    snprintf(name, sizeof name, "ipv%d %s%s%s", route->address.family, IP_SUBNET_TEXT(route),
             parent[0] == '\0' ? "" : " ", parent);
    if (!segment->has_route || strcmp(name, segment->name) < 0) {
        memcpy(segment->name, name, sizeof name);
    }
    segment->has_route = true;
}

void segments_add_backends(struct segments *segments, const struct interface *interface,
                           const struct ip_subnet *subnet)
{
    struct segment *segment = find_or_add(segments, interface);
    const struct ip_subnet network = {ip_subnet_first(subnet), subnet->prefix};

    snprintf(segment->back_name, sizeof segment->back_name, "backends %s",
             IP_SUBNET_TEXT(&network));
}

void segments_expect(struct segments *segments, int index, const struct ip *address)
{
    struct segment *segment = find(segments, index);

    if (segment != NULL && segment->has_route) {
        neighbours_expect(&segment->neighbours, address);
    }
}

static bool is_watched(const struct segment *segment)
{
    return segment->has_route || segment->back_name[0] != '\0';
}

static bool needs_hellos(const struct segment *segment)
{
    return is_watched(segment) || segment->has_address;
}

bool segments_send_hellos(const struct segments *segments, int interface)
{
    const struct segment *segment = find(segments, interface);

    return segment != NULL && needs_hellos(segment);
}

static const char *name_of(const struct segment *segment)
{
    return segment->has_route ? segment->name : segment->back_name;
}

void segments_locate(struct segments *segments, const struct interfaces *interfaces)
{
    QUEUE_FOR_EACH_SAFE(struct segment, i, &segments->all, link) {
        i->interface = interfaces_get(interfaces, i->index);
        if (i->interface == NULL) {
            queue_remove(&i->link);
            free(i);
        }
    }
}

static bool is_reached(const struct daemon *daemon)
{
    return daemon->n_unanswered < SILENT_AFTER;
}

/* SEGMENT may be NULL. */
static struct daemon *find_daemon(struct segment *segment, const struct mac *mac)
{
    for (size_t i = 0; segment != NULL && i < segment->n_daemons; i++) {
        if (mac_equal(&segment->daemons[i].mac, mac)) {
            return &segment->daemons[i];
        }
    }
    return NULL;
}

/* Adds a daemon that hasn't answered yet. In a full list it replaces the one silent for longest. */
static struct daemon *add_daemon(struct segment *segment, const struct mac *mac)
{
    struct daemon *daemon = &segment->daemons[0];

    if (segment->n_daemons < LEASE_HEARD_MAX) {
        daemon += segment->n_daemons++;
    } else {
        for (size_t i = 1; i < LEASE_HEARD_MAX; i++) {
            if (segment->daemons[i].n_unanswered > daemon->n_unanswered) {
                daemon = &segment->daemons[i];
            }
        }
    }
    *daemon = (struct daemon){.mac = *mac, .n_unanswered = GONE_AFTER, .silent_ms = UINT64_MAX};
    return daemon;
}

static void note_contact(struct segment *segment)
{
    segment->unanswered_turns &= ~UINT32_C(1);
    segment->has_answer_after_loss |= segment->has_lost_daemon;
    segment->has_lost_daemon = false;
}

static void note_answer(struct segment *segment)
{
    segment->neighbours.has_round_answer = true;
    note_contact(segment);
}

/* Notes the sender of an ARP or ND frame as a machine to ask when the link is tested. A listen
 * address is left out: it moves between nodes, so its silence says nothing about the link. */
static void hear_neighbour(const struct segments *segments, struct segment *segment,
                           const struct frame *frame, const struct outlet *outlet)
{
    bool is_claim = frame->kind == FRAME_CLAIM;
    const struct ip *address = is_claim ? &frame->address : &frame->asker;

    if (frame->is_unicast) {
        note_answer(segment);
    }
    if ((!is_claim && !frame_has_asker(frame)) ||
        (frame->address.family == 6 && !segment->interface->has_ipv6) ||
        (segments->is_listen_address != NULL &&
         segments->is_listen_address(outlet->data, address))) {
        return;
    }
    neighbours_add(&segment->neighbours, &frame->sender, address);
}

/* Updates DAEMON from its private FRAME. True: DAEMON was silent, and answers hellos again. */
static bool hear_daemon(struct segment *segment, struct daemon *daemon, const struct frame *frame)
{
    bool has_returned = frame->kind == FRAME_HELLO_REPLY && !is_reached(daemon);

    daemon->speaker = frame->speaker;
    daemon->n_quiet = 0;
    if (!daemon->is_private) {
        daemon->is_private = true;
        neighbours_remove(&segment->neighbours, &daemon->mac);
    }
    segment->has_answer_after_loss |= has_returned && daemon->silent_ms != UINT64_MAX;
    if (frame->kind == FRAME_HELLO_REPLY) {
        /* A silent daemon answers again, so drop the leader's verdict: it is outdated. */
        if (has_returned && segment->verdict != SPLIT_ASK) {
            segment->verdict_life = 0;
        }
        daemon->awaits_answer = false;
        daemon->n_unanswered = 0;
        daemon->silent_ms = 0;
        daemon->n_ignored = 0;
        note_contact(segment);
    } else {
        /* The daemon is alive, so it no longer counts as gone, and gets unicast hellos again. */
        daemon->n_unanswered = MIN(daemon->n_unanswered, SILENT_AFTER);
    }
    return has_returned;
}

bool segments_hear(struct segments *segments, const struct interface *interface,
                   const struct frame *frame, const struct outlet *outlet)
{
    bool is_marked =
        frame->is_private || (frame->kind != FRAME_REQUEST && frame->kind != FRAME_CLAIM);
    struct segment *segment =
        is_marked ? find_or_add(segments, interface) : find(segments, interface->index);
    struct daemon *daemon = find_daemon(segment, &frame->sender);

    if (frame->kind == FRAME_HELLO) {
        struct frame answer = frame_answer(frame, &interface->mac);

        outlet->send(outlet->data, interface, &answer, false);
    }
    if (segment == NULL) {
        return false;
    }
    if (daemon == NULL && is_marked) {
        daemon = add_daemon(segment, &frame->sender);
    }
    if (daemon != NULL && frame->is_private) {
        return hear_daemon(segment, daemon, frame);
    }
    if (daemon == NULL || !daemon->is_private) {
        hear_neighbour(segments, segment, frame, outlet);
    } else if (neighbours_is_from_expected(&segment->neighbours, frame)) {
        note_answer(segment); /* This daemon's machine is one of segments_expect(). */
    }
    return false;
}

bool segments_know_daemon(const struct segments *segments, int interface, const struct mac *mac)
{
    return find_daemon(find(segments, interface), mac) != NULL;
}

bool segments_reach_daemon(const struct segments *segments, int interface, const struct mac *mac)
{
    const struct daemon *daemon = find_daemon(find(segments, interface), mac);

    return daemon != NULL && is_reached(daemon);
}

bool segments_is_deaf(const struct segments *segments, int interface, const struct mac *mac)
{
    const struct daemon *daemon = find_daemon(find(segments, interface), mac);

    return daemon != NULL && daemon->n_ignored == DEAF_AFTER;
}

const struct speaker *segments_find_speaker(const struct segments *segments, int interface,
                                            const struct mac *mac)
{
    const struct daemon *daemon = find_daemon(find(segments, interface), mac);

    return daemon != NULL && daemon->is_private ? &daemon->speaker : NULL;
}

/* True: an earlier daemon in the list is the same member, which has two interfaces on the link. */
static bool repeats_member(const struct segment *segment, size_t index)
{
    const struct speaker *speaker = &segment->daemons[index].speaker;

    for (size_t i = 0; i < index && speaker->member_id != 0; i++) {
        const struct daemon *earlier = &segment->daemons[i];

        if (is_reached(earlier) && earlier->speaker.history == speaker->history &&
            earlier->speaker.member_id == speaker->member_id) {
            return true;
        }
    }
    return false;
}

struct line segments_get_line(const struct segments *segments, int interface, uint64_t holder_id,
                              const struct speaker *own)
{
    const struct segment *segment = find(segments, interface);
    struct line line = {.is_split = segment != NULL && segment->fault == SEGMENT_SPLIT,
                        .is_isolated = segments_is_isolated(segments, interface),
                        .is_deserted = segment != NULL && segment->fault == SEGMENT_DESERTED};

    for (size_t i = 0; segment != NULL && i < segment->n_daemons; i++) {
        const struct speaker *other = &segment->daemons[i].speaker;
        bool is_holder = other->member_id == holder_id;

        if (!is_reached(&segment->daemons[i]) || other->history != own->history ||
            !(is_holder || other->is_willing)) {
            continue;
        }
        line.is_behind |= other->revision > own->revision;
        if (!is_holder && other->member_id != own->member_id && !repeats_member(segment, i)) {
            line.n_others++;
            /* The unsigned differences wrap around, so the lowest id follows the highest. */
            line.n_before += other->member_id - holder_id < own->member_id - holder_id;
        }
    }
    return line;
}

bool segments_reach_gateway(const struct segments *segments, int interface, int family,
                            const struct speaker *own)
{
    const struct segment *segment = find(segments, interface);

    for (size_t i = 0; segment != NULL && needs_hellos(segment) && i < segment->n_daemons; i++) {
        const struct speaker *other = &segment->daemons[i].speaker;

        if (is_reached(&segment->daemons[i]) && other->history == own->history &&
            other->is_willing && other->reaches_gateway[family == 6]) {
            return true;
        }
    }
    return false;
}

struct link_survey segments_survey(const struct segments *segments, uint64_t history)
{
    struct link_survey survey = {0};

    QUEUE_FOR_EACH(const struct segment, i, &segments->all, link) {
        const size_t n_before = survey.n_daemons;

        survey.n_isolated += i->back_name[0] != '\0' && segments_is_isolated(segments, i->index);
        /* Skip a link on which this node sends no hellos: its list of daemons may be outdated. */
        for (size_t k = 0; k < i->n_daemons && needs_hellos(i); k++) {
            const struct speaker *other = &i->daemons[k].speaker;

            if (is_reached(&i->daemons[k]) && other->history == history) {
                survey.whole_revision = MAX(survey.whole_revision, other->whole_revision);
                survey.n_daemons++;
                survey.has_confirmed |= other->is_confirmed;
                if (other->has_backends && other->is_willing && !other->is_confirmed) {
                    survey.serving_revision = MAX(survey.serving_revision, other->revision);
                }
            }
        }
        survey.n_on_one_link = MAX(survey.n_on_one_link, survey.n_daemons - n_before);
    }
    return survey;
}

bool segments_is_isolated(const struct segments *segments, int interface)
{
    const struct segment *segment = find(segments, interface);

    return segment != NULL && (segment->unanswered_turns & ISOLATED_TURNS) == ISOLATED_TURNS;
}

void segments_judge(struct segments *segments, const char *name, enum split_status verdict,
                    const struct ip *hint)
{
    QUEUE_FOR_EACH(struct segment, i, &segments->all, link) {
        if (is_watched(i) && strcmp(name_of(i), name) == 0) {
            i->verdict = verdict;
            i->verdict_life = VERDICT_LIFE;
            i->neighbours.hint = hint == NULL ? (struct ip){0} : *hint;
        }
    }
}

static struct frame make_hello(const struct segment *segment)
{
    return (struct frame){.kind = FRAME_HELLO,
                          .address = {.family = 4},
                          .sender = segment->interface->mac,
                          .is_private = true};
}

void segments_broadcast_hello(const struct segments *segments, const struct outlet *outlet)
{
    QUEUE_FOR_EACH(const struct segment, i, &segments->all, link) {
        const struct frame hello = make_hello(i);

        outlet->send(outlet->data, i->interface, &hello, false);
    }
}

static void send_hellos(struct segment *segment, bool has_heard_all, const struct outlet *outlet)
{
    struct frame hello = make_hello(segment);
    bool broadcasts = segment->n_turns % BROADCAST_GAP == 0;
    bool has_sent = broadcasts && outlet->send(outlet->data, segment->interface, &hello, false);

    hello.is_unicast = true;
    for (size_t i = 0; i < segment->n_daemons; i++) {
        struct daemon *daemon = &segment->daemons[i];

        if (daemon->awaits_answer && has_heard_all && daemon->n_unanswered < UINT_MAX) {
            daemon->n_unanswered++;
            daemon->silent_ms +=
                daemon->silent_ms == UINT64_MAX ? 0 : HELLO_GAP * PINGS_INTERVAL_MS;
            segment->has_lost_daemon |= daemon->n_unanswered == SILENT_AFTER;
        }
        if (daemon->n_quiet == QUIET_AFTER || !has_heard_all) {
            daemon->n_ignored = 0;
        } else if (daemon->n_quiet == 0 && daemon->awaits_answer) {
            daemon->n_ignored = MIN(daemon->n_ignored + 1, DEAF_AFTER);
        }
        daemon->n_quiet = MIN(daemon->n_quiet + 1, QUIET_AFTER);
        hello.receiver = daemon->mac;
        daemon->awaits_answer =
            broadcasts ? has_sent
                       : daemon->n_unanswered < GONE_AFTER &&
                             outlet->send(outlet->data, segment->interface, &hello, false);
    }
}

static bool reaches_a_daemon(const struct segment *segment)
{
    for (size_t i = 0; i < segment->n_daemons; i++) {
        if (is_reached(&segment->daemons[i])) {
            return true;
        }
    }
    return false;
}

/* True: the link has listen addresses, but no other daemon answers there. */
static bool is_alone(const struct segment *segment)
{
    return segment->has_route && !reaches_a_daemon(segment);
}

/* Returns the link's fault. SEGMENT_CUT_OFF outlasts the verdict, until some machine answers. */
static enum segment_fault find_fault(const struct segment *segment)
{
    if (segment->verdict == SPLIT_CUT_OFF ||
        (segment->fault == SEGMENT_CUT_OFF && !reaches_a_daemon(segment) &&
         segment->neighbours.result != NEIGHBOURS_ANSWERING)) {
        return SEGMENT_CUT_OFF;
    }
    if (segment->neighbours.result == NEIGHBOURS_SILENT &&
        (segment->verdict == SPLIT_TIED || is_alone(segment))) {
        return SEGMENT_DESERTED;
    }
    return segment->verdict == SPLIT_TIED ? SEGMENT_SPLIT : SEGMENT_WORKS;
}

bool segments_turn(struct segments *segments, const bool has_heard_all[N_FRAME_SOCKETS],
                   const struct outlet *outlet)
{
    struct segment *asker = NULL;
    bool has_changed = false;

    QUEUE_FOR_EACH(struct segment, i, &segments->all, link) {
        enum segment_fault former = i->fault;
        bool sends_hellos = needs_hellos(i);

        if (i->verdict_life == 0 || !is_watched(i)) {
            i->verdict = SPLIT_NONE;
        } else {
            i->verdict_life--;
        }
        i->fault = is_watched(i) ? find_fault(i) : SEGMENT_WORKS;
        has_changed |= i->fault != former;
        if (i->verdict == SPLIT_NONE && i->fault == SEGMENT_WORKS && !is_alone(i)) {
            neighbours_rest(&i->neighbours);
        } else if (has_heard_all[SOCKET_ARP] && has_heard_all[SOCKET_ND] &&
                   neighbours_ask(&i->neighbours, i->interface, outlet) && asker == NULL) {
            asker = i;
        }
        if (sends_hellos && i->n_turns % HELLO_GAP == 0) {
            send_hellos(i, has_heard_all[SOCKET_PRIVATE], outlet);
        }
        i->unanswered_turns = i->unanswered_turns << 1 | 1;
        i->n_turns = sends_hellos ? i->n_turns + 1 : 0;
    }
    /* The link that has sent a request moves to the end, so that the links take turns. */
    if (asker != NULL) {
        queue_remove(&asker->link);
        queue_push(&segments->all, &asker->link);
    }
    return has_changed;
}

bool segments_take_reunion(struct segments *segments)
{
    bool has_any = false;

    QUEUE_FOR_EACH(struct segment, i, &segments->all, link) {
        has_any |= i->has_answer_after_loss;
        i->has_answer_after_loss = false;
    }
    return has_any;
}

enum segment_fault segments_fault(const struct segments *segments, int interface)
{
    const struct segment *segment = find(segments, interface);

    return segment == NULL ? SEGMENT_WORKS : segment->fault;
}

bool segments_are_silent(const struct segments *segments, int interface)
{
    const struct segment *segment = find(segments, interface);

    return segment != NULL && neighbours_are_silent(&segment->neighbours);
}

bool segments_are_asking(const struct segments *segments, int interface)
{
    QUEUE_FOR_EACH(const struct segment, i, &segments->all, link) {
        if ((i->neighbours.result != NEIGHBOURS_SILENT || i->index == interface) &&
            neighbours_need_pace(&i->neighbours)) {
            return true;
        }
    }
    return false;
}

static void write_segment(const struct segment *segment, unsigned extra_failover_ms,
                          struct json_writer *w)
{
    char text[MAC_TEXT_SIZE];

    json_write_object_begin(w);
    json_write_member(w, "name", name_of(segment));
    mac_format(&segment->interface->mac, text);
    json_write_member(w, "mac", text);
    json_write_key(w, "heard");
    json_write_array_begin(w);
    for (size_t i = 0; i < segment->n_daemons; i++) {
        if (segment->daemons[i].silent_ms < FAILOVER_SILENT_MS + extra_failover_ms) {
            mac_format(&segment->daemons[i].mac, text);
            json_write_string(w, text);
        }
    }
    json_write_array_end(w);
    json_write_member(w, "neighbours", lease_neighbours_name(segment->neighbours.result));
    if (segment->verdict != SPLIT_NONE && segment->neighbours.n_known > 0) {
        const size_t i = (size_t)(segment->n_turns / HELLO_GAP % segment->neighbours.n_known);

        json_write_member(w, "hint", IP_TEXT(&segment->neighbours.known[i].address));
    }
    json_write_object_end(w);
}

void segments_write(const struct segments *segments, struct json_writer *w)
{
    size_t n = 0;

    json_write_array_begin(w);
    QUEUE_FOR_EACH(const struct segment, i, &segments->all, link) {
        if (is_watched(i) && n++ < LEASE_LINKS_MAX) {
            write_segment(i, segments->extra_failover_ms, w);
        }
    }
    json_write_array_end(w);
}
