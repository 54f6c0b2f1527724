/* lasting_table.h - the lasting flows of this node (lasting_flows.h): when each is due for its next
 * lookup, and the order of their changes, in which other nodes fetch them. No I/O. */
#ifndef LBSTATE_TRAFFIC_LASTING_TABLE_H
#define LBSTATE_TRAFFIC_LASTING_TABLE_H

#include "traffic/dataplane/flows/change_log.h"
#include "traffic/dataplane/flows/flow_table.h"
#include "traffic/dataplane/lasting/carried_timeouts.h"
#include "traffic/dataplane/lasting/silent_flow.h"
#include "traffic/model/catalog/usage_counts.h"

#define LASTING_TABLE_DELAY_MAX_S 255

/* The most single exchanges of UDP. They would otherwise crowd out the real sessions. */
#define LASTING_TABLE_BRIEF_MAX 32768

/* The end of a flow is kept for the other nodes this long, and there are at most so many. A node
 * that has missed one fetches all flows again. */
#define LASTING_TABLE_ENDED_S   30
#define LASTING_TABLE_ENDED_MAX 262144

struct lasting {
    struct flow_entry entry;

    /* For the owner of the table; zero in a new entry. */
    struct carried_timeout timeout;
    uint32_t found_s;    /* When a lookup first found the flow. */
    uint32_t inserted_s; /* When it came from another node. 0: it didn't. */
    struct silent_flow silence;
    bool is_carried; /* The flow has the host's timeouts, so the daemon applies the record's. */
    bool is_shared;  /* Another node may have a copy. lasting_table_read() sets it, too. */
    bool was_dumped;
    uint8_t n_misses; /* For an affinity entry: the readings that have ended since it was found. */

    /* Private. */
    bool is_brief;
    struct change_link in_log;
    uint32_t ended_s;
    uint64_t tenant;
    struct queue in_schedule; /* For an ended flow, the link in the queue of those. */
};

/* Says which changes another node has got. A zeroed cursor means none. */
struct lasting_cursor {
    int64_t position; /* The last change that it has got. */
    int64_t since;    /* The latest change when it began. It needs no end of a flow before that. */
};

struct lasting_table {
    struct flow_table flows; /* Read-only. Of struct lasting. */

    /* Private. */
    struct change_log log;
    int64_t horizon; /* Changes up to this position may be forgotten. */
    struct queue ended;
    size_t n_ended;
    size_t n_brief;
    struct usage_counts tenants;
    uint32_t next_s; /* The flows that are due before this second have been taken. */
    struct queue schedule[LASTING_TABLE_DELAY_MAX_S + 1];
};

struct lasting_facts {
    uint64_t tenant; /* 0: the listen address belongs to no tenant. */
    bool is_brief;
    bool is_published; /* Other nodes get the flow. */
};

/* SEEDS must be random. All times are seconds on one monotonic clock. */
void lasting_table_init(struct lasting_table *table, const uint64_t seeds[2], uint32_t now_s);
void lasting_table_close(struct lasting_table *table);

struct lasting *lasting_table_find(const struct lasting_table *table, const struct flow_key *key);

/* Adds or updates RECORD. *RET_LASTING is NULL if the tenant's quota or the limit of brief flows
 * leaves no room for it. ERROR_TOO_LARGE: the table is full, or out of memory. */
MUST_CHECK int lasting_table_put(struct lasting_table *table, const struct flow_record *record,
                                 struct lasting_facts facts, struct lasting **ret_lasting,
                                 struct error *error);

/* Takes LASTING out of the table, so that the other nodes drop their copies. Frees it, maybe later. */
void lasting_table_end(struct lasting_table *table, struct lasting *lasting, uint32_t now_s);

/* Frees the old ends of flows. Call it regularly. */
void lasting_table_expire(struct lasting_table *table, uint32_t now_s);

/* Begins or ceases to publish the flows to ADDRESS. The other nodes then fetch all flows again. */
void lasting_table_set_published(struct lasting_table *table, const struct ip *address,
                                 bool is_published);

/* Makes LASTING due in about DELAY_S, but in LASTING_TABLE_DELAY_MAX_S at most. */
void lasting_table_schedule(struct lasting_table *table, struct lasting *lasting, uint32_t now_s,
                            uint32_t delay_s);

/* Returns a flow that is due, which then is due no more. NULL: there is none. */
struct lasting *lasting_table_take_due(struct lasting_table *table, uint32_t now_s);

/* True: CURSOR has missed a change, or isn't of this table. It is then set to the start. */
bool lasting_table_check_cursor(const struct lasting_table *table, struct lasting_cursor *cursor);

/* Calls TAKES for each change after the checked CURSOR, and advances CURSOR, until TAKES returns
 * false. True: changes are left. */
bool lasting_table_read(struct lasting_table *table, struct lasting_cursor *cursor,
                        bool (*takes)(void *data, const struct flow_record *record), void *data);

#endif
