/* reader_anchors.h - YAML's anchors (&NAME) and aliases (*NAME).
 *
 * The tokens of a value with an anchor are recorded, and an alias repeats them. Aliases within such
 * a value are recorded as what they stand for, so the limits see the expanded size. A token counts
 * as its text and ANCHORS_TOKEN_SIZE. The functions return the errors that reader.h lists. */
#ifndef LBSTATE_CTL_READER_ANCHORS_H
#define LBSTATE_CTL_READER_ANCHORS_H

#include "ctl/io/reader.h"
#include "ctl/io/reader_source.h"

#define ANCHORS_TOKEN_SIZE 8

struct token;

/* All members are private, and zero at first. */
struct anchors {
    struct buffer tape; /* The recorded tokens of the document. */
    json_t *starts;     /* For each name, the offset of its first token in TAPE. */
    size_t names_size;  /* What STARTS counts for in the limit. */

    /* The offsets of the recorded lists and mappings that haven't ended. The caller stops at the
     * first level beyond its limit. */
    size_t open[READER_DEPTH_MAX + 1];
    size_t n_open;

    /* The part of TAPE that the current alias has yet to repeat. */
    size_t at;
    size_t end;
    size_t line;
    struct buffer text;   /* Of the last repeated token, because TAPE may move. */
    size_t repeated_size; /* Of all aliases of the file. */
};

/* Leaves ANCHORS zeroed. */
void anchors_close(struct anchors *anchors);

/* Forgets the anchors of the previous document. */
void anchors_begin_document(struct anchors *anchors);

/* Must get each token of the document, also the repeated ones. NAME is its anchor, or NULL. */
int anchors_record(struct anchors *anchors, const struct source *source, const struct token *token,
                   const char *name, struct lbstate_error *error);

/* Begins to repeat the value NAME. Its tokens get LINE, that of the alias. */
int anchors_begin_alias(struct anchors *anchors, const struct source *source, const char *name,
                        size_t line, struct lbstate_error *error);

/* True: the next token comes from anchors_repeat(). */
bool anchors_is_in_alias(const struct anchors *anchors);

void anchors_repeat(struct anchors *anchors, struct token *ret_token);

#endif
