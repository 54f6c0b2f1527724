/* openapi.h - makes an OpenAPI 3.1 document from a template (json_template.h) and the headers.
 *
 * The template's info.version names a version of the API. Each struct with JSON in that version
 * adds NAME for responses to components.schemas, and NAME_input for requests if that is used. */
#ifndef LBSTATE_GENERATE_OPENAPI_H
#define LBSTATE_GENERATE_OPENAPI_H

#include "base/buffer.h"
#include "generate/client.h"

/* Appends the document to OUT, or reports errors. The headers must have no errors. */
void openapi_make(struct generator *generator, const struct client *client,
                  const char *template_path, struct buffer *out);

#endif
