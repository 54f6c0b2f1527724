/* page.h - answers GET of a collection of /2.0 with one page of its records. */
#ifndef LBSTATE_API_PAGE_H
#define LBSTATE_API_PAGE_H

#include "api/api.h"

#define PAGE_LIMIT_DEFAULT 1000
#define PAGE_LIMIT_MAX     10000

/* Bytes. A page ends early with the record that exceeds this size. */
#define PAGE_SIZE_MAX ((size_t)8 * 1024 * 1024)

/* On the loop. Answers CALL. */
void page_submit(struct api_call *call);

#endif
