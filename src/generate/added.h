/* added.h - fields with the tag schema=N, which came with version N of the schema. From that one tag
 * follow the column's definition, the update that adds it, and the statements for earlier versions. */
#ifndef LBSTATE_GENERATE_ADDED_H
#define LBSTATE_GENERATE_ADDED_H

#include "generate/client.h"
#include "generate/judge.h"

/* Checks the tags of ENTITY's added fields, and gives those fields what the tag implies. Its columns
 * and its JSON must be known (added.c, as the next two). */
void added_resolve(struct generator *generator, struct source *source, struct entity *entity);

/* Returns the definition of MEMBER's column, such as `priority INTEGER NOT NULL DEFAULT 1`. */
const char *added_definition(struct arena *arena, const struct member *member);

/* Reports that MEMBER names a version above CURRENT. */
void added_refuse_version(struct generator *generator, const struct member *member,
                          unsigned current);

/* Checks that the tags of ENTITY agree with SCHEMAS, and gives its statements their forms for the
 * versions that lack a column. Its statements must have passed all checks (added_judge.c). */
void added_judge(struct generator *generator, const struct schemas *schemas,
                 const struct client *client, struct entity *entity);

/* Adds the columns that the current schema lacks to its file, and to update-N.sql in FOLDER. After a
 * reported error nothing is written. False: an error was reported or printed (added_update.c). */
bool added_write_update(struct generator *generator, const struct schemas *schemas,
                        const char *folder);

#endif
