/* yaml.h - writes a JSON value as YAML, in the style of the incus client.
 *
 * Strings are quoted if a reader of YAML 1.1 or 1.2 could take them for another type, and never
 * span lines. */
#ifndef LBSTATE_CTL_YAML_H
#define LBSTATE_CTL_YAML_H

#include "base/buffer.h"

#include <jansson.h>

/* Appends VALUE and a line feed. A lack of memory shows in the buffer. */
void yaml_write(struct buffer *out, const json_t *value);

#endif
