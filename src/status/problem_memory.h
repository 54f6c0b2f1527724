/* problem_memory.h - remembers since when each problem of the status has lasted, and decides when its
 * begin and its end are stored (doc/reference/history.md). It reads no store and no clock.
 *
 * The words of a cause change while a fault lasts. So a problem is known by its *subjects*: its
 * severity, code and backend, together with one of its addresses, or else with one of its members.
 *
 * A subject ends when it has been absent for its *hold time*. That time doubles whenever the subject
 * begins again, which bounds the writes of a flapping problem. */
#ifndef LBSTATE_STATUS_PROBLEM_MEMORY_H
#define LBSTATE_STATUS_PROBLEM_MEMORY_H

#include "base/hash_table.h"
#include "base/queue.h"
#include "rules/traffic/problem_rows.h"
#include "status/problem_list.h"

/* How long a subject must last to be stored: an error or a diversion, and another warning. A new
 * address and a failover cause errors for a moment, and a restart causes warnings. */
#define PROBLEM_LASTING_MS         900
#define PROBLEM_WARNING_LASTING_MS 5000

#define PROBLEM_HOLD_MIN_S 2
#define PROBLEM_HOLD_MAX_S 512
/* Of a subject that an earlier leader has stored. The new one may not have all leases yet. */
#define PROBLEM_HOLD_INHERITED_S 8
/* After an absence of this length, the hold time is the shortest again. */
#define PROBLEM_FORGET_S 3600

#define PROBLEM_WRITES_MAX 256 /* In one transaction. */

struct problem_memory {
    struct hash_table by_subject; /* Read-only. */
    struct queue entries;         /* Private: the oldest first. */
};

/* One reading of the status, with the stored problems of the same moment. */
struct problem_reading {
    struct traffic_problems *problems;
    struct problem_rows rows;
    bool is_own_view; /* No leader has answered. Only problem_memory_date() reads it. */
    bool will_store;  /* False: the begins and ends that are due stay unstored for good. */
    int64_t revision;
    uint64_t now_us;
    int64_t now_s; /* Since 1970. */
};

void problem_memory_init(struct problem_memory *memory);

/* Forgets all. MEMORY can be used again. */
void problem_memory_clear(struct problem_memory *memory);

/* Takes a regular READING, which must have the result of each earlier write. Without memory, and beyond
 * PROBLEM_SUBJECTS_MAX, a subject is left for a later reading. */
void problem_memory_update(struct problem_memory *memory, const struct problem_reading *reading);

/* Sets SINCE_S in each problem of READING, which may come at any time. A problem that isn't known yet
 * begins now. In an own view it gets no start time until it has lasted through regular readings: those
 * may not find it, and a member that still follows a leader takes none. */
void problem_memory_date(struct problem_memory *memory, const struct problem_reading *reading);

/* Fills WRITES with the begins and ends that are due, and returns their number. Their texts are in ARENA.
 * They count as stored, until the rows of a later update show that they aren't. */
size_t problem_memory_take_writes(struct problem_memory *memory, uint64_t now_us,
                                  struct arena *arena,
                                  struct problem_write writes[PROBLEM_WRITES_MAX]);

#endif
