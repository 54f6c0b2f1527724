/* list.h - prints lists of records in columns. */
#ifndef LBSTATE_CTL_LIST_H
#define LBSTATE_CTL_LIST_H

#include "ctl/io/fields.h"
#include "ctl/io/format.h"

struct list_column {
    char letter; /* For --columns; '\0' ends a list of columns. */
    const char *header;

    /* Appends the cell of RECORD, an object. */
    void (*write)(struct buffer *out, const json_t *record);
};

/* Gets the list at PATH and prints it, as JSON, YAML, or a table. --columns has the letters of its
 * columns; the default is DEFAULTS, whose letters in parentheses are omitted if the terminal is too
 * narrow for all, first those in two pairs: "nt((m))(d)". If that isn't enough, the table is turned,
 * and has them all. LBSTATE_INVALID, before a request is sent:
 * a letter isn't in COLUMNS. */
int list_show(struct ctl *ctl, const char *path, const struct list_column *columns,
              const char *defaults, struct lbstate_error *error);

/* True: the format is the default table. It is for people, so it may have more columns than Incus'. */
bool list_is_grid(const struct ctl *ctl);

/* True: the format is CSV. Scripts compare its cells, so those get no further words. */
bool list_is_csv(const struct ctl *ctl);

/* True: the format is csv, without --columns. Programs rely on the number and order of its fields. */
bool list_is_default_csv(const struct ctl *ctl);

/* False: the format is JSON or YAML, which have whole records. */
bool list_has_columns(const struct ctl *ctl);

/* Checks that --columns has only letters of COLUMNS. LBSTATE_INVALID. No request is sent. */
int list_check(struct ctl *ctl, const struct list_column *columns, struct lbstate_error *error);

/* The same as list_show() for RECORDS that were fetched before. */
int list_print(struct ctl *ctl, const json_t *records, const struct list_column *columns,
               const char *defaults, struct lbstate_error *error);

/* Records that are decoded one at a time. A tree of jansson needs ten times the memory of its text. */
struct list_source {
    void (*rewind)(void *data); /* NEXT then returns the first record. */
    format_next next;
    void *data;
};

/* The same as list_print() for the records of SOURCE. Returns its errors, too. */
int list_print_source(struct ctl *ctl, const struct list_source *source,
                      const struct list_column *columns, const char *defaults,
                      struct lbstate_error *error);

/* Prints the records of the collection KIND ("forwards") of the network in the first word. Without
 * that word, prints those of all networks of the project, or with --all-projects of all
 * projects; these records have the additional members "network" and "project", for which COLUMNS
 * begins with two columns. DEFAULTS has the other columns. A table with a staged record also
 * gets the column 's'. */
int list_of_networks(struct ctl *ctl, const char *kind, const struct list_column *columns,
                     const char *defaults, struct lbstate_error *error);

/* Writes PATH, which has a query, with a filter for the words to the empty RET_PATH, for
 * buffer_close() also after an error. The word NAME selects names that begin with it. A word
 * key=value uses the daemon's filters; a key that isn't in FIELDS is one of the config. A record
 * must match all words. LBSTATE_INVALID: a word isn't a filter. */
int list_filter(struct ctl *ctl, const char *path, const struct field *fields,
                struct buffer *ret_path, struct lbstate_error *error);

/* Writes "YES" if the boolean config key is true, else "NO". */
void list_write_feature(struct buffer *out, const json_t *record, const char *key);

/* Writes the number of elements of the member, an array. */
void list_write_count(struct buffer *out, const json_t *record, const char *member);

/* Writes the texts of the member, an array, with blanks between them. */
void list_write_texts(struct buffer *out, const json_t *record, const char *member);

/* Counts WORD in the object COUNTS. */
void list_count_word(json_t *counts, const char *word);

/* Writes COUNTS as "2 online, 1 offline", or as "online" if it has only one word. */
void list_write_words(struct buffer *out, json_t *counts);

/* Columns of several kinds of records. */
void list_write_project(struct buffer *out, const json_t *record);
void list_write_network(struct buffer *out, const json_t *record);
void list_write_name(struct buffer *out, const json_t *record);
void list_write_listen_address(struct buffer *out, const json_t *record);
void list_write_description(struct buffer *out, const json_t *record);
void list_write_used_by(struct buffer *out, const json_t *record);
void list_write_stage(struct buffer *out, const json_t *record);

/* Columns of load balancers and forwards: "tcp:80,443 udp:53", "10.0.0.1:8080 10.0.0.2 (drained)".
 * Long lists are shortened. */
void list_write_listen_ports(struct buffer *out, const json_t *record);
void list_write_backends(struct buffer *out, const json_t *lb);
void list_write_port_targets(struct buffer *out, const json_t *forward);

/* Write one item of these: "tcp:80,443", and the "10.0.0.1:8080" of a backend or a forward's port. */
void list_write_port(struct buffer *out, const json_t *port);
void list_write_target(struct buffer *out, const json_t *target);

#endif
