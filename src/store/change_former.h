/* change_former.h - the records that the changes of a revision have replaced or deleted.
 *
 * The change log has one former record for each update and delete, in their order.
 * That of an update is stored as its difference to the new record, so it usually adds some 20 bytes
 * to a write. Pure functions. */
#ifndef LBSTATE_STORE_CHANGE_FORMER_H
#define LBSTATE_STORE_CHANGE_FORMER_H

#include "base/buffer.h"
#include "store/change.h"

static inline bool change_has_former(const struct change *change)
{
    return change->type == CHANGE_UPDATE || change->type == CHANGE_DELETE ||
           (change->type == CHANGE_UNWATCHED && change->name != NULL && change->name[0] != '\0');
}

/* Appends FORMER to OUT, which records a lack of memory. Both texts are records as /2.0 has them.
 * RECORD is "" for a delete. FORMER is "" if it isn't known. */
void change_former_encode(struct buffer *out, const char *former, const char *record);

/* Removes the first of FORMERS, whose change has RECORD. Appends its text to OUT, unless OUT is
 * NULL. False: there is none, or it is damaged. */
bool change_former_next(struct changes *formers, const char *record, struct buffer *out);

#endif
