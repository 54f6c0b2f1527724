/* document.h - answers with a JSON value of any size that is made from an image: a dump or an
 * export.
 *
 * The value is made twice. The first run finds its size, and any error, before the response begins.
 * The second run, for large values only, writes the text to the client. So a document needs no memory
 * except for the image, which is kept until the client has read everything. A member without a
 * copy of the database passes the leader's response through (relay/relay_stream.h). */
#ifndef LBSTATE_API_DOCUMENT_H
#define LBSTATE_API_DOCUMENT_H

#include "api/api.h"
#include "store/document.h"

/* Answers CALL, a GET or HEAD, with the output of RUN. DOCUMENT begins a struct of SIZE bytes in the
 * call's arena, which is zero except for its inputs. The struct is copied, and the copy outlives the
 * call, so it must not point into that arena. NAME, a literal, is for logs and metrics. */
void document_send(struct api_call *call, const char *name, store_run run,
                   struct store_document *document, size_t size);

#endif
