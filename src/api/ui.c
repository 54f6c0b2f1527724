#include "api/ui.h"

#include "api/handlers.h"

#include <assert.h>
#include <string.h>

/* Only the page's own files and requests. Trusted types make it an error to use a string as HTML. */
#define POLICY                                                                                     \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "                    \
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "            \
    "require-trusted-types-for 'script'; trusted-types 'none'"

static const char *type_of(const char *name)
{
    const char *ending = strrchr(name, '.');

    assert(ending != NULL);
    if (strcmp(ending, ".js") == 0) {
        return "text/javascript; charset=utf-8";
    }
    if (strcmp(ending, ".css") == 0) {
        return "text/css; charset=utf-8";
    }
    if (strcmp(ending, ".svg") == 0) {
        return "image/svg+xml";
    }
    assert(strcmp(ending, ".html") == 0);
    return "text/html; charset=utf-8";
}

static void send_file(struct api_call *call, const struct ui_file *file)
{
    const struct http_header headers[] = {
        {"Content-Type", type_of(file->name)},
        {"Content-Security-Policy", POLICY},
        {"X-Content-Type-Options", "nosniff"},
        {"Referrer-Policy", "no-referrer"}, /* The first URL may have a token. */
        {"Cache-Control", "no-cache"},      /* An upgrade changes the files under their names. */
    };

    http_respond(call->http, 200, headers, sizeof headers / sizeof headers[0], file->text,
                 strlen(file->text));
}

void handle_ui_get(struct api_call *call)
{
    const char *name = call->params[0] != NULL ? call->params[0] : "index.html";

    for (const struct ui_file *file = ui_files; file->name != NULL; file++) {
        if (strcmp(file->name, name) == 0) {
            send_file(call, file);
            return;
        }
    }
    api_fail(call, ERROR_NOT_FOUND, "not found");
}
