/* record.h - actions on records of any kind. */
#ifndef LBSTATE_CTL_RECORD_H
#define LBSTATE_CTL_RECORD_H

#include "ctl/args.h"
#include "ctl/io/format.h"

#include <jansson.h>

/* Sends a GET, with --local for the member's own copy. PROJECT is NULL for that of the command line.
 * The caller closes RET_RESPONSE. */
int record_read(struct ctl *ctl, const char *project, const char *path,
                struct lbstate_response *ret_response, struct lbstate_error *error);

/* True: the member can read records now; with IS_LOCAL, those of its own copy. A 503 has no code, so
 * this tells its causes apart. */
bool record_can_read(struct ctl *ctl, bool is_local);

/* While it IS_ON, a read that takes long prints once that --local needs no majority, unless that option
 * or --quiet was given. */
void record_mention_local(struct ctl *ctl, bool is_on);

/* RET_RECORDS is an array of objects, for json_decref(). */
int record_list(struct ctl *ctl, const char *path, json_t **ret_records,
                struct lbstate_error *error);

/* RET_RECORD is an object, for json_decref(). *RET_ETAG is for free(); NULL if the daemon sent
 * none. RET_ETAG may be NULL. */
int record_get(struct ctl *ctl, const char *path, json_t **ret_record, char **ret_etag,
               struct lbstate_error *error);

/* Gets the object at PATH of /2.0. *RET_OBJECT is NULL if the daemon or the cluster is too old for
 * /2.0, or if the record was deleted since the caller read it. RET_ETAG may be NULL. */
int record_get_v2(struct ctl *ctl, const char *project, const char *path, json_t **ret_object,
                  char **ret_etag, struct lbstate_error *error);

/* Changes PATH, that of a record in either version of the API, to that in /2.0. */
void record_path_to_v2(char *path);

/* Sends REQUEST. The answer must be an object; RET_OBJECT is for json_decref(). */
int record_call(struct ctl *ctl, const struct lbstate_request *request, json_t **ret_object,
                struct lbstate_error *error);

/* Sends RECORD; NULL: no body. With IF_MATCH, which may be NULL, the daemon refuses the request if
 * the record's ETag is another one. */
int record_send(struct ctl *ctl, const char *method, const char *path, const json_t *record,
                const char *if_match, struct lbstate_error *error);

/* Makes the path of the record that the words in CTL name. RET_PATH is for free(). */
typedef int (*record_path)(struct ctl *ctl, char **ret_path, struct lbstate_error *error);

/* Checks --format, and gets the record for a command that prints it. RET_RECORD is for json_decref(). */
int record_get_to_print(struct ctl *ctl, record_path make_path, json_t **ret_record,
                        struct lbstate_error *error);

/* Gets the record and prints it. */
int record_show(struct ctl *ctl, record_path make_path, struct lbstate_error *error);

/* Prints RECORD, an object from the daemon, as text. */
typedef int (*record_print)(struct ctl *ctl, const json_t *record, struct lbstate_error *error);

/* Gets the record and prints it, with PRINT unless the format is JSON or YAML. */
int record_info(struct ctl *ctl, record_path make_path, record_print print,
                struct lbstate_error *error);

/* Makes the path of the record NAME in the collection that the words in CTL name. RET_PATH is for
 * free(). */
typedef int (*record_path_of)(struct ctl *ctl, const char *name, char **ret_path,
                              struct lbstate_error *error);

/* Deletes the records that the words from FIRST on name, one after the other, and prints a line for
 * each. After a failure it goes on with the next one. Prints the failures of several records at
 * once, and returns the one with the highest exit code. */
int record_delete_each(struct ctl *ctl, size_t first, record_path_of make_path, const char *kind,
                       struct lbstate_error *error);

/* Renames the record to the second word, and prints a line. */
int record_rename(struct ctl *ctl, record_path make_path, const char *kind,
                  struct lbstate_error *error);

/* Changes RECORD in place, by the arguments in CTL. May be called several times, with different
 * records. */
typedef int (*record_change)(struct ctl *ctl, json_t *record, struct lbstate_error *error);

/* One read of a record, and one write with its ETag. */
typedef int (*record_attempt)(struct ctl *ctl, void *data, struct lbstate_error *error);

/* Repeats ATTEMPT while another client changes the record between its read and its write, until the
 * time of --timeout is up. */
int record_repeat(struct ctl *ctl, record_attempt attempt, void *data, struct lbstate_error *error);

/* Gets the record, changes it, and puts it back. It repeats that as record_repeat() does. */
int record_modify(struct ctl *ctl, record_path make_path, record_change change,
                  struct lbstate_error *error);

/* A record_change that sets the key=value pairs from the word FIRST on, in the config or, with
 * --property, in the record itself. */
int record_set(struct ctl *ctl, json_t *record, size_t first, struct lbstate_error *error);

/* A record_change that unsets the keys from the word FIRST on, in the config or, with --property,
 * in the record itself. */
int record_unset(struct ctl *ctl, json_t *record, size_t first, struct lbstate_error *error);

/* Gets the record, and prints the value of the key in the word KEY_WORD, from the config or, with
 * --property, from the record itself. Prints nothing for a config key that isn't set. */
int record_show_key(struct ctl *ctl, record_path make_path, size_t key_word,
                    struct lbstate_error *error);

/* Returns the JSON text for a body, for free(). */
char *record_text(const json_t *record);

/* Decodes the metadata of a response. LBSTATE_PROTOCOL: it isn't of TYPE. A list that is null
 * counts as empty. */
int record_decode(const struct lbstate_response *response, json_type type, json_t **ret_value,
                  struct lbstate_error *error);

/* Decodes a list of objects, for json_decref(). LBSTATE_PROTOCOL: it is another value. */
int record_decode_list(const struct lbstate_response *response, json_t **ret_records,
                       struct lbstate_error *error);

#endif
