/* rule_text.h - the parts of nft's text that both tables have. Pure functions, which append to TEXT. */
#ifndef LBSTATE_TRAFFIC_RULE_TEXT_H
#define LBSTATE_TRAFFIC_RULE_TEXT_H

#include "base/buffer.h"

struct rule_family {
    int number;
    const char *protocol;
    const char *type;
    const char *icmp;
    const char *too_big;
    const char *is_try;
};

/* IPv4, then IPv6. */
extern const struct rule_family rule_families[2];

/* In TEMPLATE, $ is the protocol, # its version, ~ the type of an address, ^ matches "packet too big",
 * * is the TTL, and % matches a request of a try (trial_mark.h). */
void rule_text_expand(struct buffer *text, const struct rule_family *family, const char *template);

/* Declares the sets of element.h that are in the table for direct return, or in the other one. */
void rule_text_sets(struct buffer *text, const struct rule_family *family, bool is_direct);

/* Names the chain of the picker with NUMBER. */
void rule_text_picker(struct buffer *text, const struct rule_family *family, unsigned number);

/* Writes the key of the slot that this picker chooses. The priority has the pool. */
void rule_text_slot(struct buffer *text, const struct rule_family *family, unsigned number);

/* Writes the rule that goes to the picker of a pool. FLAG has those of nat.h. */
void rule_text_dispatch(struct buffer *text, const struct rule_family *family, unsigned flag);

/* Writes the rules that return from a chain for a client in the set "allowed". */
void rule_text_allowed(struct buffer *text, const struct rule_family *family);

#endif
