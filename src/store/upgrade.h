/* upgrade.h - the store while its database has another schema than this program.
 *
 * The store updates the schema by itself only if the database has no other member. Otherwise it
 * serves the schema that it finds, until cluster/versions.c calls store_update_schema().
 *
 * All functions except store_tx_require_schema() are called on the loop. */
#ifndef LBSTATE_STORE_UPGRADE_H
#define LBSTATE_STORE_UPGRADE_H

#include "store/store.h"

/* Bytes of the text that names the members that an update waits for, with its NUL. */
#define STORE_AWAITED_SIZE 700

/* Returns the schema version of this node's copy of the database. 0: it isn't known yet. */
int64_t store_copy_version(struct store *store);

/* The same, or a newer version that another member has reported. */
int64_t store_schema_version(struct store *store);

/* Runs READ on this node's newest copy, whichever schema that has. READ must be short, because the
 * loop waits. ERROR_UNAVAILABLE: there is no copy. Errors of READ and of db/tx.h. */
MUST_CHECK int store_read_now(struct store *store,
                              int (*read)(struct db_tx *tx, void *data, struct error *error),
                              void *data, struct error *error);

/* Passes on what the other members have reported. VERSION is the newest schema of their copies.
 * AWAITED, which is copied, names the members that hold the update back; "": there is none. */
void store_set_reports(struct store *store, int64_t version, const char *awaited);

/* Lets the executor make one attempt to update the schema. All members with ids up to
 * LAST_MEMBER_ID have reported a program that has it. No attempt is made after UNTIL_US
 * (monotonic), if a further member has joined, or if this node doesn't lead. Failures are logged. */
void store_update_schema(struct store *store, uint64_t last_member_id, uint64_t until_us);

/* Writes a sentence on why the schema isn't updated yet; "": no update is due. */
void store_explain_update(struct store *store, char ret_text[ERROR_MESSAGE_SIZE]);

/* Checks that this node can do its part with the schema. ERROR_UNAVAILABLE: the schema is newer than
 * this program, or this node leads and the schema is too old for its writes. */
MUST_CHECK int store_check_schema(struct store *store, struct error *error);

/* Check that the cluster, or the database that TX sees, has at least schema VERSION.
 * ERROR_UNAVAILABLE: it hasn't; the message names the members that hold the update back. */
MUST_CHECK int store_require_schema(struct store *store, int64_t version, struct error *error);
MUST_CHECK int store_tx_require_schema(struct store_tx *tx, int64_t version, struct error *error);

#endif
