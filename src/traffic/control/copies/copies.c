#include "traffic/control/copies/copies_private.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "base/xalloc.h"
#include "traffic/control/bgp/advertisement.h"
#include "traffic/control/copies/affinity_records.h"
#include "traffic/control/copies/expected_flows.h"
#include "traffic/control/copies/patience.h"

#include <stdlib.h>

#define MS UINT64_C(1000)

#define REVIEW_MS 1000

/* A member that hasn't answered for this long is silent. Its copies go once its addresses have. */
#define SILENT_MS 10000

/* After a pause or a lost link, the node looks for the flows of a stand-in for this long. */
#define DOUBT_MS       2000
#define DOUBT_ASKED_MS 300

/* The leader refuses a lease with a longer list "copies_behind". */
#define BEHIND_MAX 64

size_t copies_count_peers(const struct copies *copies)
{
    return copies->peers.n;
}

int copies_open(struct vips *vips, struct flow_reader *reader, struct loader *loader,
                const struct timeouts *timeouts, struct copies **ret_copies, struct error *error)
{
    struct copies *copies = xcalloc(1, sizeof *copies);
    const struct lasting_flows_options options = {.loop = vips->loop,
                                                  .reader = reader,
                                                  .timeouts = timeouts,
                                                  .is_restart = vips->table.n_entries > 0,
                                                  .data = copies,
                                                  .get_following = moves_get_following,
                                                  .admits = moves_admit_flow};
    uint64_t seed;

    if (random_bytes(&seed, sizeof seed, error) != ERROR_NONE ||
        lasting_flows_open(&options, &copies->lasting, error) != ERROR_NONE) {
        free(copies);
        return (int)error->code;
    }
    copies->vips = vips;
    copies->affinity =
        affinity_copies_new(vips, lasting_flows_get_table(copies->lasting), reader, loader);
    peer_list_init(&copies->peers, seed);
    for (size_t i = 0; i < N_COPIES_STATES; i++) {
        queue_init(&copies->moves[i]);
    }
    HASH_TABLE_FOR_EACH(struct vip, vip, &vips->table, entry) {
        vip->copies->is_adopted = !vip->is_bgp;
    }
    vips->copies = copies;
    *ret_copies = copies;
    return ERROR_NONE;
}

void copies_free(struct copies *copies)
{
    if (copies == NULL) {
        return;
    }
    peer_list_close(&copies->peers);
    affinity_copies_free(copies->affinity);
    lasting_flows_free(copies->lasting);
    free(copies);
}

void copies_add(struct vip *vip)
{
    vip->copies = xcalloc(1, sizeof *vip->copies);
}

void copies_remove(struct vip *vip)
{
    free(vip->copies);
}

/* -- The exchange ------------------------------------------------------------ */

uint64_t copies_get_due_us(struct copies *copies, uint64_t id)
{
    const struct peer_copies *peer = copies_get_peer(copies, id);

    return peer == NULL ? CLOCK_NEVER_US : peer_copies_get_due_us(peer, clock_monotonic_us());
}

void copies_ask(struct copies *copies, uint64_t id, char out[RPC_COPIES_QUESTION_SIZE])
{
    struct peer_copies *peer = copies_get_peer(copies, id);
    struct exchange_question question = {0};

    if (peer != NULL) {
        question = peer_copies_ask(peer, copies->vips->member_id, clock_monotonic_us());
    }
    exchange_write_question(&question, out);
}

/* A holder that has rebooted before any failover has lost its flows, and only this node knows them.
 * But this node may also have missed their ends, so the backends get no SYN. */
static void reset_vanished(struct copies *copies, struct peer_copies *peer)
{
    const struct flow_record *records = (const void *)peer->vanished.data;

    for (size_t i = 0; i < peer->vanished.size / sizeof *records; i++) {
        const struct ip address = flow_from_key(&records[i].key).address;
        const struct vip *vip = vips_find(copies->vips, &address);

        if (vip != NULL && vip->copies->source == peer && vip->copies->is_published) {
            lasting_flows_reset(copies->lasting, &records[i], RESET_PROBE);
            lasting_flows_reset(copies->lasting, &records[i], RESET_TARGET_WITHOUT_SYN);
        }
    }
    buffer_close(&peer->vanished);
}

static int take_copies(struct copies *copies, struct peer_copies *peer, const json_t *member,
                       struct error *error)
{
    struct exchange_answer answer;
    int code = exchange_read_answer(member, &answer, error);
    const struct flow_record *records = (const void *)answer.records.data;

    if (code == ERROR_NONE) {
        affinity_records_convert(&answer.records, answer.state.clock_ms, clock_monotonic_us() / MS);
        code = peer_copies_take(peer, &answer, clock_monotonic_us(), error);
    }
    for (size_t i = 0; code == ERROR_NONE && i < answer.records.size / sizeof *records; i++) {
        moves_take_copy(copies, &records[i]);
    }
    reset_vanished(copies, peer);
    buffer_close(&answer.records);
    return code;
}

void copies_take_answer(struct copies *copies, uint64_t id, const json_t *answer)
{
    struct peer_copies *peer = copies_get_peer(copies, id);
    const json_t *member = json_object_get(answer, "copies");
    struct error error;

    if (peer == NULL) {
        return;
    }
    if (answer == NULL || json_object_get(answer, "unanswered") != NULL) {
        peer_copies_note_failure(peer);
    } else if (take_copies(copies, peer, member, &error) != ERROR_NONE) {
        if (!peer->has_failed) {
            log_event(LOG_LEVEL_WARNING, "sharing", "Can't copy the connections of a member",
                      LOG_INTEGER("member_id", id), LOG_TEXT("error", error.message));
        }
        peer_copies_note_failure(peer);
    } else {
        peer_list_note_heard(&copies->peers, peer);
    }
}

/* Until the daemon has its records and its rules, it doesn't know which flows it has. */
static struct exchange_state get_state(const struct copies *copies)
{
    const struct vips *vips = copies->vips;
    const bool knows_addresses = vips->catalog.is_loaded && vips->rules->has_committed;
    const bool is_settled = knows_addresses && queue_empty(&vips->marked) &&
                            queue_empty(&copies->moves[COPIES_RELEASING]);

    return (struct exchange_state){
        .settled_revision = copies->is_final ? EXCHANGE_FINAL
                            : is_settled     ? vips->catalog.revision
                                             : EXCHANGE_UNSETTLED,
        .lag_ms = knows_addresses ? lasting_flows_get_lag_ms(copies->lasting) : UINT64_MAX,
        .clock_ms = clock_monotonic_us() / MS};
}

void copies_answer(struct copies *copies, const char *text, struct json_writer *w)
{
    struct exchange_question question;
    struct peer_copies *peer;
    bool is_whole;

    if (!exchange_read_question(text, &question)) {
        return;
    }
    is_whole = exchange_write_answer(lasting_flows_get_table(copies->lasting), question.cursor,
                                     get_state(copies), w);
    peer = copies_get_peer(copies, question.member_id);
    if (peer == NULL) {
        return;
    }
    peer->question_us = clock_monotonic_us();
    peer->has_final_flows = copies->is_final && is_whole;
    if (question.has_news) {
        peer_copies_hurry(peer, false);
    }
}

/* -- Waiting for flows --------------------------------------------------------- */

void copies_note_doubt(struct vips *vips)
{
    const uint64_t now_us = clock_monotonic_us();

    if (vips->copies == NULL || !vips_attract(vips)) {
        return;
    }
    QUEUE_FOR_EACH(struct peer_copies, peer, &vips->copies->peers.all, link) {
        if (peer->answered_us != 0 && !peer->has_failed) {
            peer_copies_await(peer,
                              (struct awaited_answer){.asked_us = now_us + DOUBT_ASKED_MS * MS,
                                                      .until_us = now_us + DOUBT_MS * MS});
        }
    }
}

/* True: flows may still come for an address that this node serves, or is about to. */
static bool awaits_flows(const struct copies *copies, uint64_t now_us)
{
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (peer_copies_are_awaited(peer, now_us) && !moves_wait_for(copies, peer)) {
            return true;
        }
    }
    return moves_insert_late(copies);
}

/* The rules also stay patient until the flows that have come are inserted. */
static void keep_rules_patient(struct copies *copies, uint64_t now_us)
{
    if (awaits_flows(copies, now_us)) {
        copies->patient_queued = UINT64_MAX;
    } else if (copies->patient_queued == UINT64_MAX) {
        copies->patient_queued = lasting_flows_count_queued(copies->lasting);
    }
    if (lasting_flows_count_done(copies->lasting) < copies->patient_queued) {
        patience_renew(copies, now_us);
    }
}

/* -- The status ---------------------------------------------------------------- */

/* Returns the member whose copies lag most, or NULL. */
static const struct peer_copies *find_latest(const struct copies *copies, uint64_t now_us)
{
    const struct peer_copies *latest = NULL;

    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (latest == NULL ||
            peer_copies_get_lag_ms(peer, now_us) > peer_copies_get_lag_ms(latest, now_us)) {
            latest = peer;
        }
    }
    return latest;
}

uint64_t copies_get_lag_ms(const struct copies *copies)
{
    const uint64_t now_us = clock_monotonic_us();
    const struct peer_copies *latest = find_latest(copies, now_us);

    return latest == NULL ? 0 : peer_copies_get_lag_ms(latest, now_us);
}

const struct carried_counts *copies_get_counts(const struct copies *copies)
{
    return lasting_flows_get_counts(copies->lasting);
}

/* N counts the items that W has so far. */
static void write_behind(struct json_writer *w, uint64_t member_id, size_t *n)
{
    if ((*n)++ == 0) {
        json_write_key(w, "copies_behind");
        json_write_array_begin(w);
    }
    json_write_object_begin(w);
    json_write_integer_member(w, "member_id", (int64_t)member_id);
    json_write_object_end(w);
}

void copies_write_lease(const struct vips *vips, struct json_writer *w)
{
    const struct copies *copies = vips->copies;
    const uint64_t now_us = clock_monotonic_us();
    size_t n = 0;

    if (copies == NULL) {
        return;
    }
    if (!vips->catalog.is_loaded || vips->member_id == 0) {
        write_behind(w, 0, &n);
    }
    QUEUE_FOR_EACH(const struct peer_copies, peer, &copies->peers.all, link) {
        if (n < BEHIND_MAX && (peer_copies_are_missing(peer) ||
                               peer_copies_get_lag_ms(peer, now_us) >= COPIES_LATE_MS)) {
            write_behind(w, peer->member_id, &n);
        }
    }
    if (n > 0) {
        json_write_array_end(w);
    }
    if (!queue_empty(&copies->moves[COPIES_TAKING]) || node_rules_are_awaited(vips->rules)) {
        json_write_bool_member(w, "taking", true);
    }
}

static void report_lag(const struct copies *copies, uint64_t now_us)
{
    const struct peer_copies *latest = find_latest(copies, now_us);
    const bool is_late = latest != NULL && peer_copies_get_lag_ms(latest, now_us) >= COPIES_LATE_MS;
    const char *name =
        is_late ? catalog_find_member(&copies->vips->catalog, latest->member_id) : NULL;

    findings_set(copies->vips->findings, OWNER_COPIES, is_late ? CODE_COPIES_LATE : CODE_NONE,
                 FIELDS(.member = name != NULL ? name : "a stand-in"));
}

/* Drops the copies of a silent PEER for the addresses that it no longer has. */
static void drop_outdated(const struct copies *copies, struct peer_copies *peer)
{
    HASH_TABLE_FOR_EACH_SAFE(struct flow_group, group, &peer->flows.groups, in_table) {
        const struct vip *vip = vips_find(copies->vips, &group->address);

        if (vip == NULL || vip->copies->state == COPIES_SERVING ||
            (vip->copies->source != NULL && vip->copies->source != peer &&
             !peer_copies_are_missing(vip->copies->source))) {
            peer_copies_drop(peer, group);
        }
    }
}

static void review(struct copies *copies, uint64_t now_us)
{
    copies->review_us = now_us + REVIEW_MS * MS;
    expected_flows_renew(copies);
    report_lag(copies, now_us);
    moves_probe_flows(copies, now_us);
    carried_counts_log(copies_get_counts(copies), &copies->log, now_us / MS);
    QUEUE_FOR_EACH(struct peer_copies, peer, &copies->peers.all, link) {
        if (now_us - peer->answered_us >= SILENT_MS * MS && copies->vips->catalog.is_loaded) {
            drop_outdated(copies, peer);
        }
    }
}

/* -- A shutdown ---------------------------------------------------------------- */

void copies_leave(struct copies *copies)
{
    copies->final_flush = lasting_flows_flush(copies->lasting);
    HASH_TABLE_FOR_EACH(const struct vip, vip, &copies->vips->table, entry) {
        if (vip->copies->has_affinity && vip->copies->is_published) {
            copies->final_job = affinity_copies_flush(copies->affinity);
        }
    }
}

static void advance_leaving(struct copies *copies)
{
    if (copies->final_flush == 0 || copies->is_final ||
        !lasting_flows_have_flushed(copies->lasting, copies->final_flush) ||
        !affinity_copies_are_done(copies->affinity, copies->final_job)) {
        return;
    }
    copies->is_final = true;
    QUEUE_FOR_EACH(struct peer_copies, peer, &copies->peers.all, link) {
        peer_copies_hurry(peer, true);
    }
}

bool copies_advance(struct copies *copies)
{
    const uint64_t now_us = clock_monotonic_us();
    bool has_marked;

    lasting_flows_take_results(copies->lasting);
    has_marked = moves_advance(copies, now_us);
    keep_rules_patient(copies, now_us);
    advance_leaving(copies);
    if (now_us >= copies->review_us) {
        review(copies, now_us);
    }
    return has_marked;
}
