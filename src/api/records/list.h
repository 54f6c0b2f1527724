/* list.h - answers GET of a collection: with URLs, or with the records if recursion= is set; with
 * filter= only for matching records. */
#ifndef LBSTATE_API_LIST_H
#define LBSTATE_API_LIST_H

#include "api/api.h"
#include "rules/records/filter.h"

struct list {
    const struct filter_field *fields; /* The fields that write_record() writes. */
    void (*write_record)(struct json_writer *w, const struct store_request *done, size_t i);
    void (*append_url)(struct buffer *url, const struct store_request *done, size_t i);
};

/* Writes the list into the response of CALL, on any thread. DONE has N_RECORDS records.
 * ERROR_INVALID: the filter isn't valid; ERROR_NO_MEMORY. */
MUST_CHECK int list_write(struct api_call *call, const struct list *list,
                          const struct store_request *done, size_t n_records, struct error *error);

/* Writes the list and sends it, on the loop. For short lists only. */
void list_send(struct api_call *call, const struct list *list, const struct store_request *done,
               size_t n_records);

#endif
