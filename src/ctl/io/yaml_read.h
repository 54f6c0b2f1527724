/* yaml_read.h - reads YAML that users write for records.
 *
 * Records only have texts, so each scalar is read as text (80 as "80", true as "true"), except for
 * a plain null, ~ or an empty value. Features with surprising effects are refused: anchors,
 * aliases, tags, several documents, duplicate keys, and keys that aren't text. */
#ifndef LBSTATE_CTL_YAML_READ_H
#define LBSTATE_CTL_YAML_READ_H

#include "ctl/ctl.h"

#include <jansson.h>
#include <stdbool.h>

#define YAML_DEPTH_MAX 16                /* For nested mappings and sequences. */
#define YAML_SIZE_MAX  (4 * 1024 * 1024) /* Bytes; more than a body of the API may have. */

/* RET_VALUE is for json_decref(); it is null for a text without a document. LBSTATE_INVALID, with
 * the line: the text is malformed, or has a refused feature. */
int yaml_read(const char *text, size_t size, json_t **ret_value, struct lbstate_error *error);

/* Whether TEXT only has blank lines and comments. */
bool yaml_is_blank(const char *text);

#endif
