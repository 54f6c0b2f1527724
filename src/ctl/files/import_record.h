/* import_record.h - the records of an import, and walks over its files.
 *
 * An import walks over each file several times, and keeps only one batch of records in memory.
 * Functions return an enum lbstate_code. */
#ifndef LBSTATE_CTL_IMPORT_RECORD_H
#define LBSTATE_CTL_IMPORT_RECORD_H

#include "ctl/files/plan.h"

struct import_dump;
struct import_report;

/* The report counts each kind in a row of its own, and uplinks apart from the other networks. */
#define IMPORT_UPLINKS N_FILE_KINDS
#define N_IMPORT_ROWS  (N_FILE_KINDS + 1)

/* The order of sending. A record refers only to records of earlier stages. */
enum import_stage {
    STAGE_CLUSTER_GROUPS,
    STAGE_PROJECTS,
    STAGE_UPLINKS,             /* Those of the project "default". */
    STAGE_RESTRICTED_PROJECTS, /* Those that name uplinks. */
    STAGE_CERTIFICATES,
    STAGE_NETWORKS, /* Each kind that follows the networks has the next stage. */
    STAGE_SERVER = STAGE_NETWORKS + (N_FILE_KINDS - FILE_KIND_NETWORK),
    N_STAGES
};

/* What the report says about a record, besides the names in its step. */
struct import_label {
    unsigned row;       /* An enum file_kind_id, or IMPORT_UPLINKS. */
    char *place;        /* "FILE: JSON path", or "FILE: TABLE, id N". Owned. */
    bool names_project; /* False: the step's project is the current one. */
};

struct import_record {
    struct step step;
    struct import_label label;
    enum import_stage stage;
    /* A network that lbstate can't have. Only the first walk visits it; it has no stage. */
    bool is_left_out;
};

struct import_file {
    const char *path; /* "-": standard input. */
    const char *name; /* For messages. */
    struct reader *reader;
    struct import_dump *dump;

    /* Set by the first walk. */
    bool is_backup; /* An export or a dump of lbstate. */
    bool has_kinds; /* Each document is one record, as for `lbctl apply`. */
    size_t n_records[N_STAGES];
};

/* May move the members out of RECORD, if it zeroes them. */
typedef int (*import_visit)(void *data, struct import_record *record, struct lbstate_error *error);

struct import_walk {
    struct ctl *ctl;
    const char *project; /* Of records that name none. */
    import_visit visit;
    void *data;
    /* The first walk visits all records, and reports its notes here. NULL for a later walk, which
     * visits those of STAGE. */
    struct import_report *report;
    enum import_stage stage;

    /* Private to the walk. */
    struct import_file *file;
    size_t n_left; /* Records to visit in FILE; SIZE_MAX in the first walk. */
};

/* Visits the records of all FILES, in their order. LBSTATE_REFUSED, with the place: a file can't be
 * read, or is malformed. */
int import_walk(struct import_walk *walk, struct import_file *files, size_t n_files,
                struct lbstate_error *error);

void import_file_close(struct import_file *file);
void import_record_close(struct import_record *record);

/* -- For the two readers of files ------------------------------------------ */

/* Walks over walk->file, which has JSON or YAML (import_read.c) or a dump (import_dump.c). */
int import_read(struct import_walk *walk, struct lbstate_error *error);
int import_read_dump(struct import_walk *walk, struct lbstate_error *error);

/* Where a reader found a record. */
struct import_source {
    enum file_kind_id kind;
    const char *path;    /* Within the file: "$.networks[1]". */
    const char *project; /* Of a load balancer or forward. A network has it as a member. */
    const char *network;
};

/* False: the walk needs no more records of KIND from this file. */
bool import_wants(const struct import_walk *walk, enum file_kind_id kind);

/* Checks INPUT, a mapping, and visits it if the walk wants it. Closes INPUT. */
int import_offer(struct import_walk *walk, const struct import_source *source, struct input *input,
                 struct lbstate_error *error);

#endif
