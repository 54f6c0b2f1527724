/* transaction.h - a client changes several records at once.
 *
 * It reads all records first, and derives the preconditions from them. Some transactions are dry
 * runs, some end with a precondition that can't hold, and some are sent to another node again after
 * their response.
 *
 * The history gets one operation for each record. A precondition on a revision is one on the value
 * that was read with it. If a transaction is refused, the operation that the response names is
 * HISTORY_REFUSED and the others are HISTORY_FAILED. A precondition that holds without a change, in a
 * check or a dry run, is a read. */
#ifndef LBSTATE_TEST_TORTURE_TRANSACTION_H
#define LBSTATE_TEST_TORTURE_TRANSACTION_H

#include "test/torture/client.h"

/* Begins at NODE. TIMEOUT_MS is for the transaction itself, not for the reads before it. */
void transaction_run(struct client *client, unsigned node, int timeout_ms);

#endif
