/* ports.h - what the `port` verbs of load balancers and forwards share.
 *
 * Their third word is a port, "tcp:80". Incus has two words for it, "tcp 80", which the daemon checks. */
#ifndef LBSTATE_CTL_PORTS_H
#define LBSTATE_CTL_PORTS_H

#include "ctl/commands/record.h"

/* Returns the index of the first word after the port. */
size_t ports_next_word(const struct arguments *arguments);

/* Checks the form of the port, and that N_MIN to N_MAX words follow it. LBSTATE_INVALID. The other
 * functions rely on it. */
int ports_check_words(const struct arguments *arguments, size_t n_min, size_t n_max,
                      struct lbstate_error *error);

/* Appends the port to RECORD, with --description, and returns it, borrowed. */
json_t *ports_append(const struct ctl *ctl, json_t *record);

/* Finds the port in RECORD, borrowed. LBSTATE_REFUSED: there is none. */
int ports_find(const struct ctl *ctl, const json_t *record, json_t **ret_port,
               struct lbstate_error *error);

/* Sets the fields that the words after the port name in FIELDS; see record_part_read_fields(). */
int ports_read_fields(const struct ctl *ctl, const char *keys, json_t *fields,
                      struct lbstate_error *error);

/* Checks all words of `port set`, which has KEYS. LBSTATE_INVALID. */
int ports_check_set(const struct ctl *ctl, const char *keys, struct lbstate_error *error);

/* The verb `port remove`. A protocol alone, or no word, matches any port; several need --force. */
int ports_remove(struct ctl *ctl, record_path make_path, struct lbstate_error *error);

#endif
