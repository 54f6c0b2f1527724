/* upgrade.h - the store while its database has another schema than this program.
 *
 * The store updates the schema by itself only if it can't serve that schema, and the database has no
 * other member. Otherwise it serves the schema that it finds, until cluster/versions.c calls
 * store_update_schema().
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
 * loop waits. It sets tx->schema before a statement that depends on that. ERROR_UNAVAILABLE: there is no
 * copy. Errors of READ and of db/tx.h. */
MUST_CHECK int store_read_now(struct store *store,
                              int (*read)(struct db_tx *tx, void *data, struct error *error),
                              void *data, struct error *error);

/* What all members have reported in one round of cluster/versions.c. */
struct store_reports {
    int64_t version;                  /* The newest schema of their copies. */
    char awaited[STORE_AWAITED_SIZE]; /* The members that hold the update back; "": none. */
    uint64_t left_s; /* Until the update is due. 0: it is, or members are awaited. */
};

/* Copies REPORTS. */
void store_set_reports(struct store *store, const struct store_reports *reports);

/* Lets the executor make one attempt to update the schema. It makes none if one of the conditions
 * doesn't hold any more, or if this node doesn't lead. */
struct update_permit {
    int64_t version;         /* Of the database. A copy may have shown an outdated one. */
    uint64_t last_member_id; /* All members up to this id have a program with the new schema. */
    uint64_t until_us;       /* Monotonic. */
};

/* Copies PERMIT. Failures are logged. */
void store_update_schema(struct store *store, const struct update_permit *permit);

/* True: an attempt has failed just now, and permits have no effect for some seconds. */
bool store_update_has_failed(struct store *store);

struct store_upgrade_state {
    int64_t version;    /* store_schema_version() */
    bool can_downgrade; /* The database has the schema of the previous release. */
    uint64_t left_s;    /* As in struct store_reports. */
    /* Sentences on when the schema will be updated, without the last full stop; "": it is. */
    char text[ERROR_MESSAGE_SIZE];
};

void store_get_upgrade_state(struct store *store, struct store_upgrade_state *ret_state);

/* Checks that this node can do its part with the schema. ERROR_UNAVAILABLE: the schema is newer than
 * this program, or this node leads and the schema is too old for its writes. */
MUST_CHECK int store_check_schema(struct store *store, struct error *error);

/* Check that the cluster, or the database that TX sees, has at least schema VERSION.
 * ERROR_UNAVAILABLE: it hasn't; the message says what the update waits for. */
MUST_CHECK int store_require_schema(struct store *store, int64_t version, struct error *error);
MUST_CHECK int store_tx_require_schema(struct store_tx *tx, int64_t version, struct error *error);

#endif
