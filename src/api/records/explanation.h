/* explanation.h - what an operation of a dry run would do, for the response to `explain`. */
#ifndef LBSTATE_API_EXPLANATION_H
#define LBSTATE_API_EXPLANATION_H

#include "api/records/record_op.h"

/* Bytes of the explanations of one transaction. One operation never has as many. */
#define EXPLANATIONS_SIZE_MAX ((size_t)16 * 1024 * 1024)

struct explanation {
    int64_t revision; /* Of the stored record; 0: there is none. */

    /* JSON, or NULL if the result lacks the member. */
    const char *before;
    const char *after;
    const char *warnings;
    const char *problem;
};

/* Collects the explanations of one run of a transaction, on the store's thread. */
struct explainer {
    struct arena *arena; /* Gets their texts. */
    bool omits_after;    /* Omits "after" for frontends. */
    size_t size;         /* Private: bytes so far; 0 at first. */
};

/* Explains OP, which has succeeded. BEFORE is its record as it was; NULL: there was none. CHANGES
 * are those that it has logged. ERROR_TOO_LARGE: EXPLANATIONS_SIZE_MAX. Errors of record_op_find(). */
MUST_CHECK int explain_success(struct explainer *explainer, const struct record_op *op,
                               const struct record_view *before, struct changes changes,
                               const struct warnings *warnings, struct store_tx *tx,
                               struct explanation *explanation, struct error *error);

/* Explains an operation that has failed with REFUSAL. ERROR_TOO_LARGE, ERROR_NO_MEMORY. */
MUST_CHECK int explain_refusal(struct explainer *explainer, const struct error *refusal,
                               struct explanation *explanation, struct error *error);

/* Writes the members, without the braces of their object. */
void explanation_write(struct json_writer *w, const struct explanation *explanation);

#endif
