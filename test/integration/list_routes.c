/* Prints each method of each route, as "GET /1.0/networks/{}", for rights.py. */
#include "api/route.h"

#include <stdio.h>

int main(void)
{
    for (size_t i = 0; i < api_n_routes; i++) {
        static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};
        const struct route *route = &api_routes[i];
        const api_handler handlers[] = {route->get, route->post, route->put, route->patch,
                                        route->delete};

        for (size_t j = 0; j < sizeof methods / sizeof methods[0]; j++) {
            if (handlers[j] != NULL) {
                printf("%s %s\n", methods[j], route->pattern);
            }
        }
    }
    return fflush(stdout) != 0;
}
