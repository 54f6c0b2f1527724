/* page.h - answers GET of a collection of /2.0 with one page of its records. */
#ifndef LBSTATE_API_PAGE_H
#define LBSTATE_API_PAGE_H

#include "api/api.h"

#define PAGE_LIMIT_DEFAULT 1000
#define PAGE_LIMIT_MAX     10000

/* Bytes. A page ends early with the record that exceeds this size. */
#define PAGE_SIZE_MAX ((size_t)8 * 1024 * 1024)

/* Reads the query parameter `limit`. ERROR_INVALID. */
MUST_CHECK int page_read_limit(struct http_request *http, size_t *ret_limit, struct error *error);

/* Returns ERROR_INVALID for the query parameter `cursor`. */
int page_refuse_cursor(struct error *error);

/* On the loop. Answers CALL. */
void page_submit(struct api_call *call);

#endif
