/* kind.h - what generate-database knows about a kind of record: an entity with a table, whose
 * directive `client` has kind=. It writes this as ENTITY_kind. With it, code can read and write the
 * records of any kind. */
#ifndef LBSTATE_MAPPER_KIND_H
#define LBSTATE_MAPPER_KIND_H

#include "mapper/mapper.h"
#include "mapper/query.h"

struct mapper_kind {
    const char *name;       /* In the API: "load-balancer". */
    const char *noun;       /* In messages: "load balancer". */
    const char *plural;     /* "load balancers". */
    const char *title;      /* At their start: "Load balancer". */
    const char *collection; /* In paths: "load-balancers". */
    const char *section;    /* In an export: "load_balancers". */
    const char *name_field; /* "listen_address". */
    unsigned n_parents;     /* 1: a record is in a project. 2: it is in a network of a project. */
    bool is_only_watched;   /* The daemon writes the records. Clients can only watch them. */

    const struct json_type *stored; /* The members of all versions. */
    const struct json_type *v1;     /* NULL: /1.0 lacks the kind. */
    const struct json_type *v2;
    size_t revision_offset;
    size_t owner_offset; /* 0: the records have no owners. */

    const struct mapper *mapper;
    const struct mapper_selection *by_id;

    /* For a kind in networks. The key is the network's id and the name. */
    const struct mapper_selection *by_key;
    const struct db_stmt *delete_by_key;
    const struct db_stmt *names; /* For mapper_get_names(), with the network's id. */

    /* Private: the statements of the functions below. A kind lacks those that don't apply to it. */
    const struct db_stmt *scan;
    const struct db_stmt *page;
    const struct db_stmt *export;
    const struct db_stmt *owner;
    const struct db_stmt *set_owner;
    const struct db_stmt *unset_owner;
    const struct db_stmt *page_of_owner;
    const struct db_stmt *exists;
    const struct db_stmt *count;
    const struct db_stmt *versions;
    const struct db_stmt *version;
    const struct db_stmt *version_by_id;
};

/* The texts name a record as a change does (store/change.h). */
struct kind_key {
    int64_t id;
    const char *name;
    const char *project; /* This and the next: not of mapper_kind_page(). */
    const char *network;
    int64_t revision; /* Only of mapper_kind_page_of_owner(). */
};

struct kind_key_list {
    struct kind_key *objects;
    size_t n_objects;
};

/* The results of these functions are in ARENA. Their errors are those of mapper/query.h. */

/* Returns the next 64 records after the one with the id AFTER, parents first. PROJECT and NETWORK
 * may be NULL for any. */
MUST_CHECK int mapper_kind_scan(struct db_tx *tx, const struct mapper_kind *kind,
                                struct opt_i64 after, const char *project, const char *network,
                                struct arena *arena, struct kind_key_list *ret_list,
                                struct error *error);

struct kind_page {
    int64_t network_id; /* Unused for a kind that isn't in networks. */
    const char *after;  /* The name of the last record. */
    size_t n_rows;
    bool is_export; /* The metrics count it apart. */
};

/* Returns the next records by name. Not for a kind that is directly in a project, because projects
 * share such records, and not for one that is only watched. */
MUST_CHECK int mapper_kind_page(struct db_tx *tx, const struct mapper_kind *kind,
                                const struct kind_page *page, struct arena *arena,
                                struct kind_key_list *ret_list, struct error *error);

/* -- Kinds with owners, which are in the table TABLE_owners ---------------- */

/* An owner is "" if there is none, here and below. */
MUST_CHECK int mapper_kind_get_owner(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                                     struct arena *arena, const char **ret_owner,
                                     struct error *error);

/* The write is deferred (db/tx.h). */
MUST_CHECK int mapper_kind_set_owner(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                                     const char *owner, struct error *error);

/* Returns up to N_ROWS records of OWNER whose ids are above AFTER, by id. */
MUST_CHECK int mapper_kind_page_of_owner(struct db_tx *tx, const struct mapper_kind *kind,
                                         const char *owner, int64_t after, size_t n_rows,
                                         struct arena *arena, struct kind_key_list *ret_list,
                                         struct error *error);

/* -- Kinds in networks ----------------------------------------------------- */

/* Only for a kind that is only watched. The others are for kinds that clients write. */
MUST_CHECK int mapper_kind_exists(struct db_tx *tx, const struct mapper_kind *kind,
                                  int64_t network_id, const char *name, bool *ret_exists,
                                  struct error *error);

/* Counts the network's records, but at most MAX. */
MUST_CHECK int mapper_kind_count(struct db_tx *tx, const struct mapper_kind *kind,
                                 int64_t network_id, size_t max, size_t *ret_count,
                                 struct error *error);

/* Returns the names of the network's records. Unlike mapper_get_names(), it leaves out those that an
 * administrator's SQL has made something else than text. */
MUST_CHECK int mapper_kind_text_names(struct db_tx *tx, const struct mapper_kind *kind,
                                      int64_t network_id, struct arena *arena,
                                      const char ***ret_names, size_t *ret_n_names,
                                      struct error *error);

/* What tells the versions of a record apart without decoding it. */
struct kind_version {
    int64_t id;
    const char *name; /* NULL: it isn't text. */
    uint64_t stamp;   /* Of the revision, and a checksum of the other stored columns. */
    size_t size;      /* Bytes of their texts. */
};

/* Passes a struct kind_version of each record of the network to TAKE, as mapper_query_each() does;
 * with NAME, only of that record. */
MUST_CHECK int mapper_kind_each_version(struct db_tx *tx, const struct mapper_kind *kind,
                                        int64_t network_id, const char *name, mapper_take_fn take,
                                        void *data, struct error *error);

/* Gets the stamp of the record with ID, which here also covers its owner; 0: there is no such record.
 * TX is a read on a copy. */
MUST_CHECK int mapper_kind_get_stamp(struct db_tx *tx, const struct mapper_kind *kind, int64_t id,
                                     uint64_t *ret_stamp, struct error *error);

#endif
