/* kinds.h - the table of the kinds of records, which drives import and apply. */
#ifndef LBSTATE_CTL_KINDS_H
#define LBSTATE_CTL_KINDS_H

#include "ctl/io/fields.h"
#include "entity/kinds.mapper.h"

#include <stdbool.h>

#define FILE_KIND_ID(NAME, name) FILE_KIND_##NAME,
#define FILE_KIND_NONE(NAME, name)

/* A record refers only to records of its own kind or of an earlier one, except that a certificate
 * names projects. */
enum file_kind_id {
    FILE_KIND_SERVER, /* The settings: one record, which always exists. */
    FILE_KIND_CLUSTER_GROUP,
    FILE_KIND_CERTIFICATE,
    KINDS(FILE_KIND_ID, FILE_KIND_NONE) /* FILE_KIND_PROJECT, FILE_KIND_NETWORK and so on. */
    N_FILE_KINDS
};

struct file_kind {
    const char *name;       /* In transactions and after `kind:`; NULL if they lack the kind. */
    const char *member;     /* In an export; "load_balancers". */
    const char *name_field; /* Such as "name" or "listen_address"; NULL for the server. */
    const char *table;      /* In SQL; only for the generated kinds. */
    bool is_in_project;
    bool is_in_network;
    const struct field *fields; /* All that a record of this kind stores. */
};

extern const struct file_kind file_kinds[N_FILE_KINDS];

#define FILE_FIELDS_MAX 32 /* Of a document, and the end of their list. */

/* Lists the fields of a document for apply: those that say where the record is, and the record's own. */
void file_kind_list_fields(const struct file_kind *kind, struct field fields[FILE_FIELDS_MAX]);

#endif
