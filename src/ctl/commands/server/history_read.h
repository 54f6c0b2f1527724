/* history_read.h - reads the items of /2.0/history, one page at a time. */
#ifndef LBSTATE_CTL_HISTORY_READ_H
#define LBSTATE_CTL_HISTORY_READ_H

#include "base/buffer.h"
#include "ctl/ctl.h"

#include <jansson.h>

/* Zero at first, except for CTL. */
struct history_reader {
    struct ctl *ctl;
    struct buffer query; /* The caller adds parameters with path_add_query(). */
    json_t *page;        /* The last response; NULL before the first. */
    size_t index;        /* Private. */
};

void history_reader_close(struct history_reader *reader);

/* Gets the next item, for json_decref(); NULL after the last. Errors of lbstate_call(). */
int history_reader_next(struct history_reader *reader, json_t **ret_item,
                        struct lbstate_error *error);

/* Refuses TEXT unless it is a revision. WHAT names it in the message. LBSTATE_INVALID. */
int history_check_revision(const char *what, const char *text, struct lbstate_error *error);

/* Returns LBSTATE_REFUSED, and says why READER has found no item of REVISION. */
int history_explain_lack(const struct history_reader *reader, const char *revision,
                         struct lbstate_error *error);

/* Appends the kind and names of the record of ITEM, as step_describe() does. */
void history_describe(const json_t *item, struct buffer *out);

/* The same without the kind. */
void history_append_names(const json_t *item, struct buffer *out);

/* True: ITEM is about a holder or a health. */
bool history_is_of_traffic(const json_t *item);

#endif
