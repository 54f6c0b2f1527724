/* mention.h - names the first few of many things in one line: "a, b and 998 more". */
#ifndef LBSTATE_CTL_MENTION_H
#define LBSTATE_CTL_MENTION_H

#include "base/buffer.h"
#include "ctl/ctl.h"

/* Begins zeroed. */
struct mention {
    struct buffer text;
    size_t n;
};

/* Counts a thing. True: the caller appends its name to mention->text. */
bool mention_add(struct mention *mention);

/* Appends "a, b and 998 more". */
void mention_append(struct buffer *out, struct mention *mention);

/* Prints a warning with the names between BEFORE and AFTER, unless there is none or --quiet was given.
 * Closes MENTION. */
void mention_warn(const struct ctl *ctl, struct mention *mention, const char *before,
                  const char *after);

#endif
