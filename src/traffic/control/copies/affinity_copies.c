#include "traffic/control/copies/affinity_copies.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/control/copies/affinity_records.h"
#include "traffic/control/copies/copies.h"
#include "traffic/dataplane/affinity/affinity_merge.h"
#include "traffic/dataplane/affinity/affinity_table.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/nat/affinity_rules.h"

#include <stdlib.h>
#include <sys/param.h>

/* The pause between two regular readings. It is at least the last one's CPU time times the factor,
 * because the time of a dump grows with the square of the table's size. */
#define PAUSE_MS     500
#define PAUSE_FACTOR 49

/* A transaction fails if a packet has made one of its entries since the reading. */
#define ATTEMPTS_MAX 3

/* One turn in a worker thread, which owns the struct meanwhile. It reads the kernel's entries, and
 * then makes its changes, if it has any. */
struct job {
    struct flow_reader_request request;
    struct affinity_copies *affinity;
    uint64_t start_us;
    bool publishes;
    bool changes;
    struct buffer addresses; /* Of struct affinity_address. */
    struct buffer copies;    /* Of struct affinity_entry. */
    struct buffer entries;   /* Of struct affinity_entry: the result. */
    uint64_t read_ms;
};

struct affinity_copies {
    struct vips *vips;
    struct lasting_table *table;
    struct flow_reader *reader;
    struct loader *loader;

    /* For the next job. */
    struct buffer records; /* Of struct flow_record: the entries to insert. */
    struct buffer ceased;  /* Of struct ip. */
    bool is_flush_wanted;

    uint64_t last_number;
    uint64_t started_number;
    uint64_t done_number;
    uint64_t published_us; /* The start of the latest reading that was published. */

    struct job urgent;  /* Runs the numbered jobs. */
    struct job regular; /* Only reads. */
};

static uint64_t get_now_ms(void)
{
    return clock_monotonic_us() / 1000;
}

static uint32_t get_timeout_ms(const struct vip *vip)
{
    return vip == NULL || vip->plan == NULL ? 0
                                            : affinity_rules_timeout_s(vip->plan->service) * 1000;
}

static bool is_published(const struct vip *vip)
{
    return get_timeout_ms(vip) != 0 && vip->copies->is_followed && vip->copies->is_published &&
           vip->copies->state != COPIES_STANDBY;
}

static void add_address(struct job *job, const struct ip *ip, uint64_t tenant,
                        enum affinity_role role)
{
    const struct affinity_address address = {*ip, direct_key_address(ip), tenant, role};

    xbuffer_append(&job->addresses, &address, sizeof address);
}

/* True: some address has entries to publish, or still has published ones. */
static bool list_addresses(struct job *job)
{
    bool is_needed = false;

    HASH_TABLE_FOR_EACH(const struct vip, vip, &job->affinity->vips->table, entry) {
        if (vip->copies->has_affinity && vip->plan != NULL) {
            add_address(job, &vip->address, vip->plan->service->tenant,
                        vip->is_held ? AFFINITY_HELD : AFFINITY_COMING);
            is_needed |= is_published(vip) || vip->copies->has_published_entries;
        }
    }
    return is_needed;
}

static void begin_job(struct job *job, bool publishes)
{
    affinity_merge_sort(&job->addresses);
    job->start_us = clock_monotonic_us();
    job->publishes = publishes;
}

static bool start_regular(void *data)
{
    struct job *job = data;

    if (!list_addresses(job)) {
        buffer_close(&job->addresses);
        return false;
    }
    begin_job(job, true);
    return true;
}

static void take_records(struct job *job, const struct buffer *records)
{
    const struct flow_record *all = (const void *)records->data;
    const uint64_t now_ms = get_now_ms();

    for (size_t i = 0; i < records->size / sizeof *all; i++) {
        const struct ip address = flow_from_key(&all[i].key).address;
        const uint32_t timeout_ms = get_timeout_ms(vips_find(job->affinity->vips, &address));
        struct affinity_entry copy = affinity_record_read(&all[i], now_ms);

        copy.left_ms = MIN(copy.left_ms, timeout_ms);
        if (copy.left_ms != 0) {
            xbuffer_append(&job->copies, &copy, sizeof copy);
            job->changes = true;
        }
    }
}

static bool start_urgent(void *data)
{
    struct job *job = data;
    struct affinity_copies *affinity = job->affinity;
    const struct ip *ceased = (const void *)affinity->ceased.data;

    job->changes = false;
    list_addresses(job);
    for (size_t i = 0; i < affinity->ceased.size / sizeof *ceased; i++) {
        const struct vip *vip = vips_find(affinity->vips, &ceased[i]);

        if (vip == NULL || !vip->copies->has_affinity) {
            add_address(job, &ceased[i], 0, AFFINITY_GONE);
            job->changes = true;
        }
    }
    take_records(job, &affinity->records);
    begin_job(job, affinity->is_flush_wanted);
    buffer_close(&affinity->records);
    buffer_close(&affinity->ceased);
    affinity->is_flush_wanted = false;
    affinity->started_number = affinity->last_number;
    return true;
}

/* Runs in the worker thread. If JOB needs another attempt, then packets make entries already, and
 * those must stay. */
static void hold_addresses(struct job *job)
{
    struct affinity_address *all = (void *)job->addresses.data;

    for (size_t i = 0; i < job->addresses.size / sizeof *all; i++) {
        all[i].role = all[i].role == AFFINITY_COMING ? AFFINITY_HELD : all[i].role;
    }
}

/* Runs in the worker thread. */
static int run_job(void *data, struct error *error)
{
    struct job *job = data;
    bool is_due = job->publishes || job->changes;
    int code = ERROR_NONE;

    for (int i = 0; i < ATTEMPTS_MAX && is_due && code == ERROR_NONE; i++) {
        buffer_close(&job->entries);
        code = affinity_table_read(&job->entries, error);
        job->read_ms = get_now_ms();
        is_due = job->changes;
        if (is_due && code == ERROR_NONE) {
            code = affinity_merge(&job->addresses, AFFINITY_TABLE_SIZE, &job->copies, &job->entries,
                                  error);
        }
        if (is_due && code == ERROR_NONE) {
            code = affinity_table_change(&job->entries, job->affinity->loader, &is_due, error);
            hold_addresses(job);
        }
    }
    return code == ERROR_NONE && buffer_failed(&job->entries) ? error_no_memory(error) : code;
}

static void publish(struct affinity_copies *affinity, const struct job *job)
{
    const struct affinity_entry *entries = (const void *)job->entries.data;
    const struct affinity_address *addresses = (const void *)job->addresses.data;

    for (size_t i = 0; i < job->entries.size / sizeof *entries; i++) {
        const struct affinity_address *address = affinity_merge_find(&job->addresses, &entries[i]);
        const struct vip *vip = address == NULL ? NULL : vips_find(affinity->vips, &address->ip);

        if (is_published(vip) && entries[i].action != AFFINITY_DELETE) {
            const struct flow_record record =
                affinity_record_of(&address->ip, &entries[i], job->read_ms);

            affinity_records_put(affinity->table, &record, vip->plan->service);
        }
    }
    for (size_t i = 0; i < job->addresses.size / sizeof *addresses; i++) {
        struct vip *vip = vips_find(affinity->vips, &addresses[i].ip);

        if (vip != NULL && vip->copies->has_affinity) {
            vip->copies->has_published_entries =
                affinity_records_end_missed(affinity->table, &vip->address, job->read_ms) > 0;
        }
    }
}

static void close_job(struct job *job)
{
    buffer_close(&job->addresses);
    buffer_close(&job->copies);
    buffer_close(&job->entries);
}

static void submit(struct job *job, uint64_t delay_ms)
{
    if (job->request.state == FLOW_READER_IDLE) {
        (void)flow_reader_submit(job->affinity->reader, &job->request, delay_ms, delay_ms);
    }
}

static void finish_job(void *data, const struct error *error)
{
    struct job *job = data;
    struct affinity_copies *affinity = job->affinity;
    const uint64_t start_us = clock_thread_cpu_us();

    /* A slow regular reading may end after a later flush. */
    if (error == NULL && job->publishes && job->start_us >= affinity->published_us) {
        affinity->published_us = job->start_us;
        publish(affinity, job);
    }
    close_job(job);
    if (job == &affinity->regular) {
        const uint64_t cost_ms = job->request.cost_ms + (clock_thread_cpu_us() - start_us) / 1000;

        submit(job, MAX(PAUSE_MS, PAUSE_FACTOR * cost_ms));
        return;
    }
    affinity->done_number = affinity->started_number;
    if (affinity->last_number > affinity->started_number) {
        submit(job, 0);
    }
}

static uint64_t want_job(struct affinity_copies *affinity)
{
    affinity->last_number = affinity->started_number + 1;
    submit(&affinity->urgent, 0);
    return affinity->last_number;
}

struct affinity_copies *affinity_copies_new(struct vips *vips, struct lasting_table *table,
                                            struct flow_reader *reader, struct loader *loader)
{
    struct affinity_copies *affinity = xmalloc(sizeof *affinity);

    *affinity = (struct affinity_copies){
        .vips = vips,
        .table = table,
        .reader = reader,
        .loader = loader,
        .urgent = {.request = {.data = &affinity->urgent,
                               .thread = FLOW_THREAD_URGENT,
                               .failure = "Can't move the remembered clients",
                               .start = start_urgent,
                               .before = run_job,
                               .done = finish_job},
                   .affinity = affinity},
        .regular = {.request = {.data = &affinity->regular,
                                .thread = FLOW_THREAD_GENERAL,
                                .failure = "Can't read the remembered clients",
                                .start = start_regular,
                                .before = run_job,
                                .done = finish_job},
                    .affinity = affinity}};
    return affinity;
}

void affinity_copies_free(struct affinity_copies *affinity)
{
    close_job(&affinity->urgent);
    close_job(&affinity->regular);
    buffer_close(&affinity->records);
    buffer_close(&affinity->ceased);
    free(affinity);
}

void affinity_copies_follow(struct affinity_copies *affinity, struct vip *vip)
{
    vip->copies->has_affinity = true;
    if (vip->copies->is_published) {
        submit(&affinity->regular, PAUSE_MS);
    }
}

void affinity_copies_cease(struct affinity_copies *affinity, struct vip *vip)
{
    if (vip->copies->has_affinity) {
        vip->copies->has_affinity = false;
        xbuffer_append(&affinity->ceased, &vip->address, sizeof vip->address);
        want_job(affinity);
    }
}

uint64_t affinity_copies_insert(struct affinity_copies *affinity, const struct flow_record *record)
{
    xbuffer_append(&affinity->records, record, sizeof *record);
    return want_job(affinity);
}

uint64_t affinity_copies_flush(struct affinity_copies *affinity)
{
    affinity->is_flush_wanted = true;
    return want_job(affinity);
}

bool affinity_copies_are_done(const struct affinity_copies *affinity, uint64_t number)
{
    return affinity->done_number >= number;
}
