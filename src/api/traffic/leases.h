/* leases.h - the leases in the leader's memory, and the standing of each member. On the loop. */
#ifndef LBSTATE_API_TRAFFIC_LEASES_H
#define LBSTATE_API_TRAFFIC_LEASES_H

#include "rules/traffic/assignment.h"
#include "tunnel/directory.h"

struct leases_entry {
    int64_t member_id;
    bool has_lease;
    struct lease lease; /* In ARENA. */
    struct arena arena;
    uint64_t renewed_us;
    uint64_t starting_us;   /* See struct lease_slot. */
    enum standing standing; /* At the last leases_judge(). */
    uint64_t unsteady_us;   /* When its standing, or what it can serve, last changed. */
    bool is_steady;         /* At the last leases_judge_steady(). */
};

/* Valid when zeroed. The fields are read-only. */
struct leases {
    struct leases_entry entries[MEMBERS_MAX];
    size_t n_entries;
    uint64_t started_us;
    uint64_t first_us;      /* When the first lease came; 0: none has. */
    uint64_t last_us;       /* The same for the last one. */
    uint64_t resumed_us;    /* The same for the last one that has ended a pause of all leases. */
    int64_t news_revision;  /* The last one that is known to have changed what members can serve. */
    int64_t moves_revision; /* The last one that has moved addresses. */
};

/* Gives ENTRY the LEASE, and the memory of ARENA. */
void leases_entry_set(struct leases_entry *entry, const struct lease *lease, struct arena *arena,
                      uint64_t now_us);

/* Forgets and frees all leases. */
void leases_reset(struct leases *leases, uint64_t now_us);

/* Keeps an entry for each member of DIRECTORY, or for OWN_ID if it has none. */
void leases_set_members(struct leases *leases, const struct directory *directory, int64_t own_id);

/* Takes LEASE and the memory of ARENA. Ignores an unknown member. True: what the member
 * can serve has changed, or its findings count again. */
bool leases_renew(struct leases *leases, int64_t member_id, const struct lease *lease,
                  struct arena *arena, uint64_t now_us);

/* REVISION has moved addresses, which changes findings. Those of earlier leases cause no further move. */
void leases_note_moves(struct leases *leases, int64_t revision);

/* True: a serving member hasn't seen the last moves yet, or is still taking an address. */
bool leases_await_takeover(const struct leases *leases);

/* Returns the leases as the rules take them. The result points to SLOTS and into LEASES. */
struct lease_table leases_table(const struct leases *leases, struct lease_slot slots[MEMBERS_MAX]);

/* Updates the standings, and logs losses. True: a change may move an address. */
bool leases_judge(struct leases *leases, uint64_t now_us);

/* Updates IS_STEADY, after leases_judge(). True: a member has become steady. */
bool leases_judge_steady(struct leases *leases, uint64_t now_us);

/* True: some member says that no router learns of one of its routes. */
bool leases_have_unannounced(const struct leases *leases);

/* True: each member has sent a lease. */
bool leases_are_complete(const struct leases *leases);

/* NULL: the member isn't known. */
const struct leases_entry *leases_find(const struct leases *leases, int64_t member_id);

/* Returns a copy in ARENA of what assignment_decide() needs, and of the texts that the reason of a move
 * quotes. It has one item for each entry. NULL: out of memory. */
struct assignment_member *leases_copy(const struct leases *leases, struct arena *arena);

/* Returns the level that every member understands, while the database has version SCHEMA. */
int64_t leases_level_of_schema(int64_t schema);

#endif
