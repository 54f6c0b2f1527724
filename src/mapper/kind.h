/* kind.h - what generate-database knows about a kind of record: an entity with a table, whose
 * directive `client` has kind=. It writes this as ENTITY_kind. With it, code can read and write the
 * records of any kind. */
#ifndef LBSTATE_MAPPER_KIND_H
#define LBSTATE_MAPPER_KIND_H

#include "mapper/mapper.h"

/* The columns of the statements `scan` and `page_of_owner`; `scan` lacks the last one. The texts name
 * a record as a change does (store/change.h). */
enum {
    KIND_COLUMN_ID,
    KIND_COLUMN_PROJECT,
    KIND_COLUMN_NETWORK,
    KIND_COLUMN_NAME,
    KIND_COLUMN_REVISION
};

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
    /* The next 64 records, parents first. Parameters: the id of the last record, the project and
     * the network; each may be NULL. */
    const struct db_stmt *scan;
    /* The id, '' and name of the next records by name. Parameters: the last name, the number of
     * rows, and the network's id if there is one. NULL for a kind that is directly in a project,
     * because projects share such records. */
    const struct db_stmt *page;

    /* For a kind with owners, which are in the table TABLE_owners. */
    const struct db_stmt *owner;       /* Parameter: the id. */
    const struct db_stmt *set_owner;   /* Parameters: the id, the owner. */
    const struct db_stmt *unset_owner; /* Parameter: the id. */
    /* An owner's next records by id. Parameters: the owner, the last id, the number of rows. */
    const struct db_stmt *page_of_owner;

    /* For a kind in networks. The key is the network's id and the name. */
    const struct mapper_selection *by_key;
    const struct db_stmt *delete_by_key;
    const struct db_stmt
        *exists; /* Only if is_only_watched. Returns a row if a record has the key. */
    /* The others only if clients write the kind. */
    const struct db_stmt *export; /* As `page`; the metrics count it apart. */
    /* The first parameter of the others is the network's id. */
    const struct db_stmt *names;
    const struct db_stmt *count; /* Counts at most as many records as its second parameter says. */
    /* These three return id, revision, name and the other stored columns: of the network's records,
     * of the record with a key, and, with its owner, of the record with an id. */
    const struct db_stmt *versions;
    const struct db_stmt *version;
    const struct db_stmt *version_by_id;
};

#endif
