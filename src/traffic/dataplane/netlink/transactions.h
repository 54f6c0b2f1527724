/* transactions.h - distinguishes this process' nftables transactions from other programs' changes.
 * Any thread may call the functions between transactions_open() and transactions_close(). */
#ifndef LBSTATE_TRAFFIC_TRANSACTIONS_H
#define LBSTATE_TRAFFIC_TRANSACTIONS_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

struct transactions;

/* ERROR_FORBIDDEN: the process lacks CAP_NET_ADMIN. ERROR_IO: a socket fails. */
MUST_CHECK int transactions_open(struct transactions **ret_transactions, struct error *error);

/* TRANSACTIONS may be NULL. */
void transactions_close(struct transactions *transactions);

/* Waits until no other thread is in a transaction. After a success the caller commits at most one
 * transaction, and calls transactions_end(). The errors are those of nfnetlink.h. */
MUST_CHECK int transactions_begin(struct transactions *transactions, struct error *error);

/* Ends the transaction, whose result is CODE. Returns CODE. */
int transactions_end(struct transactions *transactions, int code);

/* True: another program committed to some table during a transaction of this process, so its change
 * wasn't observed. Only a rebuild makes sure that lbstate's tables are intact. */
bool transactions_are_uncertain(const struct transactions *transactions);

/* Clears transactions_are_uncertain(). Call it when a rebuild begins. */
void transactions_note_rebuild(struct transactions *transactions);

enum foreign_change {
    FOREIGN_CHANGE_NONE,
    FOREIGN_CHANGE_UNKNOWN, /* Events were lost, as when a large set of another table is loaded. */
    FOREIGN_CHANGE_SEEN,
};

/* Neither function blocks. Call transactions_read_events() when the descriptor is readable. */
int transactions_get_event_fd(const struct transactions *transactions);
enum foreign_change transactions_read_events(struct transactions *transactions);

/* Returns when transactions_read_events() last found that another program had changed any table, by
 * clock_monotonic_us(), or 0. Only the thread that reads the events may call it. */
uint64_t transactions_get_event_us(const struct transactions *transactions);

#endif
