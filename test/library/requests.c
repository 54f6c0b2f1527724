/* requests REMOTE - sends requests through a saved remote, with one client.
 *
 * Each line of standard input is "METHOD PATH BODY". An empty line sends those before it at once. Each
 * then gets a line "CODE STATUS MESSAGE", in any order, and a last line has the member in use. */
#include "lbstate/remote.h"

#include <err.h>
#include <stdio.h>
#include <string.h>

static void print_result(void *data, const struct lbstate_response *response,
                         const struct lbstate_error *error)
{
    (void)data;
    if (response != NULL) {
        printf("%d %d\n", LBSTATE_OK, response->http_status);
    } else {
        printf("%d %d %s\n", (int)error->code, error->http_status, error->message);
    }
}

int main(int argc, char **argv)
{
    const struct lbstate_options options = {.timeout_ms = 110 * 1000};
    struct lbstate_client *client;
    struct lbstate_error error;
    char line[1024];

    if (argc != 2) {
        errx(2, "usage: requests REMOTE");
    }
    if (lbstate_open_saved(NULL, argv[1], &options, &client, &error) != LBSTATE_OK) {
        errx(1, "%s", error.message);
    }
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct lbstate_request request = {0};
        char *rest = line;

        request.method = strsep(&rest, " \n");
        request.path = strsep(&rest, " \n");
        request.body = strsep(&rest, "\n");
        if (line[0] != '\0' ? lbstate_start(client, &request, print_result, NULL, &error)
                            : lbstate_wait(client, &error)) {
            errx(1, "%s", error.message);
        }
        if (line[0] == '\0') {
            puts(lbstate_socket(client));
            fflush(stdout);
        }
    }
    lbstate_close(client);
    return 0;
}
