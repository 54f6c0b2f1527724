#include "api/client_release.h"

#include <string.h>

/* The releases with /2.0, but without the field backup of a backend. */
static const char release_0_2[] = "0.2.0";

/* The earlier releases, oldest first. The first row stands for those before it, too, because no field
 * has a version below 9. */
static const struct release {
    const char *name;
    const char *next;
    int64_t schema;
} releases[] = {{"0.6.0", "0.7", 8}};

/* Releases before 0.4.0 name themselves only in User-Agent, unless the program replaces that. */
static const char *find_release(const struct http_request *http)
{
    static const char *const products[] = {"liblbstate/", "lbctl/"};
    const char *release = http_header_get(http, CLIENT_RELEASE_HEADER);
    const char *agent = http_header_get(http, "User-Agent");

    for (size_t i = 0; release == NULL && agent != NULL && i < sizeof products / sizeof products[0];
         i++) {
        if (strncmp(agent, products[i], strlen(products[i])) == 0) {
            release = agent + strlen(products[i]);
        }
    }
    return release;
}

static const struct release *find_earlier(const struct http_request *http)
{
    const char *name = find_release(http);

    for (size_t i = 0; name != NULL && i < sizeof releases / sizeof releases[0]; i++) {
        if (strverscmp(name, releases[i].next) < 0) {
            return &releases[i];
        }
    }
    return NULL;
}

const char *client_release_to_forward(const struct http_request *http)
{
    const struct release *release = find_earlier(http);

    if (client_release_lacks_backups(http)) {
        return release_0_2;
    }
    return release != NULL ? release->name : NULL;
}

bool client_release_lacks_backups(const struct http_request *http)
{
    const char *name = find_release(http);

    return name != NULL && strcmp(name, release_0_2) == 0;
}

int64_t client_release_schema(const struct http_request *http)
{
    const struct release *release = find_earlier(http);

    return release != NULL ? release->schema : 0;
}
