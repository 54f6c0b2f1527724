#include "traffic/sharing/keeper.h"

#include "base/log.h"
#include "traffic/kernel/direct.h"
#include "traffic/kernel/nat.h"
#include "traffic/sharing/formers.h"
#include "traffic/sharing/round.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The pause between two readings. Searches take at most a tenth of a CPU, unless they take seconds. */
#define PAUSE_MS     400
#define PAUSE_FACTOR 9
#define PAUSE_MAX_MS 10000
#define HURRY_FACTOR 10 /* While the kernel has more news than one reading takes. */

/* A table that another program has removed is back sooner. */
#define QUIET_FAILURES 8

struct version {
    struct audited audited;
    struct ip address;
    struct hash_entry entry;
    struct queue in_retired;
    bool is_busy[];
};

struct keeper {
    struct vips *vips; /* NULL: it closes. */
    struct forwarding *forwarding;
    uv_timer_t timer;
    struct hash_table versions;
    struct queue retired; /* Versions that the round may still have. */
    bool has_new_services;
    bool must_read;
    struct buffer received;
    struct formers formers;
    struct queue questions;
    struct buffer counts; /* Of struct count. */
    int64_t horizon;
    int64_t newest_revision;
    int64_t last_revision; /* Of the records when the last reading began. */
    unsigned n_failures;   /* In a row. */

    /* While a round runs, its thread owns these. */
    bool is_running;
    uv_work_t work;
    struct round round;
    struct queue answered;
    size_t n_taken; /* Of the received notes. */
    int64_t round_horizon;
    int64_t round_revision;
    int64_t read_revision; /* The ledger has this node's connections of older rules. */
    bool is_current;
    struct error error;
};

static void advance(struct keeper *keeper);

bool keeper_is_active(const struct keeper *keeper)
{
    return keeper->versions.n_entries > 0;
}

static struct version *find_version(const struct keeper *keeper, const struct ip *address)
{
    return hash_table_object(hash_table_find(&keeper->versions, address, sizeof *address),
                             struct version, entry);
}

static struct version *next_version(const struct keeper *keeper, const struct version *version)
{
    return hash_table_object(
        hash_table_next(&keeper->versions, version == NULL ? NULL : &version->entry),
        struct version, entry);
}

static void retire(struct keeper *keeper, struct version *version)
{
    hash_table_remove(&keeper->versions, &version->entry);
    queue_push(&keeper->retired, &version->in_retired);
    keeper->has_new_services = true;
}

static void free_retired(struct keeper *keeper)
{
    struct queue *retired = &keeper->retired;

    for (struct queue *i = retired->next, *next = i->next; i != retired; i = next, next = i->next) {
        struct version *version = queue_object(i, struct version, in_retired);

        shared_service_unref(version->audited.shared);
        free(version);
    }
    queue_init(retired);
}

static void on_timer(uv_timer_t *timer)
{
    struct keeper *keeper = timer->data;

    keeper->must_read = true;
    advance(keeper);
}

static void on_loading(void *data, const struct ip *address)
{
    struct version *version = find_version(data, address);

    if (version != NULL) {
        atomic_store(&version->audited.is_outdated, true);
    }
}

static int on_loaded(void *data, const struct ip *address, struct shared_service *shared,
                     bool is_held, struct error *error)
{
    struct keeper *keeper = data;
    struct version *version = find_version(keeper, address);
    uint32_t key_address;
    size_t n_backends;

    if (version != NULL) {
        retire(keeper, version);
    }
    if (shared == NULL || !shared->service->is_direct) {
        return ERROR_NONE;
    }
    if (version != NULL && version->audited.shared->tag != shared->tag &&
        !formers_note_change(&keeper->formers, version->audited.shared->service, shared->service,
                             note_clock_s())) {
        return error_no_memory(error);
    }
    n_backends = nat_count_backends(shared->service);
    version = calloc(1, sizeof *version + n_backends * sizeof(bool));
    if (version == NULL) {
        return error_no_memory(error);
    }
    version->address = *address;
    version->audited.shared = shared_service_ref(shared);
    version->audited.family = (uint8_t)address->family;
    key_address = direct_key_address(address);
    memcpy(version->audited.address, &key_address, sizeof key_address);
    version->audited.is_held = is_held;
    version->audited.n_backends = n_backends;
    version->audited.is_busy = version->is_busy;
    hash_table_add(&keeper->versions, &version->entry, &version->address, sizeof *address);
    keeper->has_new_services = true;
    if (!uv_is_active((uv_handle_t *)&keeper->timer) && !keeper->is_running) {
        uv_timer_start(&keeper->timer, on_timer, 0, 0);
    }
    return ERROR_NONE;
}

/* -- In the thread --------------------------------------------------------- */

static void write_answer(const struct keeper *keeper, struct keeper_question *question)
{
    struct json_writer *w = question->writer;
    int64_t cursor = question->cursor;
    struct buffer text = {0};
    bool has_more = ledger_write_page(&keeper->round.ledger, &cursor, note_clock_s(), &text);
    const char *flows = buffer_string(&text);

    question->has_notes = text.size > 0;
    if (flows == NULL) {
        json_write_member(w, "unanswered", "Its lbtrafficd is out of memory");
    } else {
        json_write_member(w, "flows", flows);
        json_write_integer_member(w, "cursor", cursor);
        json_write_bool_member(w, "more", has_more);
        json_write_integer_member(w, "revision", keeper->read_revision);
        json_write_bool_member(w, "current", keeper->is_current);
    }
    buffer_close(&text);
}

static bool has_read_all(const struct round *round)
{
    return round->reads && !round->has_more && !round->is_flooded;
}

static void run(uv_work_t *work)
{
    struct keeper *keeper = work->data;

    if (round_run(&keeper->round, &keeper->error) == ERROR_NONE && has_read_all(&keeper->round)) {
        keeper->read_revision = keeper->round_revision;
    }
    for (struct queue *i = keeper->answered.next; i != &keeper->answered; i = i->next) {
        write_answer(keeper, queue_object(i, struct keeper_question, link));
    }
}

/* -- On the loop ----------------------------------------------------------- */

static void finish_questions(const struct keeper *keeper, struct queue *questions)
{
    while (!queue_empty(questions)) {
        const struct keeper_question *question =
            queue_object(queue_pop(questions), struct keeper_question, link);

        if (question->has_notes) {
            json_write_key(question->writer, "removed");
            formers_write(&keeper->formers, question->writer);
        }
        if (keeper->vips != NULL && passage_shares_ports(keeper->vips->passage)) {
            json_write_key(question->writer, "ports");
            passage_write_ports(keeper->vips->passage, question->writer);
        }
        question->done(question->data);
    }
}

static void report_drained(const struct keeper *keeper, const struct version *version)
{
    const struct catalog_record *record =
        catalog_find(&keeper->vips->catalog, &version->address, NULL);
    struct vip *vip = vips_find(keeper->vips, &version->address);

    if (record == NULL || record->revision > MIN(keeper->round_horizon, keeper->read_revision) ||
        vip == NULL || vip->health == NULL ||
        vip->health->version != version->audited.shared->tag) {
        return;
    }
    for (size_t i = 0; i < MIN(version->audited.n_backends, vip->health->n_backends); i++) {
        if (!version->is_busy[i] && vip->health->is_swept[i] && !vip->health->is_drained[i]) {
            health_set_drained(vip->health, i);
            vips_mark(vip);
        }
    }
}

static void log_failure(struct keeper *keeper)
{
    bool has_failed = keeper->error.code != ERROR_NONE;

    if (has_failed && ++keeper->n_failures == QUIET_FAILURES) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't follow the direct connections; trying again",
                  LOG_TEXT("error", keeper->error.message));
    } else if (!has_failed && keeper->round.reads) {
        keeper->n_failures = 0;
    }
}

static void report_room(const struct keeper *keeper)
{
    struct findings *findings = &keeper->vips->findings;

    if (keeper->round.is_flooded || keeper->round.audit.was_crowded) {
        findings_set(findings, &findings->all, FINDING_CONNECTIONS, FINDING_WARNING,
                     "There is no room for further connections of direct return, so a change of "
                     "backends may reset those, and drains wait",
                     "Find the address in `lbctl lb info`. If it is a flood, filter it before the "
                     "nodes, or set traffic.allow");
    } else {
        findings_clear(findings, &findings->all, FINDING_CONNECTIONS);
    }
}

static void take_results(struct keeper *keeper)
{
    struct round *round = &keeper->round;
    uint64_t pause_ms = MIN(MAX(PAUSE_FACTOR * round->search_us / 1000, PAUSE_MS), PAUSE_MAX_MS);

    log_failure(keeper);
    report_room(keeper);
    if (round->has_audited) {
        buffer_close(&keeper->counts);
        keeper->counts = round->audit.counts;
        round->audit.counts = (struct buffer){0};
        formers_note_use(&keeper->formers, &round->audit.orphans, note_clock_s());
    }
    for (size_t i = 0; i < round->n_services && has_read_all(round); i++) {
        const struct version *version = (const struct version *)round->services[i];

        if (version->audited.n_backends > 0 && version->audited.is_held &&
            keeper->error.code == ERROR_NONE && !atomic_load(&version->audited.is_outdated)) {
            report_drained(keeper, version);
        }
    }
    if (round->reads || !uv_is_active((uv_handle_t *)&keeper->timer)) {
        uv_timer_start(&keeper->timer, on_timer,
                       round->has_more ? pause_ms / HURRY_FACTOR : pause_ms, 0);
    }
}

static void forget_all(struct keeper *keeper)
{
    free_retired(keeper);
    free((void *)keeper->round.services);
    keeper->round.services = NULL;
    keeper->round.n_services = 0;
    round_clear(&keeper->round);
    formers_close(&keeper->formers);
    buffer_close(&keeper->received);
    buffer_close(&keeper->counts);
}

static void on_closed(uv_handle_t *handle)
{
    struct keeper *keeper = handle->data;
    struct version *next;

    finish_questions(keeper, &keeper->questions);
    for (struct version *version = next_version(keeper, NULL); version != NULL; version = next) {
        next = next_version(keeper, version);
        retire(keeper, version);
    }
    hash_table_close(&keeper->versions);
    forget_all(keeper);
    forwarding_unobserve(keeper->forwarding);
    free(keeper);
}

static void finish(uv_work_t *work, int status)
{
    struct keeper *keeper = work->data;

    assert(status == 0);
    if (keeper->vips != NULL) {
        take_results(keeper);
    }
    finish_questions(keeper, &keeper->answered);
    keeper->is_running = false;
    keeper->n_taken = 0;
    if (keeper->vips != NULL) {
        advance(keeper);
    } else {
        uv_close((uv_handle_t *)&keeper->timer, on_closed);
    }
}

/* False: out of memory. */
static bool list_services(struct keeper *keeper)
{
    struct round *round = &keeper->round;
    struct audited **services = (void *)calloc(keeper->versions.n_entries, sizeof *services);
    struct version *version = NULL;

    if (services == NULL) {
        return false;
    }
    free((void *)round->services);
    round->services = services;
    round->n_services = 0;
    while ((version = next_version(keeper, version)) != NULL) {
        services[round->n_services++] = &version->audited;
    }
    qsort((void *)services, round->n_services, sizeof *services, audited_compare);
    free_retired(keeper);
    round->has_new_services = true;
    keeper->has_new_services = false;
    return true;
}

/* A node without direct services has no connections, whatever its records say. */
static void rest(struct keeper *keeper)
{
    uv_timer_stop(&keeper->timer);
    forget_all(keeper);
    report_room(keeper);
    keeper->read_revision = keeper->last_revision;
    keeper->last_revision = keeper->vips->has_committed ? keeper->vips->catalog.revision : 0;
    keeper->is_current = false;
    for (struct queue *i = keeper->questions.next; i != &keeper->questions; i = i->next) {
        write_answer(keeper, queue_object(i, struct keeper_question, link));
    }
    finish_questions(keeper, &keeper->questions);
}

static void advance(struct keeper *keeper)
{
    struct round *round = &keeper->round;

    if (keeper->is_running) {
        return;
    }
    if (!keeper_is_active(keeper)) {
        rest(keeper);
        return;
    }
    if (!keeper->must_read && keeper_count_waiting(keeper) == 0 &&
        queue_empty(&keeper->questions)) {
        return;
    }
    round->reads = keeper->must_read && (!keeper->has_new_services || list_services(keeper));
    keeper->must_read = false;
    if (round->reads && !round->has_more) {
        /* One pause lets the rules reach the kernel, and the handshakes of the old ones end. */
        keeper->round_revision = keeper->last_revision;
        keeper->last_revision = keeper->vips->catalog.revision;
    }
    round->is_complete = keeper->round_revision >= keeper->newest_revision &&
                         round->n_services == keeper->vips->n_direct;
    keeper->round_horizon = keeper->horizon;
    keeper->is_current = !keeper->vips->lacks_flows;
    keeper->n_taken = keeper_count_waiting(keeper);
    formers_take_due(&keeper->formers, keeper->vips->link, note_clock_s(), &round->formers);
    round->received = keeper->received;
    keeper->received = (struct buffer){0};
    queue_move(&keeper->answered, &keeper->questions);
    error_clear(&keeper->error);
    keeper->is_running = true;
    uv_queue_work(keeper->timer.loop, &keeper->work, run, finish);
}

int keeper_open(uv_loop_t *loop, struct vips *vips, struct keeper **ret_keeper, struct error *error)
{
    struct keeper *keeper = calloc(1, sizeof *keeper);
    const struct forwarding_observer observer = {keeper, on_loading, on_loaded};

    if (keeper == NULL) {
        return error_no_memory(error);
    }
    if (round_init(&keeper->round, forwarding_observe(vips->forwarding, &observer), error) !=
        ERROR_NONE) {
        forwarding_unobserve(vips->forwarding);
        free(keeper);
        return (int)error->code;
    }
    keeper->vips = vips;
    keeper->forwarding = vips->forwarding;
    keeper->work.data = keeper;
    queue_init(&keeper->retired);
    queue_init(&keeper->questions);
    queue_init(&keeper->answered);
    uv_timer_init(loop, &keeper->timer);
    keeper->timer.data = keeper;
    *ret_keeper = keeper;
    return ERROR_NONE;
}

void keeper_close(struct keeper *keeper)
{
    if (keeper == NULL) {
        return;
    }
    keeper->vips = NULL;
    uv_timer_stop(&keeper->timer);
    if (!keeper->is_running) {
        uv_close((uv_handle_t *)&keeper->timer, on_closed);
    }
}

void keeper_ask(struct keeper *keeper, struct keeper_question *question)
{
    queue_push(&keeper->questions, &question->link);
    advance(keeper);
}

int keeper_receive(struct keeper *keeper, const json_t *answer, struct error *error)
{
    const json_t *flows = json_object_get(answer, "flows");
    int64_t now_s = note_clock_s();
    int rv = formers_read(&keeper->formers, json_object_get(answer, "removed"), now_s, error);

    if (rv == ERROR_NONE) {
        rv = notes_read(json_string_value(flows), json_string_length(flows), now_s,
                        &keeper->received, error);
    }
    advance(keeper);
    return rv;
}

size_t keeper_count_waiting(const struct keeper *keeper)
{
    return notes_count(&keeper->received) + keeper->formers.n_new + keeper->n_taken;
}

void keeper_set_horizon(struct keeper *keeper, int64_t revision)
{
    keeper->horizon = revision;
}

void keeper_set_newest(struct keeper *keeper, int64_t revision)
{
    keeper->newest_revision = revision;
}

void keeper_add_open(const struct keeper *keeper, struct counts *counts)
{
    const struct count *open = (const void *)keeper->counts.data;

    for (size_t i = 0; i < keeper->counts.size / sizeof *open; i++) {
        const struct vip *vip = vips_find(keeper->vips, &open[i].key.address);

        if (vip != NULL && (vip->is_assigned || vip_is_answered(vip))) {
            counts_add_open(counts, &open[i]);
        }
    }
}
