/* site_update.h - derives what one listen address needs, and changes the difference. Only sites.c
 * calls it, on the loop. */
#ifndef LBSTATE_TRAFFIC_SITE_UPDATE_H
#define LBSTATE_TRAFFIC_SITE_UPDATE_H

#include "traffic/decisions/sites.h"

/* SITES must lack ADDRESS, and owns the result. NULL: out of memory. */
struct site *site_add(struct sites *sites, const struct ip *address);

/* Frees SITE, and leaves its rules in the kernel. */
void site_remove(struct site *site);

/* Answers for an address that an earlier run held, before its record is known. ERROR_NO_MEMORY. */
MUST_CHECK int site_resume(struct site *site, struct error *error);

/* Removes SITE if it has no record. May mark it again. ERROR_NO_MEMORY. */
MUST_CHECK int site_update(struct site *site, struct error *error);

/* For on_doubt() of the link. */
void site_follow_link(struct site *site, bool is_in_doubt);

/* REASON is copied. NULL: the kernel has taken the rules. */
void site_set_kernel_refusal(struct site *site, const char *reason);

#endif
