#include "traffic/link/pings.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <sys/param.h>

#define PUBLIC_AFTER_MS      200  /* After this silence, also ping the holder by ARP or ND. */
#define ASK_ALL_AFTER_MS     500  /* After this silence, broadcast pings: the MAC may be new. */
#define PUBLIC_GAP_MS        1000 /* Between two public pings to a holder that stays silent. */
#define KERNEL_RARE_AFTER_MS 3000 /* After this silence, send echoes seldom: firewalls log them. */
#define KERNEL_RARE_GAP_MS   5000

/* A holder's kernel counts as answering echo requests reliably after KERNEL_PROOF replies in a row,
 * more than an ICMP rate limit would allow. It no longer does if it misses KERNEL_FILTERED in a row
 * while its daemon answers, because a firewall then drops them. */
#define KERNEL_PROOF    8
#define KERNEL_FILTERED 3

/* The node warns if a holder's daemon answers this many pings at the interval PINGS_QUICK_MS, while
 * the holder's kernel never answers KERNEL_PROOF echo requests in a row. */
#define KERNEL_LACKING 200

/* Only the first so many possible stand-ins send echo requests to a holder. Its kernel verifies
 * each asker's MAC by ARP, all in the same second, so more askers would cause a burst of ARP. */
#define KERNEL_ASKERS 2

struct question {
    unsigned awaited_ms;   /* How long the last request may stay unanswered. 0: none is open. */
    uint64_t n_unanswered; /* Unanswered requests in a row. */
    uint64_t silent_ms;    /* The sum of the waits of the unanswered requests. */
};

enum way {
    WAY_UNKNOWN,
    WAY_PRIVATE,
    WAY_PUBLIC, /* By ARP or neighbour discovery. */
};

struct pinged {
    struct queue link;
    uint64_t member_id;
    bool wants_quick;
    bool is_taken;
    bool is_floating;
    struct place place;
    uint64_t heard_us;
    bool has_mac;
    struct mac mac;

    struct question daemon;
    struct question voice;  /* The time without any private frame from the holder's daemon. */
    enum way way;           /* How the daemon has last answered. */
    struct speaker speaker; /* The holder's state in its last answer. */
    bool was_asked_publicly;
    uint64_t next_public_ms; /* The value of daemon.silent_ms at which to ping by ARP or ND. */

    struct question kernel;
    bool is_translated;  /* The holder serves the address. Only then does it get echo requests. */
    uint64_t n_echoes;   /* Echo replies in a row. */
    uint64_t skipped_ms; /* The time since the last echo request. */
    /* Pings at PINGS_QUICK_MS intervals that the daemon answered while N_ECHOES < KERNEL_PROOF. */
    unsigned n_unproven;
};

void pings_init(struct pings *pings)
{
    queue_init(&pings->all);
}

void pings_close(struct pings *pings)
{
    QUEUE_FOR_EACH_SAFE(struct pinged, i, &pings->all, link) {
        free(i);
    }
    queue_init(&pings->all);
}

/* Forgets the holder's MAC and echo replies, because another machine may answer from now on. */
static void forget_answers(struct pinged *pinged)
{
    pinged->has_mac = false;
    pinged->daemon.awaited_ms = 0;
    pinged->voice.awaited_ms = 0;
    pinged->kernel = (struct question){0};
    pinged->is_translated = false;
    pinged->n_echoes = 0;
}

static void restart(struct pinged *pinged)
{
    forget_answers(pinged);
    pinged->daemon = (struct question){0};
    pinged->voice = (struct question){0};
    pinged->way = WAY_UNKNOWN;
    pinged->was_asked_publicly = false;
    pinged->next_public_ms = 0;
}

void pings_set(struct pings *pings, const struct interfaces *interfaces, struct pinged **pinged,
               const struct ping_order *order)
{
    struct pinged *set = *pinged;

    if (set == NULL) {
        set = xcalloc(1, sizeof *set);
        queue_push(&pings->all, &set->link);
        *pinged = set;
    }
    set->member_id = order->member_id;
    set->wants_quick = order->is_quick;
    set->is_taken = order->is_taken;
    set->is_floating = order->is_floating;
    if (ip_compare(&set->place.address, &order->address) != 0 && !order->is_next) {
        forget_answers(set);
    }
    set->place.address = order->address;
    place_set_parent(&set->place, order->parent);
    if (place_locate(&set->place, interfaces) || order->restarts) {
        restart(set);
    }
}

void pings_remove(struct pinged *pinged)
{
    if (pinged != NULL) {
        queue_remove(&pinged->link);
        free(pinged);
    }
}

/* Returns this node's position among the possible stand-ins for PINGED's holder. Also sets
 * IS_BEHIND if the holder's records are from another database, as after a restore from a backup. */
static struct line get_line(const struct pings *pings, const struct pinged *pinged)
{
    int index = pinged->place.interface->index;
    struct line line = segments_get_line(pings->segments, index, pinged->member_id, pings->own);
    const struct speaker *holder =
        pinged->has_mac && segments_reach_daemon(pings->segments, index, &pinged->mac)
            ? segments_find_speaker(pings->segments, index, &pinged->mac)
            : NULL;

    line.is_behind |=
        holder != NULL && holder->history != 0 && holder->history != pings->own->history;
    return line;
}

bool pings_get_silence(const struct pings *pings, const struct pinged *pinged,
                       struct silence *ret_silence)
{
    if (pinged == NULL || pinged->place.interface == NULL) {
        return false;
    }
    *ret_silence = (struct silence){
        .daemon_ms = pinged->daemon.silent_ms,
        .voice_ms = pinged->voice.silent_ms,
        .asks_kernel = pinged->n_echoes >= KERNEL_PROOF,
        .kernel_ms = pinged->kernel.silent_ms,
        .lacks_kernel = pinged->n_unproven >= KERNEL_LACKING,
        .is_private = pinged->way == WAY_PRIVATE,
        .speaker = pinged->speaker,
        .line = get_line(pings, pinged),
        .has_mac = pinged->has_mac,
        .mac = pinged->mac,
    };
    return true;
}

uint64_t pings_get_heard_us(const struct pings *pings, uint64_t member_id)
{
    uint64_t heard_us = 0;

    QUEUE_FOR_EACH(const struct pinged, i, &pings->all, link) {
        if (i->member_id == member_id) {
            heard_us = MAX(heard_us, i->heard_us);
        }
    }
    return heard_us;
}

void pings_locate(struct pings *pings, const struct interfaces *interfaces)
{
    QUEUE_FOR_EACH(struct pinged, i, &pings->all, link) {
        if (place_locate(&i->place, interfaces)) {
            restart(i);
        }
    }
}

static void hear_kernel(struct pinged *pinged)
{
    pinged->n_echoes = pinged->kernel.n_unanswered < KERNEL_FILTERED ? pinged->n_echoes + 1 : 1;
    pinged->kernel = (struct question){0};
}

/* Resets the VOICE silence, because the holder's daemon has sent FRAME. FRAME can set is_stopping,
 * but only an answered ping clears it: a restarted daemon sends frames before it serves again. */
static void hear_voice(struct pinged *pinged, const struct frame *frame)
{
    pinged->voice = (struct question){0};
    pinged->speaker.is_stopping |= frame->speaker.is_stopping;
    if (pinged->kernel.n_unanswered >= KERNEL_FILTERED) {
        pinged->n_echoes = 0;
    }
}

static void hear_daemon(struct pinged *pinged, const struct frame *frame, uint64_t now_us)
{
    uint64_t member_id = frame->speaker.member_id;

    /* Ignore the answer of a stand-in, proxy or foreign owner: the holder may still be dead. */
    if ((member_id != 0 && member_id != pinged->member_id && pinged->member_id <= INT64_MAX) ||
        (!frame->is_private && pinged->way == WAY_PRIVATE &&
         !mac_equal(&frame->sender, &pinged->mac))) {
        return;
    }
    if (!frame->is_private && !(frame->is_unicast && pinged->was_asked_publicly)) {
        return;
    }
    hear_voice(pinged, frame);
    pinged->way = frame->is_private ? WAY_PRIVATE : WAY_PUBLIC;
    pinged->speaker = frame->speaker;
    pinged->heard_us = now_us;
    pinged->has_mac = true;
    pinged->mac = frame->sender;
    pinged->daemon = (struct question){0};
    pinged->was_asked_publicly = !frame->is_private;
    pinged->next_public_ms = 0;
    pinged->is_translated = frame->kind == FRAME_CLAIM;
    if (!pinged->is_translated) {
        pinged->n_echoes = 0;
    }
}

void pings_hear(struct pings *pings, const struct received_frame *received, uint64_t now_us)
{
    const struct frame *frame = &received->frame;

    QUEUE_FOR_EACH(struct pinged, i, &pings->all, link) {
        if (frame->is_private && frame->speaker.history == pings->own->history &&
            frame->speaker.member_id == i->member_id &&
            place_is_on(&i->place, received->interface)) {
            hear_voice(i, frame);
        }
        if (!place_has_frame(&i->place, received)) {
            continue;
        }
        if (frame->kind == FRAME_ECHO_REPLY) {
            hear_kernel(i);
        } else if ((frame->kind == FRAME_CLAIM && !frame->is_by_proxy) ||
                   frame->kind == FRAME_BLOCKED) {
            hear_daemon(i, frame, now_us);
        }
    }
}

/* Sends the ping FRAME, by unicast while the holder answers, with two exceptions. A private ping is
 * broadcast until one is answered, since the known MAC may be another machine's. A stand-in
 * broadcasts ARP and ND pings: a holder that is back then announces its addresses again. */
static bool send_ping(const struct pinged *pinged, struct frame frame, bool is_paced,
                      const struct outlet *outlet)
{
    frame.is_unicast = pinged->has_mac && pinged->daemon.silent_ms < ASK_ALL_AFTER_MS &&
                       (frame.is_private ? pinged->way == WAY_PRIVATE : !pinged->is_taken);
    frame.receiver = pinged->mac;
    return outlet->send(outlet->data, pinged->place.interface, &frame, is_paced);
}

/* Pings by ARP or ND, if private pings go unanswered. A holder that answers only ARP or ND gets ten
 * a second, above the rate limit. It sends as many itself, so the switch evidently allows that. */
static void ask_publicly(struct pinged *pinged, const struct outlet *outlet)
{
    uint64_t silent_ms = pinged->daemon.silent_ms;
    bool is_usual = pinged->way == WAY_PUBLIC && silent_ms < PUBLIC_GAP_MS;
    bool is_due =
        silent_ms >= pinged->next_public_ms &&
        (pinged->way == WAY_UNKNOWN ? pinged->daemon.awaited_ms > 0 : silent_ms >= PUBLIC_AFTER_MS);
    /* A holder that has never answered counts as silent only after an ARP or ND ping. The first
     * such ping bypasses the rate limit, which other requests on a dead link might use up. */
    bool is_paced = !is_usual && (pinged->was_asked_publicly || pinged->way != WAY_UNKNOWN);

    if ((is_usual || is_due) && !(pinged->is_floating && pinged->way == WAY_PRIVATE) &&
        send_ping(pinged, place_make_frame(&pinged->place, FRAME_PING), is_paced, outlet)) {
        pinged->was_asked_publicly = true;
        pinged->next_public_ms =
            silent_ms + (pinged->way == WAY_UNKNOWN && silent_ms < PUBLIC_GAP_MS ? PUBLIC_AFTER_MS
                                                                                 : PUBLIC_GAP_MS);
    }
}

/* If the last request is unanswered, adds its wait to the silence, but at most INTERVAL_MS. */
static void count_silence(struct question *question, unsigned interval_ms)
{
    question->n_unanswered += question->awaited_ms > 0;
    question->silent_ms += MIN(question->awaited_ms, interval_ms);
}

static void ask_daemon(struct pinged *pinged, unsigned interval_ms, const bool *has_heard_all,
                       const struct outlet *outlet)
{
    enum socket_kind public = pinged->place.address.family == 4 ? SOCKET_ARP : SOCKET_ND;
    bool is_sent;

    /* Don't count silence if the sockets have lost frames, which may include the answer. A holder
     * that doesn't answer private pings is silent only once it was pinged by ARP or ND, too. */
    if (has_heard_all[SOCKET_PRIVATE] &&
        (pinged->way == WAY_PRIVATE || (pinged->was_asked_publicly && has_heard_all[public]))) {
        count_silence(&pinged->daemon, interval_ms);
        count_silence(&pinged->voice, interval_ms);
    }
    ask_publicly(pinged, outlet);
    is_sent = send_ping(pinged, place_make_private(&pinged->place, FRAME_PING), false, outlet);
    pinged->daemon.awaited_ms = pinged->voice.awaited_ms = is_sent ? interval_ms : 0;
}

static void ask_kernel(struct pinged *pinged, unsigned interval_ms, const bool *has_heard_all,
                       const struct outlet *outlet)
{
    struct question *kernel = &pinged->kernel;

    if (has_heard_all[pinged->place.address.family == 4 ? SOCKET_ECHO_IPV4 : SOCKET_ECHO_IPV6]) {
        count_silence(kernel, interval_ms);
    }
    kernel->awaited_ms = 0;
    pinged->skipped_ms += interval_ms;
    if (pinged->is_translated &&
        (kernel->silent_ms < KERNEL_RARE_AFTER_MS || pinged->skipped_ms >= KERNEL_RARE_GAP_MS)) {
        pinged->skipped_ms = 0;
        kernel->awaited_ms =
            place_send_echo(&pinged->place, &pinged->mac, outlet) ? interval_ms : 0;
    }
}

static void note_proof(struct pinged *pinged, bool needs_proof)
{
    if (!needs_proof || pinged->n_echoes >= KERNEL_PROOF) {
        pinged->n_unproven = 0;
    } else if (pinged->is_translated && pinged->daemon.awaited_ms == 0) {
        pinged->n_unproven = MIN(pinged->n_unproven + 1, KERNEL_LACKING);
    }
}

bool pings_tick(struct pings *pings, bool is_turn, const bool has_heard_all[N_FRAME_SOCKETS],
                const struct outlet *outlet)
{
    bool has_quick = false;

    QUEUE_FOR_EACH(struct pinged, i, &pings->all, link) {
        bool asks_kernel;
        bool is_quick;

        if (i->place.interface == NULL || !(is_turn || i->wants_quick)) {
            continue;
        }
        asks_kernel = get_line(pings, i).n_before < KERNEL_ASKERS;
        is_quick = i->wants_quick && asks_kernel && i->way == WAY_PRIVATE &&
                   i->daemon.silent_ms < FAILOVER_SILENT_MS;
        has_quick |= is_quick;
        if (is_turn || is_quick) {
            unsigned interval_ms = is_quick ? PINGS_QUICK_MS : PINGS_INTERVAL_MS;

            note_proof(i, is_quick);
            ask_daemon(i, interval_ms, has_heard_all, outlet);
            if (asks_kernel) {
                ask_kernel(i, interval_ms, has_heard_all, outlet);
            } else {
                i->kernel = (struct question){0};
                i->n_echoes = 0;
            }
        }
    }
    return has_quick;
}
