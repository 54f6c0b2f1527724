/* exchange.h - the question for a node's lasting flows, and its answer. Both travel in the RPC
 * `flows` (doc/development/copies.md). Pure functions. */
#ifndef LBSTATE_TRAFFIC_EXCHANGE_H
#define LBSTATE_TRAFFIC_EXCHANGE_H

#include "base/json_writer.h"
#include "base/traffic_rpc.h"
#include "traffic/dataplane/lasting/lasting_table.h"

#include <jansson.h>

/* A node with this settled revision is shutting down, and has published all its flows. */
#define EXCHANGE_FINAL INT64_MAX

#define EXCHANGE_UNSETTLED (-1)

struct exchange_question {
    uint64_t member_id; /* The asker. 0: it doesn't know its id yet. */
    struct lasting_cursor cursor;
    bool has_news; /* The asker has flows that the other node should fetch at once. */
};

/* What a node says about itself in each answer. */
struct exchange_state {
    /* The node has published even the youngest flows of each address that it has given up, as of
     * this revision of the records. EXCHANGE_UNSETTLED: it is still reading some. */
    int64_t settled_revision;
    uint64_t lag_ms;   /* As lasting_flows_get_lag_ms(). */
    uint64_t clock_ms; /* The monotonic clock, to which the expiries of affinity entries refer. */
};

struct exchange_answer {
    struct exchange_state state;
    struct lasting_cursor cursor;
    bool is_first; /* The asker's cursor was invalid, so all flows follow from here on. */
    bool has_more;
    struct buffer records; /* Of struct flow_record. */
};

void exchange_write_question(const struct exchange_question *question,
                             char out[RPC_COPIES_QUESTION_SIZE]);

/* False: TEXT is malformed. */
bool exchange_read_question(const char *text, struct exchange_question *ret_question);

/* Writes the member "copies" with the changes of TABLE after CURSOR. True: those were all changes. */
bool exchange_write_answer(struct lasting_table *table, struct lasting_cursor cursor,
                           struct exchange_state state, struct json_writer *w);

/* Reads the member COPIES of an answer. The caller closes the records, also after an error.
 * ERROR_INVALID: COPIES is malformed. */
MUST_CHECK int exchange_read_answer(const json_t *copies, struct exchange_answer *ret_answer,
                                    struct error *error);

#endif
