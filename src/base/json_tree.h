/* json_tree.h - passes jansson's values to a json_writer. */
#ifndef LBSTATE_BASE_JSON_TREE_H
#define LBSTATE_BASE_JSON_TREE_H

#include "base/json_writer.h"

#include <jansson.h>

/* The reader that made VALUE must have limited its depth. */
void json_write_tree(struct json_writer *w, json_t *value);

#endif
