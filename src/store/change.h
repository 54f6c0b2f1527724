/* change.h - a change of a record, and how the change log encodes it. Pure functions. */
#ifndef LBSTATE_STORE_CHANGE_H
#define LBSTATE_STORE_CHANGE_H

#include "base/buffer.h"
#include "mapper/json_type.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define CHANGE_N_KINDS 10 /* The change log stores a kind as one digit. */

/* The change log stores these characters. */
enum change_type {
    CHANGE_CREATE = 'c',
    CHANGE_UPDATE = 'u',
    CHANGE_DELETE = 'd',
    /* Any record may have changed. This type has no other fields. */
    CHANGE_RESET = 'r',
    /* Something that watchers don't follow: members, tokens, groups, settings, request ids. It has no
     * other fields, unless it describes an update for the history. Then PROJECT and NAME are the
     * action and the source of its event, and it has a record and a former one. The begin or end of a
     * problem has only a record (change_is_problem()). change_of_reason() makes a third form. */
    CHANGE_UNWATCHED = '-',
};

struct change {
    enum change_type type;
    unsigned kind;       /* A number that the writer gives to the record's kind. */
    const char *project; /* Of a project: its own name. */
    const char *network; /* Of a network: its own name. Of a project: "". */
    const char *name;
    const void *object; /* To encode a create or update: the record, and the table of its JSON. */
    const struct json_type *json;
    const void
        *former;       /* For store_tx_log(): the record before an update or delete; may be NULL. */
    bool is_unlimited; /* For store_tx_log(): the size limit spares this kind (size_limit.h). */
    /* Set by change_next(): the record as /2.0 has it; "" if there is none. To encode a problem: its
     * JSON. */
    const char *record;
};

/* Encoded changes, in the order in which they were made. Borrowed. */
struct changes {
    const char *data; /* NULL: the changes aren't known. */
    size_t size;
};

/* FORMER and OBJECT are a record before and after a change; NULL: it doesn't exist. */
static inline enum change_type change_type_between(const void *former, const void *object)
{
    return former == NULL ? CHANGE_CREATE : object == NULL ? CHANGE_DELETE : CHANGE_UPDATE;
}

/* TYPE is that of a change of a record. */
static inline const char *change_type_name(enum change_type type)
{
    return type == CHANGE_CREATE ? "create" : type == CHANGE_UPDATE ? "update" : "delete";
}

/* CHANGE is a result of change_next(). */
static inline bool change_is_problem(const struct change *change)
{
    return change->type == CHANGE_UNWATCHED && change->name[0] == '\0' && change->record[0] != '\0';
}

#define CHANGE_REASON_MARK "reason"

/* Returns a change that gives REASON to the changes of holders and load balancers that follow it in its
 * revision, up to the next such change. "": they have none. Without a name and a record, release 0.6.0 passes over it. */
static inline struct change change_of_reason(const char *reason)
{
    return (struct change){
        .type = CHANGE_UNWATCHED, .project = CHANGE_REASON_MARK, .network = reason};
}

/* CHANGE is a result of change_next(). NULL: change_of_reason() hasn't made it. */
static inline const char *change_get_reason(const struct change *change)
{
    return change->type == CHANGE_UNWATCHED && strcmp(change->project, CHANGE_REASON_MARK) == 0
               ? change->network
               : NULL;
}

/* True for the changes of SQL and of a recovery. Their events are only for the history. */
static inline bool changes_are_reset(struct changes changes)
{
    return changes.size > 0 && changes.data[0] == CHANGE_RESET;
}

/* Appends CHANGE to OUT, which records a lack of memory. */
void change_encode(struct buffer *out, const struct change *change);

/* Decodes the first of CHANGES, and removes it from them. The texts of RET_CHANGE are borrowed from
 * the encoding. False: there is none, or changes->size is above 0 and the rest is damaged. */
bool change_next(struct changes *changes, struct change *ret_change);

/* Removes a text and its NUL from the start of REST. False: REST has no NUL. */
bool change_take_text(struct changes *rest, const char **ret_text);

#endif
