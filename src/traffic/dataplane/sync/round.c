#include "traffic/dataplane/sync/round.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "traffic/dataplane/flows/resets.h"

/* If another node has seen a connection's last packet this much later than this node's kernel, the
 * element in MAP_KEPT is rewritten, so that it doesn't expire. */
#define RENEW_S (NOTE_LIFETIME_S / 5)

/* MAP_FLOWS may be full if it has this many elements that saw only one packet. The number is half
 * the map's size, because expired elements also take room, and no dump shows them. */
#define FLOODED 131072

struct lists {
    struct buffer fresh;
    struct buffer ended;
    struct buffer deleted;
    struct buffer added;
    struct buffer found;
};

int round_init(struct round *round, struct loader *loader, struct error *error)
{
    uint64_t seeds[2];
    int rv = random_bytes(seeds, sizeof seeds, error);

    if (rv == ERROR_NONE) {
        *round = (struct round){.maps.loader = loader};
        sync_table_init(&round->sync_table, (uint32_t)seeds[0], seeds[1]);
    }
    return rv;
}

void round_clear(struct round *round)
{
    sync_table_clear(&round->sync_table);
    buffer_close(&round->received);
    elements_close(&round->removed_targets);
    audit_close(&round->audit);
    nfnetlink_close(round->maps.socket);
    round->maps.socket = NULL;
    round->table = 0;
    round->is_flooded = false;
    round->audit.was_over_limit = false;
}

static int merge_all(struct round *round, const struct buffer *notes, struct error *error)
{
    for (size_t i = 0; i < notes_count(notes); i++) {
        const int rv = sync_table_merge(&round->sync_table, notes_at(notes, i), error);

        if (rv == ERROR_TOO_LARGE) {
            error_clear(error); /* Connections that don't fit go on, only unsynchronised. */
        } else if (rv != ERROR_NONE) {
            return rv;
        }
    }
    return ERROR_NONE;
}

static void distrust_entry(void *data, struct sync_table_entry *entry)
{
    (void)data;
    entry->is_kept = false;
}

/* Reads MAP_KEPT after a start, a failure, or the loss of the nftables table. The notes get the
 * version 0, so any other node's note of the same connection wins. */
static int adopt(struct round *round, struct buffer *found, struct error *error)
{
    struct map_reading reading;
    uint64_t table;
    int rv = maps_identify(&round->maps, &table, error);

    if (rv != ERROR_NONE || table == round->table) {
        return rv;
    }
    rv = maps_read(&round->maps, MAP_KEPT, found, &reading, error);
    rv = rv != ERROR_NONE ? rv : merge_all(round, found, error);
    sync_table_visit(&round->sync_table, 0, distrust_entry, NULL);
    for (size_t i = 0; i < notes_count(found); i++) {
        struct sync_table_entry *entry = sync_table_find(&round->sync_table, notes_at(found, i));

        if (entry != NULL) {
            entry->is_kept = true;
            entry->kept_target = notes_at(found, i)->target;
        }
    }
    round->table = table;
    round->written = 0;
    round->audit.next_s = 0;
    return rv;
}

static int record_ends(struct round *round, const struct buffer *ended, struct error *error)
{
    int64_t wall_s = clock_wall_s();
    int rv = ERROR_NONE;

    for (size_t i = 0; i < notes_count(ended) && rv == ERROR_NONE; i++) {
        struct note note = *notes_at(ended, i);
        struct sync_table_entry *entry = sync_table_find(&round->sync_table, &note);

        if (entry != NULL) {
            entry->is_kept = false;
        }
        note.is_closed = true;
        rv = sync_table_record(&round->sync_table, note, wall_s, error);
    }
    return rv != ERROR_NONE ? rv : maps_delete(&round->maps, MAP_KEPT, ended, error);
}

/* Adds the FRESH connections to the sync table, unless audit_refuses() them. A refused one doesn't
 * stay in MAP_FLOWS either: write_changes() deletes it, to leave room for other addresses. */
static int record_fresh(struct round *round, const struct buffer *fresh, struct error *error)
{
    int64_t wall_s = clock_wall_s();
    int rv = ERROR_NONE;

    if (fresh->size > 0 && round->sync_table.n_open + notes_count(fresh) > AUDIT_OVER_LIMIT) {
        (void)audit_count(&round->sync_table, round->services, round->n_services);
    }
    for (size_t i = 0; i < notes_count(fresh) && rv == ERROR_NONE; i++) {
        const struct note *note = notes_at(fresh, i);
        struct audited *service = audit_find(round->services, round->n_services, note);
        struct sync_table_entry *entry = sync_table_find(&round->sync_table, note);

        if (entry != NULL) {
            /* The connection is in MAP_FLOWS, so MAP_KEPT lacks it, whatever the entry says. Clear
             * IS_KEPT so that it is added again; with a changed target, that happens anyway. */
            entry->is_kept &= entry->kept_target != note->target;
        }
        if ((entry == NULL || entry->note.is_closed) &&
            audit_refuses(&round->sync_table, service)) {
            continue;
        }
        if (service != NULL) {
            service->n_entries++;
        }
        rv = sync_table_record(&round->sync_table, *note, wall_s, error);
    }
    return rv;
}

/* Reads the new and the ended connections into the sync table. MAP_ENDED is read last and applied
 * first: if a client reuses its port, the old connection ends before the new one begins. */
static int read_news(struct round *round, struct lists *lists, struct error *error)
{
    uint64_t start_us = clock_thread_cpu_us();
    struct map_reading fresh = {0};
    struct map_reading ended = {0};
    int rv = adopt(round, &lists->found, error);

    rv = rv != ERROR_NONE ? rv : maps_read(&round->maps, MAP_FLOWS, &lists->fresh, &fresh, error);
    round->search_us = clock_thread_cpu_us() - start_us;
    rv = rv != ERROR_NONE ? rv : maps_read(&round->maps, MAP_ENDED, &lists->ended, &ended, error);
    round->is_flooded = fresh.n_strays >= FLOODED;
    round->has_more = fresh.has_more || ended.has_more;
    if (ended.has_more) {
        buffer_reset(&lists->fresh);
    }
    rv = rv != ERROR_NONE ? rv : record_ends(round, &lists->ended, error);
    rv = rv != ERROR_NONE ? rv : maps_delete(&round->maps, MAP_ENDED, &lists->ended, error);
    return rv != ERROR_NONE ? rv : record_fresh(round, &lists->fresh, error);
}

static void compare_entry(void *data, struct sync_table_entry *entry)
{
    struct lists *lists = data;
    struct note kept = entry->note;
    bool is_wanted = !entry->note.is_closed && !entry->is_cut;

    kept.target = entry->kept_target;
    if (entry->is_kept && (!is_wanted || kept.target != entry->note.target)) {
        notes_add(&lists->deleted, &kept);
        entry->is_kept = false;
    }
    if (is_wanted && !entry->is_kept) {
        notes_add(&lists->added, &entry->note);
        entry->is_kept = true;
        entry->kept_target = entry->note.target;
    }
}

/* Removes from NOTES the notes that are in PRESENT. Both lists must have the same order. */
static void subtract(struct buffer *notes, const struct buffer *present)
{
    size_t n_present = 0;
    size_t n = 0;

    for (size_t i = 0; i < notes_count(notes); i++) {
        if (n_present < notes_count(present) &&
            note_compare_keys(notes_at(notes, i), notes_at(present, n_present)) == 0) {
            n_present++;
        } else {
            *notes_at(notes, n++) = *notes_at(notes, i);
        }
    }
    notes->size = n * sizeof(struct note);
}

/* Writes the sync table's changes to MAP_KEPT. The rules report the end only of connections in that
 * map, so they miss an end before this write. This function therefore marks as closed the new local
 * connections that have left MAP_FLOWS, and the added ones that are in MAP_CLOSING. */
static int write_changes(struct round *round, struct lists *lists, struct error *error)
{
    const struct maps *maps = &round->maps;
    int rv;

    round->written = sync_table_visit(&round->sync_table, round->written, compare_entry, lists);
    rv = maps_delete(maps, MAP_KEPT, &lists->deleted, error);
    rv = rv != ERROR_NONE ? rv : maps_keep(maps, &lists->added, false, error);

    buffer_reset(&lists->found);
    rv = rv != ERROR_NONE ? rv : maps_look_up(maps, MAP_FLOWS, &lists->fresh, &lists->found, error);
    rv = rv != ERROR_NONE ? rv : maps_delete(maps, MAP_FLOWS, &lists->found, error);
    subtract(&lists->fresh, &lists->found);
    rv = rv != ERROR_NONE ? rv : record_ends(round, &lists->fresh, error);

    buffer_reset(&lists->found);
    rv = rv != ERROR_NONE ? rv
                          : maps_look_up(maps, MAP_CLOSING, &lists->added, &lists->found, error);
    return rv != ERROR_NONE ? rv : record_ends(round, &lists->found, error);
}

/* For each note in CHECKED, compares the time of the last packet in MAP_KEPT with that in the sync
 * table, and updates the side that is behind. Adds missing elements to MAP_KEPT. */
static int check_packets(struct round *round, const struct buffer *checked, struct buffer *found,
                         struct error *error)
{
    struct buffer behind = {0};
    size_t n = 0;
    int rv;

    buffer_reset(found);
    rv = maps_look_up(&round->maps, MAP_KEPT, checked, found, error);
    for (size_t i = 0; i < notes_count(checked) && rv == ERROR_NONE; i++) {
        struct note note = *notes_at(checked, i);
        const struct note *kept = n < notes_count(found) ? notes_at(found, n) : NULL;

        if (kept == NULL || note_compare_keys(kept, &note) != 0) {
            notes_add(&behind, &note);
            continue;
        }
        n++;
        if (kept->seen_s + RENEW_S < note.seen_s) {
            notes_add(&behind, &note);
        }
        note.seen_s = kept->seen_s;
        rv = sync_table_merge(&round->sync_table, &note, error);
    }
    rv = rv != ERROR_NONE ? rv : maps_keep(&round->maps, &behind, true, error);
    buffer_close(&behind);
    return rv;
}

/* Sends SYN-ACKs to the clients of FLOWS. A failure is only logged: no audit lists them again. */
static void provoke(const struct buffer *flows)
{
    struct error error;

    if (resets_provoke((const void *)flows->data, flows->size / sizeof(struct flow), RESET_PROBE,
                       &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "sharing", "Can't reach the clients of a backend",
                  LOG_TEXT("error", error.message));
    }
}

static int audit(struct round *round, struct buffer *found, struct error *error)
{
    uint64_t start_us = clock_thread_cpu_us();
    struct audit *audit = &round->audit;
    int rv;

    audit_close(audit);
    rv = audit_run(&round->sync_table, round->services, round->n_services, round->is_complete,
                   round->maps.now_s, audit, error);
    round->search_us += clock_thread_cpu_us() - start_us;
    round->audited = round->sync_table.log.last;
    round->has_new_services = false;
    rv = rv != ERROR_NONE ? rv : maps_delete(&round->maps, MAP_KEPT, &audit->dropped, error);
    rv = rv != ERROR_NONE ? rv : check_packets(round, &audit->checked, found, error);
    if (rv == ERROR_NONE) {
        provoke(&audit->provoked);
        round->has_audited = true;
    }
    return rv;
}

/* Calls maps_end_restoring(), unless the nftables table was replaced during this round. */
static int end_restoring(const struct round *round, struct error *error)
{
    uint64_t table;
    int rv = maps_identify(&round->maps, &table, error);

    return rv != ERROR_NONE || table != round->table ? rv : maps_end_restoring(&round->maps, error);
}

int round_run(struct round *round, struct error *error)
{
    struct lists lists = {0};
    int rv = merge_all(round, &round->received, error);

    buffer_close(&round->received);
    round->has_audited = false;
    round->maps.now_s = note_clock_s();
    if (rv == ERROR_NONE && round->maps.socket == NULL) {
        rv = nfnetlink_open(&round->maps.socket, error);
    }
    if (rv == ERROR_NONE) {
        loader_keep_former(round->maps.loader, round->maps.socket, &round->removed_targets);
    }
    elements_close(&round->removed_targets);
    if (rv == ERROR_NONE && round->reads) {
        rv = read_news(round, &lists, error);
    } else if (rv == ERROR_NONE && round->restores) {
        rv = adopt(round, &lists.found, error);
    }
    if (rv == ERROR_NONE && round->table != 0) {
        rv = write_changes(round, &lists, error);
    }
    if (rv == ERROR_NONE && round->ends_restoring) {
        rv = end_restoring(round, error);
    }
    if (rv == ERROR_NONE && round->reads &&
        (round->has_new_services || round->audited != round->sync_table.log.last ||
         round->maps.now_s >= round->audit.next_s)) {
        rv = audit(round, &lists.found, error);
    }
    if (rv != ERROR_NONE) {
        round->table = 0;
    }
    buffer_close(&lists.fresh);
    buffer_close(&lists.ended);
    buffer_close(&lists.deleted);
    buffer_close(&lists.added);
    buffer_close(&lists.found);
    return rv;
}
