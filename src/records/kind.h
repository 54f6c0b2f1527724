/* kind.h - the descriptor of each kind of record, and what works alike for the records of any kind.
 * Descriptors are constant, so any thread may read them. */
#ifndef LBSTATE_RECORDS_KIND_H
#define LBSTATE_RECORDS_KIND_H

#include "base/json_writer.h"
#include "mapper/kind.h"
#include "rules/record_kind.h"
#include "store/store.h"

struct frontend_body;
struct ip;
struct network;

/* What the transactions of frontends.h and restore.h need to know about a kind. RECORD and CURRENT
 * are its struct, which begins with a struct network_frontend. CURRENT is the stored record, or
 * NULL. */
struct frontend_rules {
    /* Brings RECORD into its stored form. ERROR_NO_MEMORY. */
    int (*normalise)(const void *current, void *record, struct arena *arena, struct error *error);
    /* Checks the normalised RECORD, which has the address LISTEN on NETWORK. */
    int (*validate)(const void *current, const void *record, const struct ip *listen,
                    const struct network *network, struct error *error);
    /* True: KEY is a config key of the kind. It isn't asked about those of users. */
    bool (*knows_key)(const char *key);
    /* Copies FIELDS, a set of enum backend_field, from CURRENT to RECORD, unless BODY has them. May
     * be NULL. */
    void (*keep)(const void *current, void *record, const struct frontend_body *body,
                 unsigned fields);
    /* Refuses a new record if the cluster has too many: ERROR_INVALID. May be NULL. */
    int (*check_room)(struct store_tx *tx, struct error *error);
    /* The offset of the field of struct external_address that refers to a record. 0: there is none,
     * so only lan networks have the kind. */
    size_t uplink_offset;
    bool refuses_mapped_ipv4; /* On ovn networks: an address such as "::ffff:198.51.100.23". */
};

struct record_descriptor {
    const struct mapper_kind *entity;
    int64_t schema; /* The first version that has the table; 0: all. */
    /* For a kind whose records have a listen address in a network. NULL: the kind has transactions
     * of its own. */
    const struct frontend_rules *frontend;
};

/* By enum record_kind, with NULL for unused numbers. */
extern const struct record_descriptor *const record_descriptors[RECORD_N_NUMBERS];

/* True: a kind of the watch has the number KIND. */
bool record_kind_exists(unsigned kind);

/* True: it exists, and the database of TX has its table. */
bool record_kind_is_stored(const struct store_tx *tx, unsigned kind);

/* True: it exists, and its descriptor has FRONTEND. */
bool record_kind_is_frontend(unsigned kind);

static inline bool record_kind_is_stored_frontend(const struct store_tx *tx, unsigned kind)
{
    return record_kind_is_stored(tx, kind) && record_kind_is_frontend(kind);
}

/* Finds a kind of the watch. Returns false for an unknown one. NAME need not end in a NUL. */
bool record_kind_parse(const char *name, size_t size, enum record_kind *ret_kind);

const struct record_descriptor *record_describe(enum record_kind kind);

static inline const struct mapper_kind *record_entity(enum record_kind kind)
{
    return record_describe(kind)->entity;
}

static inline const char *record_kind_name(enum record_kind kind)
{
    return record_entity(kind)->name;
}

/* Writes OBJECT, the struct of KIND, as /2.0 has it, without line breaks. Its revision must be set,
 * and of a network also project_name. */
static inline void record_v2_write(struct json_writer *w, enum record_kind kind, const void *object)
{
    json_type_write(w, record_entity(kind)->v2, object);
}

/* Return the fields `revision` and `owner` of OBJECT, the struct of KIND, which must have them. */
int64_t *record_revision(enum record_kind kind, void *object);
const char **record_owner(enum record_kind kind, void *object);

/* Reads the record of KIND with ID into RET_OBJECT, its struct, and into ARENA. It doesn't read the
 * owner. ERROR_NOT_FOUND, ERROR_CORRUPT, and the errors of db/tx.h. */
MUST_CHECK int record_load(struct store_tx *tx, enum record_kind kind, int64_t id,
                           struct arena *arena, void *ret_object, struct error *error);

/* store_tx_log() for CHANGE, whose JSON and IS_UNLIMITED come from the descriptor of its kind. */
MUST_CHECK int record_log(struct store_tx *tx, struct change change, struct error *error);

#endif
