/* frontend_text.h - the texts of load balancers and forwards in lists.
 *
 * The first list after a change of a record decodes it and makes the text. Later lists copy that
 * text. Runs on a thread of the store. */
#ifndef LBSTATE_API_FRONTEND_TEXT_H
#define LBSTATE_API_FRONTEND_TEXT_H

#include "api/records/text_cache.h"
#include "records/frontends/frontend_index.h"
#include "records/kind.h"

enum frontend_form {
    FRONTEND_FORM_JSON,
    FRONTEND_FORM_JSON_V2,
    FRONTEND_FORM_ADDRESS,
    FRONTEND_N_FORMS,
};

/* The caller sets the first three members, and closes TEXT in the end. */
struct frontend_reader {
    struct store_tx *tx;
    struct text_cache *cache;
    enum record_kind kind;
    struct buffer text; /* The last result, followed by a NUL. */
};

/* Sets reader->text. VERSION was found on the image of reader->tx. Errors are those of db/tx.h,
 * ERROR_CORRUPT and ERROR_NO_MEMORY. */
MUST_CHECK int frontend_text_read(struct frontend_reader *reader,
                                  const struct frontend_version *version, enum frontend_form form,
                                  struct error *error);

#endif
