#include "api/client_release.h"

#include <string.h>

/* The releases with /2.0, but without the field backup of a backend. */
static const char release_0_2[] = "0.2.0";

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

const char *client_release_if_outdated(const struct http_request *http)
{
    const char *release = find_release(http);

    return release != NULL && strcmp(release, release_0_2) == 0 ? release_0_2 : NULL;
}
