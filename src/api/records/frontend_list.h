/* frontend_list.h - answers GET of a network's load balancers or forwards, of which there can be
 * any number.
 *
 * The records are read one by one from an image. If the answer is larger than LIST_WHOLE_MAX,
 * this first pass only finds the matching records, the size of the answer, and any error. A second
 * pass on the same image then makes one part whenever the client has read the one before. In
 * between the list holds no thread, only the image, one part and 16 bytes for each record. */
#ifndef LBSTATE_API_FRONTEND_LIST_H
#define LBSTATE_API_FRONTEND_LIST_H

#include "api/api.h"
#include "records/kind.h"
#include "rules/records/frontend.h"

/* In bytes. A part ends with the record that fills it. */
#define LIST_WHOLE_MAX ((size_t)8 * 1024 * 1024)
#define LIST_PART_SIZE ((size_t)1024 * 1024)

/* For collection.submit_list; on the loop. Answers CALL. */
void frontend_list_submit(struct api_call *call);

#endif
