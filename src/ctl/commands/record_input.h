/* record_input.h - the one record that a user gives to `create` or `edit`. */
#ifndef LBSTATE_CTL_RECORD_INPUT_H
#define LBSTATE_CTL_RECORD_INPUT_H

#include "ctl/files/kinds.h"

#define RECORD_INPUT_EMPTY                                                                         \
    "The input is empty, and nothing was changed. To empty the record, write {}"

/* Reads the only document of FILE ("-": standard input), and checks it against the fields of KIND.
 * RET_INPUT is for input_close(); it is zeroed if the file has no document. LBSTATE_INVALID: the
 * file can't be read, or isn't such a record. */
int record_input_read(struct ctl *ctl, const char *file, const struct file_kind *kind,
                      struct input *ret_input, struct lbstate_error *error);

/* Makes the body of a PUT or POST, for json_decref(): all edited fields in their order. Those that
 * INPUT lacks are empty, but a flag and a field of /2.0 are left out. */
json_t *record_input_body(const struct input *input, const struct file_kind *kind);

/* Returns the index of the word of the command line that names a record of KIND. */
size_t record_input_name_word(const struct file_kind *kind);

/* ERROR is the result of sending BODY, which was made of INPUT. If the daemon refused a field of
 * INPUT, adds its file, line and path to the message; if it refused another config value, its key.
 * INPUT is zeroed if there was none. OP is "create" or "update". */
void record_input_locate(struct ctl *ctl, const struct input *input, const struct file_kind *kind,
                         const char *op, json_t *body, struct lbstate_error *error);

/* Sends BODY, which was made of INPUT and the command line, by POST or PUT. Prints the warnings of
 * advice.h after a success, and calls record_input_locate() after a refusal. BEFORE is the record that
 * BODY replaces. It may be NULL, and so may IF_MATCH.
 * LBSTATE_INVALID: a dry run found an unknown config key without a value in INPUT. Other errors are
 * those of record_send(). */
int record_input_send(struct ctl *ctl, const struct input *input, const struct file_kind *kind,
                      const char *method, const char *path, const json_t *before, json_t *body,
                      const char *if_match, struct lbstate_error *error);

#endif
