/* import.h - lbctl import: reads files, sends their records, and prints a report. */
#ifndef LBSTATE_CTL_IMPORT_H
#define LBSTATE_CTL_IMPORT_H

#include "base/arena.h"
#include "base/buffer.h"
#include "ctl/ctl.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Of each file; files are read into memory. */
#define IMPORT_FILE_SIZE_MAX ((size_t)256 * 1024 * 1024)

/* The message for an existing record without --update. */
#define IMPORT_DIFFERS                                                                             \
    "The record exists and differs. It wasn't changed; to replace it, use --update"

/* The limit for all files together. */
#define IMPORT_RECORDS_MAX ((size_t)1000 * 1000)

enum import_kind {
    IMPORT_PROJECT,
    IMPORT_UPLINK, /* A network of any type but ovn. */
    IMPORT_NETWORK,
    IMPORT_LOAD_BALANCER,
    IMPORT_FORWARD,
    IMPORT_SERVER, /* The settings of the server. */
    IMPORT_KIND_MAX
};

/* What remains to be done for a record. */
enum import_due {
    IMPORT_DUE_ALL,      /* Everything. */
    IMPORT_DUE_REPLACE,  /* Replace an existing project that differs. */
    IMPORT_DUE_SETTINGS, /* Set restrictions and limits of a new project. */
};

struct import_record {
    enum import_kind kind;
    enum import_due due;
    const json_t *record; /* An object from the file; borrowed from the document. */
    const char *project;  /* NULL: --project, or the current one. */
    const char *network;  /* Of a load balancer or a forward. */
    const char *name;     /* The name, or the listen address. */
    const char *place;    /* "FILE: JSON path", for messages. */
    bool exact;           /* The daemon must not add missing settings. */
    bool existed;         /* IMPORT_DUE_SETTINGS: the server had created the record by itself. */
    bool is_served_here;  /* The daemon's network of this name is served, and the file's isn't. */
    const struct import_record *next_served; /* Private to import_send.c. */
};

/* The records of all files. Valid and empty while it is zeroed. */
struct import_data {
    struct arena arena; /* Has names and places. */
    json_t *documents;  /* An array with the document of each file. */
    struct import_record *records;
    size_t n_records;
    size_t capacity;  /* Private. */
    size_t n_skipped; /* Unmanaged networks. */
    /* For dumps: texts that may differ from the original; {"place", "name", "problem"}. */
    json_t *inexact;
    size_t file_size_max; /* 0: IMPORT_FILE_SIZE_MAX. */
    size_t records_max;   /* 0: IMPORT_RECORDS_MAX. */
    const char *project;  /* Records that name another project are refused; NULL: none is. */
};

/* Reads FILE, or IN if FILE is "-", and adds its records. The message of a JSON error has the line
 * and column, that of another error the JSON path. */
int import_read(struct import_data *data, const char *file, FILE *in, struct lbstate_error *error);
/* The same for TEXT; FILE is its name in messages. */
int import_read_json(struct import_data *data, const char *file, const char *text, size_t size,
                     struct lbstate_error *error);
void import_data_close(struct import_data *data);

/* The same for a dump of Incus' database (import_dump.h). Texts that may differ from the original
 * are read as SQLite reads them, and noted in data->inexact. */
int import_read_dump(struct import_data *data, const char *file, FILE *in,
                     struct lbstate_error *error);

/* Shared by both readers. import_read_text() reads a file, import_file_name() returns its name for
 * messages, import_add() adds a record that is at PATH in the file, and import_keep() takes a
 * document, which lives as long as DATA. */
int import_read_text(struct import_data *data, const char *file, FILE *in, struct buffer *text,
                     struct lbstate_error *error);
const char *import_file_name(const char *file);
int import_add(struct import_data *data, const char *file, const struct import_record *record,
               const char *path, struct lbstate_error *error);
int import_keep(struct import_data *data, json_t *document, struct lbstate_error *error);

/* Returns the body that is sent for the record, without members that the daemon makes (used_by,
 * status, ...). For json_decref(); NULL: no memory. */
json_t *import_body(const struct import_record *record);

/* The same without the restrictions and limits of a project. Those are set after the project's
 * records were imported, which may exceed them. */
json_t *import_first_body(const struct import_record *record);

/* Whether import_first_body() omits settings of the record. */
bool import_is_restricted(const struct import_record *record);

/* Changes BODY, which creates the network RECORD, so that the daemon adds as few settings as
 * possible. Returns false if there is no memory. */
bool import_prevent_filling(const struct import_record *record, json_t *body);

/* How an existing record differs from the one in the file. */
enum import_verdict {
    IMPORT_SAME,      /* Creating the record from the file would give the same. */
    IMPORT_UNTOUCHED, /* The server created the record by itself, and it hasn't changed since. */
    IMPORT_DIFFERENT,
};

/* Compares RECORD with EXISTING, which is the daemon's JSON. Ignores spellings of addresses, blanks
 * that the daemon trims, and config keys that it adds. Returns false if there is no memory. */
bool import_judge(const struct import_record *record, const json_t *existing,
                  enum import_verdict *ret_verdict);

/* True: RECORD has a backend whose weight or state isn't the default. Only /2.0 can set these, and
 * only /2.0 can reset them. */
bool import_needs_v2(enum import_kind kind, const json_t *record);

/* Parses a boolean as the daemon does. */
bool import_is_true(const char *text);

/* True: lbtrafficd serves the load balancers and forwards of NETWORK. */
bool import_is_served(const json_t *network);

/* Returns the canonical form of a listen address; other text is returned as it is. A new string;
 * NULL: no memory. */
json_t *import_address(const char *text);

/* The daemon's records, by name. Empty while it is zeroed. */
struct import_index {
    struct import_data data;
    json_t *records;     /* By kind, project, network and name. */
    json_t *projects;    /* By name. */
    const char *project; /* The project of records without one. */
};

/* Fetches all records of the daemon. LBSTATE_REFUSED: for example, the daemon has an earlier
 * version. */
int import_index_open(struct import_index *index, struct ctl *ctl, const char *project,
                      struct lbstate_error *error);
void import_index_close(struct import_index *index);

/* Sets RET_EXISTING to the daemon's record with the same identity as RECORD; NULL if there is none.
 * Returns false if there is no memory. */
bool import_index_find(const struct import_index *index, const struct import_record *record,
                       const json_t **ret_existing);

struct import_counts {
    size_t n_created;
    size_t n_unchanged;
    size_t n_updated;
    size_t n_failed;
    size_t n_unsent; /* The daemon became unreachable before. */
};

struct import_report {
    struct import_counts counts[IMPORT_KIND_MAX];
    json_t *failures; /* An array with --format json; else NULL. */
    json_t *inexact;  /* Borrowed from struct import_data; may be NULL. */
    json_t *changes;  /* An array for a dry run with --format json; else NULL. */
    bool dry_run;
    FILE *out;
    FILE *err;

    /* For the progress line. */
    bool show_progress;
    size_t n_records;          /* All records. */
    uint64_t progress_next_us; /* Time of the next update; 0: the line isn't shown. */
};

/* Updates the progress line on a terminal, a few times a second. */
void import_report_progress(struct import_report *report);

/* Reports that RECORD failed: at once to err, or in the JSON report. Returns false if there is no
 * memory. */
bool import_report_failure(struct import_report *report, const struct import_record *record,
                           const char *message);

/* Reports that RECORD would be created ("create") or changed ("update"): at once to out, or in the
 * JSON report. Returns false if there is no memory. */
bool import_report_change(struct import_report *report, const struct import_record *record,
                          const char *action);

/* Reports the texts in INEXACT: at once to err, or in the JSON report. Returns false if there is no
 * memory. */
bool import_report_inexact(struct import_report *report, json_t *inexact);

/* Sends all records, and counts the results. INDEX may be empty. An error means that not all
 * records were sent: the daemon is unreachable, or there is no memory. */
int import_send(struct ctl *ctl, struct import_data *data, const struct import_index *index,
                struct import_report *report, struct lbstate_error *error);

/* Prints the counts: as text to err, or the whole report as JSON to out. */
int import_report_print(struct import_report *report, size_t n_skipped,
                        struct lbstate_error *error);

#endif
