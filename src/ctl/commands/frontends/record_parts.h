/* record_parts.h - changes the parts of a record: backends and ports. */
#ifndef LBSTATE_CTL_RECORD_PARTS_H
#define LBSTATE_CTL_RECORD_PARTS_H

#include "ctl/commands/record.h"
#include "ctl/io/xjson.h"

/* Returns the list in RECORD, borrowed. Creates it if it is absent or null. */
static inline json_t *record_part_list(json_t *record, const char *member)
{
    json_t *list = json_object_get(record, member);

    if (!json_is_array(list)) {
        list = json_array();
        xjson_set(record, member, list);
    }
    return list;
}

/* Returns --description, or "". */
const char *record_part_description(const struct ctl *ctl);

/* Sets the target of PART from the word at I, ADDRESS[:PORTS], or as in Incus from that and the next. */
void record_part_set_target(const struct arguments *arguments, size_t i, json_t *part);

/* Sets the fields of PART that the words from FIRST on name, as texts. A word is key=value with one of
 * KEYS, which have blanks between them, or a short form for SET_SHORT. LBSTATE_INVALID. */
int record_part_read_fields(const struct arguments *arguments, size_t first, const char *keys,
                            int (*set_short)(json_t *part, const char *word,
                                             struct lbstate_error *error),
                            json_t *part, struct lbstate_error *error);

bool record_part_has_backend(const json_t *port, const json_t *backend);

/* Gives BACKEND of LB the FIELDS. A name that was made of its target follows the target, and the ports
 * follow the name. */
void record_part_update_backend(json_t *lb, json_t *backend, json_t *fields);

/* Returns the backend of LB with the name WORD, or else all that have it as their target: an array of
 * LB's own objects, for json_decref(). */
json_t *record_part_match_backends(const json_t *lb, const char *word);

/* The same for the third word. LBSTATE_REFUSED: there is none. */
int record_part_find_backends(struct ctl *ctl, const json_t *lb, json_t **ret_backends,
                              struct lbstate_error *error);

/* Returns LBSTATE_REFUSED for a WORD that must name one backend, but matches the array FOUND. */
int record_part_refuse_several(const char *word, const json_t *found, struct lbstate_error *error);

#endif
