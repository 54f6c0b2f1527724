/* tag_json.h - reads the tags that describe a field as a member of JSON. */
#ifndef LBSTATE_GENERATE_TAG_JSON_H
#define LBSTATE_GENERATE_TAG_JSON_H

#include "generate/model.h"

bool tag_json_has(const char *key);

/* Reads KEY=VALUE, which is at AT, into MEMBER. False: an error was reported. */
bool tag_json_read(struct generator *generator, struct location at, const char *key,
                   const char *value, struct member *member);

/* Checks default= against the other tags, and values= against the enum's declaration. */
void tag_json_check(struct generator *generator, struct source *source,
                    const struct member *member);

#endif
